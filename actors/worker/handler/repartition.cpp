#include "actors/worker/handler/repartition.hpp"

#include "actors/worker/handler/request_calls.hpp"
#include "runtime/worker/asks/replies.hpp"
#include "runtime/worker/failures/replayed_letter.hpp"
#include "runtime/worker/intake/record_origin.hpp"
#include "runtime/worker/intake/rescale_cuts.hpp"
#include "runtime/worker/placement/homes.hpp"
#include "runtime/worker/time/watermark.hpp"

namespace troupe::worker {

namespace {

void send_home(call_state& state, client::new_record record, std::int32_t homes) {
  if (homes > 0)
    record.partition = partition_id{home_of(record.key ? record.key->view() : "", homes)};
  state.outputs.add(state.settings.definition.inputs.back(), std::move(record));
}

/// The number of instances among which the record's key finds the one that merges it. A rescale may have added others.
std::int32_t merging_homes(const call_settings& settings, const message& input) {
  if (settings.merges_forwarded && settings.marks)
    for (const auto& [from, mark] : *settings.marks)
      if (const auto former = former_homes_of(mark.cuts); former && from.topic == input.topic()
                                                          && from.partition.value() == input.partition()
                                                          && input.offset() < mark.cuts.begin()->second)
        return *former;
  return settings.homes;
}

/// Likewise for a record that is merged here. After several rescales it passes through each home that its key has had,
/// because earlier records of the key may wait there.
std::int32_t next_homes(const call_settings& settings, const message& input, std::string_view key) {
  if (!settings.merges_forwarded || !settings.marks)
    return settings.homes;
  const auto moving = std::ranges::find_if(
      *settings.marks, [](const auto& one) { return former_homes_of(one.second.cuts).has_value(); });
  if (moving == settings.marks->end())
    return settings.homes;
  const std::int32_t reached = is_repartitioned(settings, input)
                                   ? origin_of(batch_cursor::record_of(input)).value_or(record_origin{}).homes
                                   : merging_homes(settings, input);
  for (const auto& [homes, cut] : moving->second.cuts)
    if (reached > 0 && homes > reached && homes < settings.homes && home_of(key, homes) != settings.instance)
      return homes;
  return settings.homes;
}

bool moves_on(const call_settings& settings, const message& input) {
  return is_foreign(settings, input.key()) || next_homes(settings, input, input.key()) != settings.homes;
}

/// A record that is forwarded again keeps its origin, if it has one. The lanes of merged records count down, to stay
/// apart from those of the inputs.
std::optional<record_origin> origin_for(const call_settings& settings, const message& input, bool is_merged) {
  const auto& topics = settings.definition.inputs;
  const auto rank = std::ranges::find(topics, input.topic()) - topics.begin();
  const auto lane = static_cast<std::int32_t>((input.partition() * (std::ssize(topics) - 1) + rank) % origin_lanes_max);
  auto origin = is_repartitioned(settings, input)
                    ? origin_of(batch_cursor::record_of(input))
                    : record_origin{lane, static_cast<std::uint8_t>(rank), 0, input.partition(), input.offset()};
  if (origin && (is_merged || !settings.merges_forwarded))
    origin->lane =
        settings.merges_forwarded ? origin_lanes_max - 1 - settings.instance % origin_lanes_max : unordered_lane;
  return origin;
}

void share_watermark(call_state& state) {
  if (state.settings.homes < 2 || state.event_time().is_shared())
    return;
  require_stored(state.stores, note_forwarding(state.stores, state.settings.homes));
  state.stores.accept();
  state.event_time().share();
}

} // namespace

bool stays_without_key(const handler_traits& traits, const message& input) {
  return traits.keeps_keyless_records && !input.has_key() && !input.header(call_header);
}

record_route route_of(call_state& state, const context& in, const message& input, route_query query) {
  const auto& settings = state.settings;
  state.is_from_replay_topic = is_in_replay_topic(settings, input);
  // After a rescale, even a key of this instance may have to pass through its former home.
  const auto is_in_transit = settings.forwards && query.is_in_forwarding_lane;
  const auto is_astray = input.has_key() && (is_in_transit || moves_on(settings, input));
  if (!settings.has_repartition_topic()) {
    if (is_astray && !state.has_warned) {
      state.problem = "a producer has put a key into another partition than Kafka's Java client would, so asks and "
                      "reads miss its state: run `troupe actor rescale "
                      + in.name() + "`";
      state.warn_once(*state.problem);
    }
    return {};
  }
  state.has_come_back = is_repartitioned(settings, input);
  const record_route route{query.may_need_key && must_repartition(settings, input), is_astray,
                           state.has_come_back ? forwarded_timer(settings, input) : std::nullopt};
  const auto is_received = state.has_come_back && !route.due_ms;
  if (settings.forwards && is_received && !is_forwarded(input)) // it would be deleted once handled
    troupe::detail::reject_use(in, "topic '" + std::string{input.topic()}
                                       + "' has a record that the actor did not write: that name is reserved for it");
  if (route.needs_key || is_astray || is_received)
    share_watermark(state);
  return route;
}

void repartition(call_state& state, const message& input, const forwarding& how) {
  const auto original = as_input(state.settings, input);
  auto moved = whole_copy(original);
  moved.key = how.key;
  const auto idempotency_key = idempotency_key_under(state.settings, original, how.key);
  for (auto& header : moved.headers)
    if (header.key == idempotency_header)
      header.value = idempotency_key;
  if (how.value) {
    moved.value = *how.value;
    std::erase_if(moved.headers, [](const auto& header) { return header.key == "__value_schema_id"; });
  }
  if (!is_repartitioned(state.settings, original))
    moved.headers.push_back({repartitioned_from_header, original.topic()});
  const auto homes = how.is_merged ? next_homes(state.settings, input, how.key) : merging_homes(state.settings, input);
  auto origin = origin_for(state.settings, input, how.is_merged);
  if (origin)
    origin->homes = static_cast<std::uint16_t>(homes <= UINT16_MAX ? homes : 0);
  const auto position = origin ? encode_origin(*origin) : "";
  if (origin)
    moved.headers.push_back({origin_header, position});
  send_home(state, to_record(moved), homes);
  state.has_new_replies |= is_awaited(state, input);
}

std::optional<message> as_handled(const call_state& state, const message& input) {
  const auto& settings = state.settings;
  const auto kind = arrival_of(state, input);
  if (kind == arrival::surplus_replay || kind == arrival::failed_ask || kind == arrival::replayed_row
      || forwarded_timer(settings, input)
      || (settings.has_repartition_topic() && input.has_key() && moves_on(settings, input)))
    return std::nullopt;
  return as_input(settings, input);
}

void forward_timer(call_state& state, std::string_view key, std::int64_t due_ms) {
  auto timer = to_record({.key = key, .headers = {{forwarded_timer_header, std::to_string(due_ms)}}});
  state.causes.mark(state, timer);
  send_home(state, std::move(timer), state.settings.homes);
}

} // namespace troupe::worker
