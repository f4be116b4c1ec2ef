#include "actors/worker/stored_calls.hpp"

#include "actors/worker/repartition.hpp"
#include "runtime/worker/call_rows.hpp"
#include "runtime/worker/homes.hpp"
#include "runtime/worker/window_table.hpp"

namespace troupe::worker {

namespace {

window::parts window_parts_of(const due_row& due) {
  auto row = parse_window({due.key, due.value});
  return {std::string_view{due.table->name()}.substr(window_table_prefix.size()), row.key, row.start_ms, row.end_ms,
          row.value};
}

outgoing_message result_record(const due_row& due) {
  const auto [key, id] = split_sized(due.key);
  const auto [type, value] = split_sized(std::string_view{due.value}.substr(std::min(time_bytes, due.value.size())));
  outgoing_message record{key, value, {{call_header, id}}};
  if (!type.empty())
    record.headers.push_back({type_header, type});
  return record;
}

std::string first_input_of(const metadata::actor_definition& actor) {
  return actor.inputs.empty() ? "" : actor.inputs.front();
}

} // namespace

void stored_calls::adopt(troupe::detail::any_handler& handler) {
  handler_ = &handler;
  state_.takes_timers = handler.has_expired();
  state_.takes_windows = handler.has_closed();
  state_.shares_watermark = state_.settings.homes > 1 && has_forwarded(state_.stores);
  state_.times.note_activity(state_.monotonic_ms());
}

// --- time ---

void stored_calls::expire() {
  if (!state_.times.is_used() || !state_.times.has_expiring_entries())
    return;
  state_.times.expire(state_.clock().expiry_wall().value());
  state_.stores.accept();
}

std::int64_t stored_calls::observe(const message& input) {
  expire();
  state_.progress.is_ask.store(ask_id(state_, input).has_value(), std::memory_order_relaxed); // time_of() may fail
  const auto time_ms = handler_->time_of(input);
  note_input_time(time_ms);
  if (state_.times.is_used() && !state_.shares_watermark && state_.times.watermark().value_or(INT64_MAX) < time_ms) {
    state_.times.observe(time_ms, state_.wall_ms());
    state_.stores.accept();
  }
  return time_ms;
}

void stored_calls::observe_forwarded(const message& input) {
  state_.progress.is_ask.store(ask_id(state_, input).has_value(), std::memory_order_relaxed);
  if (state_.settings.homes > 1 && !state_.has_come_back)
    note_input_time(handler_->time_of(input));
}

void stored_calls::note_input_time(std::int64_t time_ms) {
  if (state_.settings.has_repartition_topic() && !state_.has_come_back && time_ms > state_.input_time_ms
      && time_ms <= state_.wall_ms() + event_time_ahead_max_ms)
    state_.input_time_ms = time_ms;
}

bool stored_calls::fire_next(handler_step& step) {
  if (!state_.times.is_used())
    return false;
  const bool is_timer_step = step.what == handler_step::kind::timers;
  if (is_timer_step)
    expire();
  if (state_.trails_shared_watermark()) {
    state_.times.set_watermark(state_.progress.shared_watermark_ms);
    state_.times.note_activity(state_.monotonic_ms());
    state_.stores.accept();
  }
  if (step.is_input_idle) {
    state_.times.advance_idle(state_.monotonic_ms());
    state_.stores.accept();
  }
  auto due = state_.times.take_due(is_timer_step ? std::optional{std::min(state_.wall_ms(), state_.timers_cleared_ms)}
                                                 : std::nullopt);
  if (!due)
    return false;
  if (due->is_join())
    return true;
  ++step.timers_fired;
  const auto id = due->id();
  state_.progress.timer.store(id, std::memory_order_relaxed);
  if (auto dead = step.dead_timers.find(id); dead != step.dead_timers.end()) {
    send_dead_letter(*due, dead->second);
    ++step.timers_dead_lettered;
  } else {
    state_.held_row = std::move(*due);
    call_handler(state_.held_row);
  }
  return true;
}

bool stored_calls::store_outcomes() {
  const auto outcomes = std::exchange(state_.outcomes, {});
  for (const auto& one : outcomes)
    if (!store_outcome(state_.stores, one) && one.type == troupe::detail::message_name<call_failed>())
      context_.warn("call " + std::string{split_sized(one.row_key).rest} + " of the deleted entity '"
                    + std::string{split_sized(one.row_key).text}
                    + "' has failed: " + codec<call_failed>::decode(one.value).error);
  state_.stores.accept();
  return !outcomes.empty();
}

void stored_calls::deliver_result(const due_row& due) {
  auto record = result_record(due);
  record.timestamp = state_.wall_ms();
  const auto batch = client::make_batch(first_input_of(state_.settings.definition),
                                        partition_id{state_.settings.instance}, offset{0}, {to_record(record)});
  state_.held_record = batch_cursor{batch.value()}.current();
  state_.record = &state_.held_record;
  state_.key = state_.record->key();
  handler_->handle(*state_.record, context_);
}

void stored_calls::call_handler(const due_row& due) {
  if (due.is_result())
    return deliver_result(due);
  if (!due.is_window()) {
    if (due.domain == time_domain::event)
      state_.record_time_ms = due.due_ms();
    return call_expired(due.timer(), due.due_ms());
  }
  if (!state_.takes_windows)
    troupe::detail::reject_use(context_, "the state has windows, but the type has no closed()");
  const auto parts = window_parts_of(due);
  state_.record_time_ms = std::max(parts.start_ms, parts.end_ms - 1);
  state_.key = parts.key;
  handler_->closed({troupe::detail::byte_store{*due.table}, parts}, context_);
}

void stored_calls::call_expired(timer_key of, std::int64_t due_ms) {
  if (!state_.takes_timers)
    troupe::detail::reject_use(context_, "the state has timers, but the type has no expired()");
  const auto& settings = state_.settings;
  if (settings.is_entity && settings.has_repartition_topic() && is_foreign(settings, of.key))
    return forward_timer(state_, of.key, due_ms);
  state_.key = of.key;
  handler_->expired({troupe::detail::byte_store{state_.stores.table(timer_table)}, of.key, due_ms, of.name}, context_);
}

void stored_calls::send_dead_letter(const due_row& due, const failed_record& failure) {
  const auto& definition = state_.settings.definition;
  outgoing_message letter{.key = due.timer().key};
  std::vector<std::pair<std::string_view, std::string>> origin{{"troupe.origin.timer", std::to_string(due.due_ms())}};
  if (const auto name = due.timer().name; !name.empty())
    origin.emplace_back("troupe.origin.timer.name", name);
  if (due.is_window()) {
    const auto parts = window_parts_of(due);
    letter = {.key = parts.key, .value = parts.value};
    origin = {{"troupe.origin.window", std::string{parts.name}},
              {"troupe.origin.window.start", std::to_string(parts.start_ms)},
              {"troupe.origin.window.end", std::to_string(parts.end_ms)}};
  }
  if (due.is_result()) { // a replay sends it to the input
    letter = result_record(due);
    origin = {{"troupe.origin.topic", first_input_of(definition)}};
  }
  origin.insert(origin.end(), {{"troupe.group", definition.name},
                               {"troupe.attempts", std::to_string(failure.attempts)},
                               {"troupe.error", failure.error}});
  for (const auto& [key, value] : origin)
    letter.headers.push_back({key, value});
  state_.outputs.add(definition.dead_letter_topic, to_record(letter));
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

} // namespace troupe::worker
