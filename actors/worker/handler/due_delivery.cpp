#include "actors/worker/handler/due_delivery.hpp"

#include "actors/worker/handler/dead_letters.hpp"
#include "actors/worker/handler/repartition.hpp"
#include "actors/worker/handler/request_calls.hpp"
#include "runtime/base/backoff.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/worker/calls/call_rows.hpp"
#include "runtime/worker/intake/record_origin.hpp"
#include "runtime/worker/time/input_order.hpp"
#include "runtime/worker/time/window_table.hpp"

namespace troupe::worker {

namespace {

window::parts window_parts_of(const due_row& due) {
  auto row = parse_window({due.key, due.value});
  return {std::string_view{due.table->name()}.substr(window_table_prefix.size()), row.key, row.start_ms, row.end_ms,
          row.value};
}

std::string stored_cause_of(const due_row& due) {
  if (due.is_result())
    return std::string{parse_result(due.value).cause};
  if (!due.is_window())
    return cause_of_timer(due.timer_cause(), due.due_ms());
  const auto row = parse_window({due.key, due.value});
  const auto end_ms = has_sessions(*due.table) ? row.end_ms + 1 : row.end_ms;
  return encode_reason({.kind = cause_kind::window, .window = {row.start_ms, end_ms, key_digest(row.key)}});
}

std::string first_input_of(const metadata::actor_definition& actor) {
  return actor.inputs.empty() ? "" : actor.inputs.front();
}

input_order::lane_key lane_at(batch_cursor& cursor, const call_settings& settings) {
  const auto& input = cursor.current();
  if (!is_repartitioned(settings, input))
    return {cursor.input()};
  return {cursor.input(), origin_of(batch_cursor::record_of(input)).value_or(record_origin{}).lane};
}

} // namespace

void due_delivery::adopt(troupe::detail::any_handler& handler) {
  handler_ = &handler;
  state_.takes_timers = handler.has_expired();
  state_.takes_windows = handler.has_closed();
}

void due_delivery::expire() {
  if (!time_.tables.is_used() || !time_.tables.has_expiring_entries())
    return;
  time_.tables.expire(expiry_now(state_), time_.input_handled);
  drop_delivered_replies(state_);
  state_.stores.accept();
}

bool due_delivery::fire_next(handler_step& step) {
  if (!time_.tables.is_used())
    return false;
  const bool is_timer_step = step.request.what == step_kind::timers;
  if (is_timer_step)
    expire();
  if (step.request.is_input_idle)
    time_.event_time.catch_up(wall_now(state_), expiry_now(state_));
  else if (time_.event_time.is_behind())
    time_.event_time.catch_up(wall_now(state_), std::nullopt);

  if (deletion_ && fire_of_key(deletion_->key, deletion_->until, step))
    return true;
  deletion_.reset();
  // Only what is due by event time has its place among the records. The rest waits for a step of timers.
  auto due = is_timer_step ? time_.tables.take_due(time_.timers_cleared.limit(wall_now(state_)))
                           : time_.tables.take_due_event();
  if (!due)
    return false;
  if (!due->is_join()) // a record leaves its join without a call
    fire(std::move(*due), step);
  return true;
}

bool due_delivery::fire_before(const message& input, arrival kind, event_instant time, handler_step& step) {
  if (!state_.takes_timers)
    return false;
  if (const auto cleared = time_.timers_cleared.until();
      cleared && input.timestamp() < cleared->value() - backlog_age_ms)
    time_.has_imported_record = true;
  if (!time_.tables.is_used())
    return false;
  const due_limits until{.timers = timers_due_before(input, kind, time), .event_timers = events_.counted_time()};
  if (until.timers && fire_of_any_key(*until.timers, kind, step))
    return true;
  return !time_.awaits_scan && input.has_key() && fire_of_key(input.key(), until, step);
}

void due_delivery::note_handled(handler_step& step) {
  if (!time_.order || step.request.is_forwarding)
    return;
  time_.order->pass(lane_at(*step.cursor, state_.settings), step.cursor->position().next + 1);
  if (time_.order->size() == 0)
    time_.order = nullptr;
}

/// The earliest timestamp of the record at the cursor and of all that are not handled. Empty if it is unknown.
std::optional<wall_instant> due_delivery::earliest_to_come(handler_step& step) {
  if (!time_.order)
    return std::nullopt;
  return time_.order->earliest_from(lane_at(*step.cursor, state_.settings), step.cursor->position().next,
                                    wall_instant{step.cursor->current().timestamp()});
}

bool due_delivery::fire_of_any_key(wall_instant until, arrival kind, handler_step& step) {
  const auto first_due = time_.tables.timer_due();
  if (!time_.is_input_in_order || step.request.is_forwarding || !is_reached(first_due, until))
    return false;
  // The result of a call is an answer too. A step of timers delivers it first.
  if (!state_.outcomes.empty() || time_.tables.has_result())
    return false;
  // Such steps also retry a timer that has failed, so that it does not block the records of all keys.
  // Without a dead-letter topic, its retries may never end.
  if (first_due == time_.failed_timer && (time_.timers_cleared.covers(*first_due) || !context_.has_dead_letter_topic()))
    return false;
  const auto earliest = earliest_to_come(step);
  // A live timer is left to its round, which costs no scan. With wait_for_upstream, an earlier actor that stops for a
  // moment delays that round, and the actor has asked for the exact order.
  const auto is_backlog = time_.timers_cleared.covers_nothing() || *first_due < wall_now(state_) - backlog_age_ms;
  if (!earliest && (is_backlog || state_.settings.definition.wait_for_upstream)) {
    time_.wants_scan = true;
    time_.awaits_scan = !time_.is_scan_detached && !expects_reply(kind);
  }
  if (!earliest || *first_due >= *earliest)
    return false;
  fire(time_.tables.take_due(first_due).value(), step);
  return true;
}

/// The record's timestamp says when it was written, so the wall-clock timers up to then were due before it.
std::optional<wall_instant> due_delivery::timers_due_before(const message& input, arrival kind, event_instant time) {
  const wall_instant written{std::min(time.value(), input.timestamp())};
  const auto first_due = time_.tables.timer_due();
  if (!first_due || *first_due >= written)
    return std::nullopt;
  // Without merging, an earlier record of the key may still be on its way from another instance.
  if (time_.event_time.is_shared() && !state_.settings.merges_forwarded)
    return std::nullopt;
  const auto until = std::min(written - 1, wall_now(state_));
  // An ask does not wait for the upstream, so it is no proof that the earlier records have arrived.
  if (state_.settings.definition.wait_for_upstream && expects_reply(kind))
    return time_.timers_cleared.limit(until);
  return until;
}

bool due_delivery::fire_of_key(std::string_view key, const due_limits& until, handler_step& step) {
  auto due = time_.tables.find_due(key, until);
  if (!due)
    return false;
  due->table->erase(due->key);
  fire(std::move(*due), step);
  return true;
}

void due_delivery::fire(due_row due, handler_step& step) {
  ++step.result.timers_fired;
  const auto id = due.id();
  state_.progress.timer.store(id, std::memory_order_relaxed);
  state_.progress.is_ask.store(false, std::memory_order_relaxed);
  time_.tables.waiting().begin(due);
  state_.stored_cause = stored_cause_of(due);
  state_.held_row = std::move(due);
  const auto& row = state_.held_row;
  if (auto dead = step.request.dead_timers.find(id); dead != step.request.dead_timers.end()) {
    step.result.timers_dead_lettered += give_up(state_, row, dead->second) ? 1U : 0U;
    step.result.given_up_timer = id;
    return;
  }
  step.result.needs_newer_node = !row.is_result() && !(row.is_window() ? state_.takes_windows : state_.takes_timers);
  state_.outputs.set_origin(origin_of_timer(id));
  call_handler(row);
}

bool due_delivery::defers_deletion() {
  if (!state_.deletes_entity || !state_.key || !state_.record_time_ms || deletion_)
    return false;
  const event_instant call_time{*state_.record_time_ms};
  due_limits until;
  if (state_.record != nullptr) {
    // A time that has not counted, such as a leap, closes no window that the input has not reached.
    const auto reached = std::min(time_.event_time.latest().value_or(event_epoch), call_time);
    until.windows = events_.counted_time().value_or(reached);
    until.results = wall_bound::unlimited();
  } else if (state_.progress.timer != 0) { // an event timer or a window
    until.windows = call_time - 1;
  } else { // a replayed row
    return false;
  }
  if (!time_.tables.find_due(*state_.key, until))
    return false;
  deletion_ = {std::string{*state_.key}, until};
  state_.roll_back();
  return true;
}

void due_delivery::postpone(const retry_later& why, handler_step& step) {
  state_.roll_back();
  time_.tables.waiting().postpone(state_.held_row, wall_now(state_), [&](std::int64_t retries) {
    const auto& actor = state_.settings.definition;
    const auto backoff_ms =
        doubled_backoff(retries - 1, std::max<std::int64_t>(actor.restart_backoff_ms, 1), actor.restart_backoff_max_ms);
    return steady_now(state_) + std::max(backoff_ms, std::min(why.delay().count(), retry_delay_max_ms));
  });
  step.result.postponed =
      state_.describe_row(state_.held_row) + ": retrying later" + state_.quoting("", std::string{": "} + why.what());
}

void due_delivery::give_up_row(const failed_record& failure, handler_step& step) {
  state_.roll_back();
  const auto& row = state_.held_row;
  row.table->erase(row.key);
  state_.stored_cause = stored_cause_of(row);
  state_.outputs.set_origin(origin_of_timer(row.id()));
  step.result.timers_dead_lettered += give_up(state_, row, failure) ? 1U : 0U;
}

void due_delivery::note_failure() {
  if (state_.held_row.domain == time_domain::wall)
    time_.failed_timer = wall_instant{state_.held_row.due_ms()};
}

bool due_delivery::store_outcomes() {
  const auto outcomes = std::exchange(state_.outcomes, {});
  for (const auto& one : outcomes)
    if (!store_outcome(state_.stores, one) && one.type == troupe::detail::message_name<call_failed>())
      state_.warning = "call " + std::string{split_sized(one.row_key).rest} + " of "
                       + state_.quoting("a deleted entity has failed",
                                        printable("the deleted entity '" + std::string{split_sized(one.row_key).text}
                                                  + "' has failed: " + codec<call_failed>::decode(one.value).error));
  state_.stores.accept();
  state_.has_new_replies |= !outcomes.empty(); // the next ordered call and a planned stop wait for this commit
  return !outcomes.empty();
}

void due_delivery::call_handler(const due_row& due) {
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

void due_delivery::fire_replayed(const message& letter) {
  expire();
  state_.stored_cause = cause_in_headers(letter);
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

void due_delivery::call_with_result(const message& outcome) {
  state_.held_record = outcome;
  state_.record = &state_.held_record;
  state_.key = state_.record->key();
  handler_->handle(*state_.record, context_);
}

void due_delivery::call_closed(state_table& from, const window::parts& parts) {
  if (!state_.takes_windows)
    troupe::detail::reject_use(context_, "the state has windows, but the type has no closed()");
  state_.record_time_ms = std::max(parts.start_ms, parts.end_ms - 1);
  state_.key = parts.key;
  handler_->closed({troupe::detail::byte_store{from}, parts}, context_);
}

void due_delivery::call_expired(timer_key of, std::int64_t due_ms) {
  if (!state_.takes_timers)
    troupe::detail::reject_use(context_, "the state has timers, but the type has no expired()");
  const auto& settings = state_.settings;
  if (settings.is_entity && settings.has_repartition_topic() && is_foreign(settings, of.key))
    return forward_timer(state_, of.key, due_ms);
  state_.key = of.key;
  state_.timer_due_ms = due_ms;
  handler_->expired({troupe::detail::byte_store{state_.stores.table(timer_table)}, of.key, due_ms, of.name}, context_);
}

} // namespace troupe::worker
