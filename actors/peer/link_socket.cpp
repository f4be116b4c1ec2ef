#include "actors/peer/link_socket.hpp"

#include "actors/peer/outbound_lanes.hpp"

#include <algorithm>
#include <array>

namespace troupe::peer {

namespace {

/// What the kernel has taken, no heartbeat can overtake.
constexpr int kernel_unsent_max_bytes = 128 * limits::kib;
/// Pieces are bounded, but not credit and heartbeats.
constexpr std::size_t socket_unsent_max_bytes =
    2 * (default_lane_limits[0].window_bytes + default_lane_limits[1].window_bytes);

std::unexpected<error> connection_lost(const error& cause) {
  return fail(cause.code, cause == errc::end_of_input ? "the connection was lost" : cause.detail);
}

} // namespace

result<void> link_socket::watch(std::shared_ptr<net::event_loop> loop, std::function<void(net::socket_event)> ready) {
  auto watch = net::socket_watch::create(std::move(loop), stream_.descriptor(), std::move(ready));
  if (!watch)
    return fail(std::move(watch));
  watch_ = std::move(*watch);
  stream_.limit_unsent(kernel_unsent_max_bytes);
  watch_->wait(net::socket_event::readable);
  return {};
}

result<std::vector<link_frame>> link_socket::read() {
  std::vector<link_frame> frames;
  std::string invalid;
  auto size = stream_.read([&](std::string_view data) {
    while (!data.empty() && invalid.empty()) {
      auto body = frames_.next(data);
      if (body && !*body)
        return;
      if (auto frame = body.and_then([](const auto& whole) { return decode_frame(*whole); }))
        frames.push_back(std::move(*frame));
      else
        invalid = "the peer sent invalid data: " + frame.error().detail;
    }
  });
  if (!invalid.empty())
    return fail(errc::malformed, invalid);
  if (!size)
    return connection_lost(size.error());
  received_bytes_ += *size;
  watch_->wait(net::socket_event::readable);
  return frames;
}

void link_socket::push(link_frame frame) {
  push_part(encode_frame_header(frame));
  if (auto* carrier = std::get_if<piece>(&frame))
    for (auto& part : carrier->content.parts)
      push_part(std::move(part));
}

void link_socket::push_part(bytes part) {
  unsent_bytes_ += part.size();
  if (!part.empty())
    unsent_.push_back(std::move(part));
}

result<void> link_socket::flush() {
  std::array<std::string_view, net::stream::write_parts_max> parts;
  while (!awaits_writable_ && unsent_bytes_ + stream_.buffered_bytes() > 0) {
    auto count = std::min(parts.size(), unsent_.size());
    for (std::size_t i = 0; i < count; ++i)
      parts[i] = unsent_[i].view();
    auto taken = stream_.write({parts.data(), count});
    if (!taken)
      return connection_lost(taken.error());
    consume(*taken);
    awaits_writable_ = (count > 0 && *taken == 0) || stream_.buffered_bytes() > 0;
    if (awaits_writable_)
      watch_->wait(net::socket_event::writable);
  }
  if (unsent_bytes_ > socket_unsent_max_bytes)
    return fail(errc::busy, "the peer is not reading");
  return {};
}

void link_socket::consume(std::size_t size_bytes) {
  unsent_bytes_ -= size_bytes;
  for (; size_bytes > 0 && size_bytes >= unsent_.front().size(); unsent_.pop_front())
    size_bytes -= unsent_.front().size();
  if (size_bytes > 0)
    unsent_.front() = unsent_.front().slice(size_bytes, unsent_.front().size() - size_bytes);
}

} // namespace troupe::peer
