#include "actors/peer/outbound_lanes.hpp"

#include "runtime/base/cursor.hpp"

#include <algorithm>

namespace troupe::peer {

namespace {

bytes shared_header(peer_service service, std::uint32_t head_size, std::uint32_t message_size) {
  auto made = bytes::allocate(shared_header_bytes);
  auto* to = made.mutable_data();
  store_be(to, static_cast<std::uint8_t>(service));
  store_be(to + 1, head_size);
  store_be(to + 5, message_size);
  return made;
}

} // namespace

bool outbound_lanes::push(peer_send&& message_in) {
  auto which = static_cast<std::size_t>(lane_of(message_in.service));
  auto& lane_state = lanes_[which];
  auto size = message_in.head.size();
  for (auto& part : message_in.body)
    size += part.size();
  if (size > message_max_bytes || lane_state.queue.size() >= limits_[which].queue_max_messages
      || (!lane_state.queue.empty() && lane_state.queued_bytes + size > limits_[which].queue_max_bytes))
    return false;
  message taken{message_in.service, static_cast<std::uint32_t>(message_in.head.size()),
                static_cast<std::uint32_t>(size), std::move(message_in.body)};
  taken.parts.insert(taken.parts.begin(), std::move(message_in.head));
  lane_state.queued_bytes += size;
  taken.overtakes = message_in.overtakes;
  auto& queue = lane_state.queue;
  auto stays_ahead = [](const message& one) { return one.overtakes || one.sent_bytes > 0; };
  auto place = taken.overtakes ? std::ranges::partition_point(queue, stays_ahead) : queue.end();
  queue.insert(place, std::move(taken));
  return true;
}

std::optional<piece> outbound_lanes::next(bool is_urgent_only) {
  for (std::size_t i = 0; i < (is_urgent_only ? 1 : lane_count); ++i) {
    auto& lane_state = lanes_[i];
    if (lane_state.queue.empty())
      continue;
    auto& front = lane_state.queue.front();
    auto size = std::min<std::size_t>(front.size - front.sent_bytes, piece_max_bytes);
    if (lane_state.outstanding_bytes > 0
        && lane_state.outstanding_bytes + size + piece_cost_bytes > limits_[i].window_bytes)
      continue;
    auto made = take_piece(front, size);
    lane_state.outstanding_bytes += size + piece_cost_bytes;
    lane_state.queued_bytes -= size;
    if (front.sent_bytes == front.size) {
      auto is_whole = front.size == size;
      lane_state.queue.pop_front();
      if (is_whole)
        share_piece(lane_state, limits_[i], made);
    }
    return made;
  }
  return std::nullopt;
}

piece outbound_lanes::take_piece(message& from, std::size_t size) {
  piece made;
  made.service = static_cast<std::uint8_t>(from.service);
  if (from.sent_bytes == 0) {
    made.head_size = from.head_size;
    made.message_size = from.size;
  }
  from.sent_bytes += size;
  while (size > 0) {
    auto& part = from.parts[from.at_part];
    auto part_size = std::min(size, part.size() - from.at_byte);
    if (part_size > 0)
      made.content.parts.push_back(part.slice(from.at_byte, part_size));
    from.at_byte += part_size;
    size -= part_size;
    if (from.at_byte == part.size()) {
      part = {}; // on its way: whoever else has it decides how long it lives
      ++from.at_part;
      from.at_byte = 0;
    }
  }
  return made;
}

/// `with` holds one whole message: those that wait behind it go along, as far as they fit.
void outbound_lanes::share_piece(state& from, const lane_limits& limits, piece& with) {
  auto filled_bytes = with.content.size();
  while (!from.queue.empty()) {
    auto& next = from.queue.front();
    filled_bytes += shared_header_bytes + next.size;
    auto cost_bytes = next.size + piece_cost_bytes;
    if (filled_bytes > shared_piece_max_bytes || from.outstanding_bytes + cost_bytes > limits.window_bytes)
      return;
    with.content.parts.push_back(shared_header(next.service, next.head_size, next.size));
    std::move(next.parts.begin(), next.parts.end(), std::back_inserter(with.content.parts));
    from.outstanding_bytes += cost_bytes;
    from.queued_bytes -= next.size;
    from.queue.pop_front();
  }
}

void outbound_lanes::give_back(lane which, std::uint64_t size_bytes) {
  auto& lane_state = lanes_[static_cast<std::size_t>(which)];
  lane_state.outstanding_bytes -= std::min<std::uint64_t>(size_bytes, lane_state.outstanding_bytes);
}

} // namespace troupe::peer
