#include "runtime/coordinator/transaction/transaction_peer_messages.hpp"

#include "runtime/coordinator/record_codec.hpp"

namespace troupe::coordinator {

bytes encode_peer_message(const transaction_peer_message& message) {
  record_writer to{static_cast<std::int16_t>(message.what.index())};
  to.number(message.request);
  auto target = [&](const topic_partition& partition, producer_id id, producer_epoch epoch) {
    to.uuid(partition.topic).number(partition.partition.value()).number(id.value()).number(epoch.value());
  };
  if (auto* check = std::get_if<peer_verification>(&message.what)) {
    target(check->partition, check->producer.id, check->producer.epoch);
    to.number<std::uint8_t>(check->adds_partition).text(check->transactional_id);
  } else if (auto* write = std::get_if<peer_marker>(&message.what)) {
    target(write->partition, write->marker.producer, write->marker.epoch);
    to.number<std::uint8_t>(write->marker.commits).number(write->marker.coordinator_epoch);
    to.number<std::uint8_t>(write->transaction_v2).number(write->current_epoch.value());
  } else {
    auto& response = std::get<peer_response>(message.what);
    to.number(static_cast<std::uint8_t>(response.code)).number(response.coordinator_epoch);
  }
  return bytes::copy_of({to.out.data(), to.out.size()});
}

result<transaction_peer_message> decode_peer_message(std::string_view data) {
  enum : std::int16_t { verification_kind, marker_kind, response_kind };
  read_cursor in{data};
  auto flag = [&] { return in.number<std::uint8_t>() != 0; };
  auto kind = in.number<std::int16_t>();
  transaction_peer_message message{in.number<std::uint64_t>(), {}};
  if (kind == response_kind) {
    errc code{in.number<std::uint8_t>()};
    message.what = peer_response{code <= errc::last_code ? code : errc::busy, in.number<std::int32_t>()};
  } else {
    topic_partition partition{read_uuid(in), partition_id{in.number<std::int32_t>()}};
    producer_identity producer{producer_id{in.number<std::int64_t>()}, producer_epoch{in.number<std::int16_t>()}};
    if (kind == verification_kind)
      message.what = peer_verification{partition, producer, flag(), read_text(in)};
    else if (kind == marker_kind)
      message.what = peer_marker{partition,
                                 {producer.id, producer.epoch, flag(), in.number<std::int32_t>()},
                                 flag(),
                                 leader_epoch{in.number<std::int32_t>()}};
    else
      in.fail();
  }
  if (!in.ok() || in.remaining() != 0)
    return fail(errc::malformed, "a transaction message of kind " + std::to_string(kind));
  return message;
}

} // namespace troupe::coordinator
