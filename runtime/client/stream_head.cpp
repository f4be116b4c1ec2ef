#include "runtime/client/stream_head.hpp"

#include "runtime/base/cursor.hpp"

namespace troupe::client {

bytes write_stream_head(const stream_head& head) {
  std::vector<char> data;
  write_cursor out{data};
  auto host = std::string_view{head.host}.substr(0, UINT8_MAX);
  out.number(head.kind);
  out.number<std::uint8_t>(head.to_broker);
  out.number(head.stream);
  out.number(head.sequence);
  out.number(head.credit_bytes);
  out.number<std::uint8_t>(head.is_internal);
  out.number<std::uint8_t>(head.is_console);
  out.number(static_cast<std::uint8_t>(host.size()));
  out.put(host);
  out.put(head.principal);
  return bytes::copy_of({data.data(), data.size()});
}

std::optional<stream_head> read_stream_head(std::string_view data) {
  read_cursor in{data};
  stream_head head;
  head.kind = in.number<std::uint8_t>();
  head.to_broker = in.number<std::uint8_t>() != 0;
  head.stream = in.number<std::uint64_t>();
  head.sequence = in.number<std::uint64_t>();
  head.credit_bytes = in.number<std::uint32_t>();
  head.is_internal = in.number<std::uint8_t>() != 0;
  head.is_console = in.number<std::uint8_t>() != 0;
  head.host = in.take(in.number<std::uint8_t>());
  head.principal = in.take(in.remaining());
  return in.ok() ? std::optional{std::move(head)} : std::nullopt;
}

} // namespace troupe::client
