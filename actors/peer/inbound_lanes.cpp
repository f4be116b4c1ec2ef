#include "actors/peer/inbound_lanes.hpp"

#include "runtime/base/cursor.hpp"

#include <cstring>

namespace troupe::peer {

namespace {

inbound_message message_of(peer_service service, const bytes& whole, std::size_t head_size, std::size_t cost_bytes) {
  return {service, whole.slice(0, head_size), whole.slice(head_size, whole.size() - head_size), cost_bytes};
}

/// Several that came in one piece: copied, so that none keeps the memory of the others.
result<std::vector<inbound_message>> split(lane which, peer_service service, std::uint32_t head_size,
                                           std::uint32_t message_size, const bytes& content) {
  std::vector<inbound_message> found;
  read_cursor from{content.view()};
  for (;;) {
    auto whole = from.take(message_size);
    if (!from.ok() || head_size > message_size || service >= peer_service{peer_service_count}
        || lane_of(service) != which)
      return fail(errc::malformed, "the peer sent a frame with inconsistent message sizes");
    found.push_back(message_of(service, bytes::copy_of(whole), head_size, message_size + piece_cost_bytes));
    if (from.remaining() == 0)
      return found;
    service = static_cast<peer_service>(from.number<std::uint8_t>());
    head_size = from.number<std::uint32_t>();
    message_size = from.number<std::uint32_t>();
  }
}

} // namespace

result<inbound_lanes::taken> inbound_lanes::take(piece&& from) {
  if (from.service >= peer_service_count || from.content.parts.size() != 1)
    return fail(errc::malformed, "the peer sent a frame for an unknown service");
  auto service = static_cast<peer_service>(from.service);
  auto& content = from.content.parts.front();
  auto cost_bytes = content.size() + piece_cost_bytes;
  taken result_of{lane_of(service), 0, {}};
  auto& into = lanes_[static_cast<std::size_t>(result_of.which)];
  if (!into.under_way) {
    if (content.size() > from.message_size) {
      auto several = split(result_of.which, service, from.head_size, from.message_size, content);
      if (!several)
        return fail(std::move(several));
      result_of.messages = std::move(*several);
      return result_of;
    }
    if (from.head_size > from.message_size || (content.empty() && from.message_size != 0)
        || from.message_size > message_max_bytes)
      return fail(errc::malformed, "the peer sent a message with inconsistent sizes");
    if (content.size() == from.message_size) { // the whole message, not copied
      result_of.messages.push_back(message_of(service, content, from.head_size, cost_bytes));
      return result_of;
    }
    into = {service, from.head_size, bytes::allocate(from.message_size), 0, true};
  } else if (into.service != service || from.message_size != 0 || content.empty()
             || content.size() > into.whole.size() - into.filled_bytes) {
    return fail(errc::malformed, "the peer sent a frame out of order");
  }
  if (!content.empty())
    std::memcpy(into.whole.mutable_data() + into.filled_bytes, content.data(), content.size());
  into.filled_bytes += content.size();
  if (into.filled_bytes < into.whole.size()) {
    result_of.spent_bytes = cost_bytes;
    return result_of;
  }
  result_of.messages.push_back(message_of(service, into.whole, into.head_size, cost_bytes));
  into = {};
  return result_of;
}

} // namespace troupe::peer
