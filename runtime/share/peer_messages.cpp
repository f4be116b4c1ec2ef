#include "runtime/share/peer_messages.hpp"

#include "runtime/coordinator/record_codec.hpp"
#include "runtime/coordinator/share/share_records.hpp"

namespace troupe::share {

bytes encode(const peer_message& message) {
  coordinator::record_writer to{static_cast<std::int16_t>(message.what)};
  to.number(message.number).uuid(message.partition.topic).number(message.partition.partition.value());
  to.number(static_cast<std::uint8_t>(message.code)).text(message.group);
  coordinator::write_share_state(to, message.state);
  if (message.state.snapshot)
    to.blob(*message.state.snapshot);
  return bytes::copy_of({to.out.data(), to.out.size()});
}

result<peer_message> decode_peer_message(std::string_view data) {
  using enum peer_message::kind;
  read_cursor from{data};
  peer_message message{peer_message::kind{from.number<std::int16_t>()}};
  message.number = from.number<std::uint64_t>();
  message.partition = {coordinator::read_uuid(from), partition_id{from.number<std::int32_t>()}};
  const errc code{from.number<std::uint8_t>()};
  message.code = code <= errc::last_code ? code : errc::busy;
  message.group = coordinator::read_text(from);
  message.state = coordinator::read_share_state(from);
  if (from.remaining() > 0)
    message.state.snapshot = coordinator::read_blob(from).view();
  if (!from.ok() || from.remaining() != 0 || message.what < update_state || message.what > resume)
    return fail(errc::malformed, "a share group message");
  return message;
}

} // namespace troupe::share
