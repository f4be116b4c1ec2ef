#include "runtime/monitoring/peer_probe.hpp"

#include "runtime/base/cursor.hpp"

namespace troupe::monitoring {

bytes encode(const peer_probe& probe) {
  std::vector<char> out;
  write_cursor to{out};
  to.number(static_cast<std::uint8_t>(probe.is_response));
  to.number(probe.sent_ms);
  to.number(probe.wall_ms);
  to.number(probe.fenced_in);
  return bytes::copy_of({out.data(), out.size()});
}

result<peer_probe> decode_peer_probe(std::string_view message) {
  read_cursor in{message};
  auto kind = in.number<std::uint8_t>();
  const peer_probe probe{kind == 1, in.number<std::int64_t>(), in.number<std::int64_t>(), in.number<std::uint64_t>()};
  auto is_time = [](std::int64_t ms) { return ms > INT64_MIN / 8 && ms < INT64_MAX / 8; };
  if (!in.ok() || in.remaining() != 0 || kind > 1 || !is_time(probe.sent_ms) || !is_time(probe.wall_ms))
    return fail(errc::malformed, "invalid peer probe");
  return probe;
}

} // namespace troupe::monitoring
