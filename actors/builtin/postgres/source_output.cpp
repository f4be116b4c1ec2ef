#include "actors/builtin/postgres/source_output.hpp"

#include "actors/builtin/script_access.hpp"
#include "actors/worker/any_thread/topology_view.hpp"
#include "actors/worker/handler/call_state.hpp"

namespace troupe::builtin {

namespace {

/// One call of a handler may send twice as much.
constexpr std::size_t source_record_max_bytes = 32 << 20;
/// For the headers of a dead letter and of its batch.
constexpr std::size_t source_letter_overhead_bytes = 4 << 10;

std::size_t letter_capacity_bytes(const context& in) {
  const auto& settings = detail::script_access::state_of(in).settings;
  const auto topics = settings.actors ? settings.actors->topics() : nullptr;
  const auto limit =
      topics ? topics->likely_limits_of(settings.definition.dead_letter_topic).batch_bytes : std::nullopt;
  const auto bytes = std::min<std::size_t>(limit.value_or(source_record_max_bytes), source_record_max_bytes);
  return bytes - std::min(bytes, source_letter_overhead_bytes);
}

/// A row that is too large for its topic is likely too large for a letter too.
void send_source_letter(context& in, std::string_view topic, outgoing_message letter, std::string error) {
  const auto capacity = letter_capacity_bytes(in);
  const auto value_max_bytes = capacity - std::min(capacity, letter.key->size());
  if (letter.value && letter.value->size() > value_max_bytes) {
    letter.value = letter.value->substr(0, value_max_bytes);
    error += "; this letter has only the start of the row";
  }
  in.dead_letter(letter, error, topic);
}

/// Why the record was not sent, or empty text.
std::string try_to_send(context& in, const postgres::source_record& record, const outgoing_message& output) {
  if (!record.defect.empty())
    return record.defect;
  if (record.value && record.value->size() > source_record_max_bytes)
    return "the row is too large: it takes more than 32 MiB";
  try {
    in.send(record.topic, output);
    return {};
  } catch (const decode_error& refusal) {
    return refusal.what();
  }
}

} // namespace

std::optional<source_stop> send_source_record(context& in, const postgres::source_record& record) {
  const auto change = record.what == postgres::operation::snapshot ? 0 : record.position.changes + 1;
  const auto position = postgres::position_header(record.position.commit, change);
  const outgoing_message output{.key = record.key,
                                .value = record.value,
                                .headers = {{"postgres.op", name_of(record.what)}, {"postgres.position", position}},
                                .timestamp = record.timestamp_ms};
  auto refusal = try_to_send(in, record, output);
  if (refusal.empty())
    return std::nullopt;
  if (!in.has_dead_letter_topic())
    return source_stop{"cannot send a row to topic '" + std::string{record.topic} + "': " + refusal
                       + "; set dead_letter_topic to continue without it"};
  send_source_letter(in, record.topic, output, std::move(refusal));
  return std::nullopt;
}

} // namespace troupe::builtin
