#include "actors/worker/handler/arrival.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/worker/asks/replies.hpp"
#include "runtime/worker/failures/replayed_letter.hpp"
#include "runtime/worker/intake/record_origin.hpp"
#include "runtime/worker/placement/homes.hpp"

namespace troupe::worker {

namespace {

const input_mark& committed_mark_of(const call_settings& settings, const message& input) {
  static const input_mark none;
  if (!settings.marks || settings.marks->empty())
    return none;
  const auto found = settings.marks->find({std::string{input.topic()}, partition_id{input.partition()}});
  return found != settings.marks->end() ? found->second : none;
}

/// The header has no meaning in another topic, to which a client may have copied it.
arrival arrival_of_replay(const call_state& state, const message& input) {
  const auto& settings = state.settings;
  const auto address = parse_replay_header(input.header(replay_header).value_or(""));
  if (!address)
    return arrival::record;
  const auto replayed = input.header(replayed_row_header) ? arrival::replayed_row : arrival::replayed_record;
  if (is_in_replay_topic(settings, input))
    return replayed;
  if (address->topic != input.topic()) {
    const auto was_moved = address->topic == as_input(settings, input).topic()
                           || address->topic == metadata::repartition_topic(address->group);
    return was_moved && is_repartitioned(settings, input) ? replayed : arrival::record;
  }
  if (input.header(replayed_job_header) == input.header(replay_header) && !settings.definition.is_queue())
    return arrival::surplus_replay;
  const auto is_own = address->group == settings.definition.name
                      || committed_mark_of(settings, input).was_named(address->group, input.offset());
  return is_own && address->wall_ms >= state.reset_at_ms ? replayed : arrival::surplus_replay;
}

} // namespace

arrival arrival_of(const call_state& state, const message& input) {
  auto found = arrival::record;
  auto is_ask = false;
  for (const auto& header : input.headers())
    if (header.key == ask_header)
      is_ask = true;
    else if (header.key == replay_header)
      found = arrival_of_replay(state, input);
    else if (header.key == reply_to_header && found == arrival::record)
      found = arrival::reply_to;
  if (!is_ask || found == arrival::surplus_replay) // a queue may have got another actor's ask as a job
    return found;
  return committed_mark_of(state.settings, input).has_failed_ask(input.offset()) ? arrival::failed_ask : arrival::ask;
}

bool is_repeated_by_reset(const call_settings& settings, const message& input) {
  return is_in_replay_topic(settings, input) || input.offset() < committed_mark_of(settings, input).answered;
}

// --- the repartition topic ---

bool is_repartitioned(const call_settings& settings, const message& input) {
  return settings.has_repartition_topic() && input.topic() == settings.definition.inputs.back();
}

bool is_forwarded(const message& input) {
  return origin_of(batch_cursor::record_of(input)) || input.header(repartitioned_from_header);
}

bool must_repartition(const call_settings& settings, const message& input) {
  if (!settings.repartitions || is_repartitioned(settings, input))
    return false;
  auto ask = input.header(ask_header);
  return !ask || !ask_id_of(*ask, settings.definition.name);
}

bool is_foreign(const call_settings& settings, std::string_view key) {
  return settings.homes > 1 && home_of(key, settings.homes) != settings.instance;
}

message as_input(const call_settings& settings, const message& input) {
  const auto is_in_own_topic = is_repartitioned(settings, input) || is_in_replay_topic(settings, input);
  const auto topic = is_in_own_topic ? input.header(repartitioned_from_header) : std::nullopt;
  if (!topic)
    return input;
  const auto origin = origin_of(batch_cursor::record_of(input));
  const auto placed = origin ? batch_cursor::with_position(input, origin->partition, origin->offset) : input;
  // An older release may have left the header in the middle.
  const auto is_last = placed.headers().back().key == repartitioned_from_header;
  return batch_cursor::with_topic(is_last ? batch_cursor::without_last_header(placed) : placed, *topic);
}

std::optional<std::int64_t> forwarded_timer(const call_settings& settings, const message& input) {
  if (!settings.is_entity || !is_repartitioned(settings, input) || is_forwarded(input))
    return std::nullopt;
  return strings::to_number<std::int64_t>(input.header(forwarded_timer_header).value_or(""));
}

} // namespace troupe::worker
