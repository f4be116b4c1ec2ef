#include "actors/worker/handler/stored_calls.hpp"

#include "actors/worker/handler/repartition.hpp"
#include "runtime/base/backoff.hpp"
#include "runtime/worker/calls/call_rows.hpp"
#include "runtime/worker/intake/record_origin.hpp"
#include "runtime/worker/placement/homes.hpp"
#include "runtime/worker/time/waiting_rows.hpp"
#include "runtime/worker/time/window_table.hpp"

namespace troupe::worker {

namespace {

window::parts window_parts_of(const due_row& due) {
  auto row = parse_window({due.key, due.value});
  return {std::string_view{due.table->name()}.substr(window_table_prefix.size()), row.key, row.start_ms, row.end_ms,
          row.value};
}

std::string first_input_of(const metadata::actor_definition& actor) {
  return actor.inputs.empty() ? "" : actor.inputs.front();
}

std::size_t partition_hash_of(const message& input) {
  return std::hash<std::string_view>{}(input.topic()) + static_cast<std::size_t>(input.partition());
}

} // namespace

void stored_calls::adopt(troupe::detail::any_handler& handler, const handler_traits& traits) {
  handler_ = &handler;
  state_.takes_timers = handler.has_expired();
  state_.takes_windows = handler.has_closed();
  counts_at_source_ = traits.closes_in_rounds;
  const auto& settings = state_.settings;
  watermark_.start({traits.closes_in_rounds, traits.has_time_of, state_.takes_windows, settings.has_repartition_topic(),
                    settings.repartitions, settings.merges_forwarded, settings.definition.store_limit_bytes()},
                   settings.homes > 1 && has_forwarded(state_.stores), state_.wall_ms());
  state_.stores.accept();
}

// --- time ---

void stored_calls::expire() {
  if (!state_.times.is_used() || !state_.times.has_expiring_entries())
    return;
  state_.times.expire(state_.clock().expiry_wall().value());
  state_.stores.accept();
}

void stored_calls::note_read(const message& input) {
  if (watermark_.mode() == watermark::movement::by_rounds)
    watermark_.note_read(partition_hash_of(input), input.offset(), input.key());
}

std::int64_t stored_calls::observe(const message& input, arrival kind) {
  expire();
  event_ms_.reset();
  const auto is_ask = kind == arrival::ask || kind == arrival::reply_to;
  state_.progress.is_ask.store(kind == arrival::ask && ask_id(state_, input),
                               std::memory_order_relaxed); // time_of() may fail
  const auto time_ms = handler_->time_of(input);
  if (!is_ask || time_ms != input.timestamp() || state_.times.are_events_asks()) {
    note_event(input, time_ms, is_ask && state_.times.are_events_asks());
    state_.stores.accept();
  }
  return time_ms;
}

void stored_calls::observe_forwarded(const message& input, arrival kind) {
  if (counts_at_source_ && !state_.has_come_back && kind != arrival::replayed_row && !state_.progress.is_ask)
    watermark_.observe_forwarded({handler_->time_of(input), partition_hash_of(input)}, state_.wall_ms(), next_time_ms_);
}

void stored_calls::note_event(const message& input, std::int64_t time_ms, bool is_ask) {
  if (!state_.times.is_used() && !state_.settings.has_repartition_topic())
    return;
  const auto has_counted = state_.has_come_back && counts_at_source_ && origin_of(batch_cursor::record_of(input));
  if (watermark_.observe({time_ms, partition_hash_of(input), is_ask, state_.has_come_back, has_counted},
                         state_.wall_ms(), next_time_ms_))
    event_ms_ = time_ms;
  if (watermark_.take_relief())
    state_.warn_once("its stores are near store_max_bytes, so the oldest windows close before the backlog is handled");
}

bool stored_calls::fire_next(handler_step& step) {
  if (!state_.times.is_used())
    return false;
  const bool is_timer_step = step.what == handler_step::kind::timers;
  if (is_timer_step)
    expire();
  if (step.is_input_idle || watermark_.is_behind())
    watermark_.catch_up(state_.wall_ms(),
                        step.is_input_idle ? std::optional{state_.clock().expiry_wall().value()} : std::nullopt);
  if (before_deletion_ && fire_of_key(before_deletion_->first, before_deletion_->second, step))
    return true;
  before_deletion_.reset();
  auto due = state_.times.take_due(is_timer_step ? std::optional{std::min(state_.wall_ms(), state_.timers_cleared_ms)}
                                                 : std::nullopt);
  if (!due)
    return false;
  if (!due->is_join())
    fire(std::move(*due), step);
  return true;
}

/// A wall-clock timer goes by the record's timestamp, unless an earlier record of the key may still be on its way.
bool stored_calls::fire_before(const message& input, arrival kind, std::int64_t time_ms, handler_step& step) {
  if (!state_.takes_timers || !input.has_key() || !state_.times.is_used())
    return false;
  key_deadlines until{.event_timers_ms = event_ms_.value_or(INT64_MIN)};
  if (const auto written_ms = std::min(time_ms, input.timestamp());
      state_.times.timer_due_ms().value_or(INT64_MAX) < written_ms
      && (!watermark_.is_shared() || state_.settings.merges_forwarded))
    until.timers_ms = std::min(written_ms - 1, state_.wall_ms());
  // An ask does not wait for the upstream, so it is no proof that the earlier records have arrived.
  if (state_.settings.definition.wait_for_upstream && (kind == arrival::ask || kind == arrival::reply_to))
    until.timers_ms = std::min(until.timers_ms, state_.timers_cleared_ms);
  return fire_of_key(input.key(), until, step);
}

bool stored_calls::fire_of_key(std::string_view key, const key_deadlines& until, handler_step& step) {
  auto due = state_.times.find_due(key, until);
  if (!due)
    return false;
  due->table->erase(due->key);
  fire(std::move(*due), step);
  return true;
}

void stored_calls::fire(due_row due, handler_step& step) {
  ++step.timers_fired;
  const auto id = due.id();
  state_.progress.timer.store(id, std::memory_order_relaxed);
  state_.progress.is_ask.store(false, std::memory_order_relaxed);
  if (state_.times.waiting)
    state_.times.waiting->begin(due);
  if (auto dead = step.dead_timers.find(id); dead != step.dead_timers.end()) {
    step.timers_dead_lettered += give_up(state_, due, dead->second) ? 1U : 0U;
    step.given_up_timer = id;
    return;
  }
  step.needs_newer_node = !due.is_result() && !(due.is_window() ? state_.takes_windows : state_.takes_timers);
  state_.outputs.set_origin(origin_of_timer(id));
  state_.held_row = std::move(due);
  call_handler(state_.held_row);
}

bool stored_calls::end_row() {
  if (defers_deletion())
    return false;
  if (state_.record != nullptr && state_.times.call.is_event)
    watermark_.note_result_event(state_.record->timestamp());
  return true;
}

bool stored_calls::defers_deletion() {
  if (!state_.deletes_entity || !state_.key || !state_.record_time_ms || before_deletion_)
    return false;
  key_deadlines until{.windows_ms = *state_.record_time_ms - 1};
  if (state_.record != nullptr)
    until = {.windows_ms = event_ms_.value_or(std::min(state_.times.input.latest_ms, *state_.record_time_ms)),
             .results_ms = INT64_MAX};
  else if (state_.progress.timer == 0) // a replayed row
    return false;
  if (!state_.times.find_due(*state_.key, until))
    return false;
  before_deletion_.emplace(*state_.key, until);
  state_.roll_back();
  return true;
}

void stored_calls::postpone(const retry_later& why, handler_step& step) {
  state_.roll_back();
  if (!state_.times.waiting)
    state_.times.waiting = std::make_shared<waiting_rows>();
  state_.times.waiting->postpone(state_.held_row, state_.wall_ms(), [&](std::int64_t retries) {
    const auto& actor = state_.settings.definition;
    const auto backoff_ms =
        doubled_backoff(retries - 1, std::max<std::int64_t>(actor.restart_backoff_ms, 1), actor.restart_backoff_max_ms);
    return state_.monotonic_ms() + std::max(backoff_ms, std::min(why.delay().count(), retry_delay_max_ms));
  });
  step.postponed = state_.held_row.to_string() + ": retrying later: " + why.what();
}

bool stored_calls::store_outcomes() {
  const auto outcomes = std::exchange(state_.outcomes, {});
  for (const auto& one : outcomes)
    if (!store_outcome(state_.stores, one) && one.type == troupe::detail::message_name<call_failed>())
      context_.warn("call " + std::string{split_sized(one.row_key).rest} + " of the deleted entity '"
                    + std::string{split_sized(one.row_key).text}
                    + "' has failed: " + codec<call_failed>::decode(one.value).error);
  state_.stores.accept();
  state_.has_new_replies |= !outcomes.empty(); // the next ordered call and a planned stop wait for this commit
  return !outcomes.empty();
}

void stored_calls::call_handler(const due_row& due) {
  if (due.is_window())
    return call_closed(*due.table, window_parts_of(due));
  if (due.domain == time_domain::event)
    state_.record_time_ms = due.due_ms();
  if (!due.is_result())
    return call_expired(due.timer(), due.due_ms());
  auto record = result_record(due);
  record.timestamp = state_.wall_ms();
  const auto batch = client::make_batch(first_input_of(state_.settings.definition),
                                        partition_id{state_.settings.instance}, offset{0}, {to_record(record)});
  call_with_result(batch_cursor{batch.value()}.current());
}

void stored_calls::fire_replayed(const message& letter) {
  expire();
  auto time_in = [&](std::string_view name) {
    return std::max<std::int64_t>(strings::to_number<std::int64_t>(letter.header(name).value_or("")).value_or(0), 0);
  };
  if (const auto name = letter.header("troupe.replay.window"))
    return call_closed(state_.stores.table(timer_table), {*name, letter.key(), time_in("troupe.replay.window.start"),
                                                          time_in("troupe.replay.window.end"), letter.value()});
  if (!letter.header("troupe.replay.timer"))
    return call_with_result(letter);
  if (letter.header("troupe.replay.timer.event"))
    state_.record_time_ms = time_in("troupe.replay.timer");
  call_expired({letter.key(), letter.header("troupe.replay.timer.name").value_or("")}, time_in("troupe.replay.timer"));
}

void stored_calls::call_with_result(const message& outcome) {
  state_.held_record = outcome;
  state_.record = &state_.held_record;
  state_.key = state_.record->key();
  handler_->handle(*state_.record, context_);
}

void stored_calls::call_closed(state_table& from, const window::parts& parts) {
  if (!state_.takes_windows)
    troupe::detail::reject_use(context_, "the state has windows, but the type has no closed()");
  state_.record_time_ms = std::max(parts.start_ms, parts.end_ms - 1);
  state_.key = parts.key;
  handler_->closed({troupe::detail::byte_store{from}, parts}, context_);
}

void stored_calls::call_expired(timer_key of, std::int64_t due_ms) {
  if (!state_.takes_timers)
    troupe::detail::reject_use(context_, "the state has timers, but the type has no expired()");
  const auto& settings = state_.settings;
  if (settings.is_entity && settings.has_repartition_topic() && is_foreign(settings, of.key))
    return forward_timer(state_, of.key, due_ms);
  state_.key = of.key;
  state_.timer_due_ms = due_ms;
  handler_->expired({troupe::detail::byte_store{state_.stores.table(timer_table)}, of.key, due_ms, of.name}, context_);
}

// --- records ---

request_kind stored_calls::begin_record(const message& input, std::int64_t time_ms) {
  state_.record = &input;
  state_.record_time_ms = time_ms;
  state_.key = input.has_key() ? std::optional{input.key()} : std::nullopt;
  const auto kind = admit_request(state_, context_);
  if (kind == request_kind::conflicting)
    state_.record = nullptr;
  return kind;
}

void stored_calls::end_record(arrival kind) {
  finish_request(state_);
  if (!state_.times.call.is_event || !state_.record_time_ms || state_.record == nullptr)
    return;
  watermark_.note_record_event();
  if (const auto is_ask = kind == arrival::ask || kind == arrival::reply_to; is_ask || !event_ms_)
    note_event(*state_.record, *state_.record_time_ms, is_ask);
}

} // namespace troupe::worker
