#include "actors/worker/stored_calls.hpp"

#include "runtime/worker/replies.hpp"
#include "runtime/worker/window_table.hpp"

namespace troupe::worker {

namespace {

window::parts window_parts_of(const due_row& due) {
  auto row = parse_window({due.key, due.value});
  return {std::string_view{due.table->name()}.substr(window_table_prefix.size()), row.key, row.start_ms, row.end_ms,
          row.value};
}

} // namespace

void stored_calls::adopt(troupe::detail::any_handler& handler) {
  handler_ = &handler;
  state_.takes_timers = handler.has_expired();
  state_.takes_windows = handler.has_closed();
  state_.times.note_activity(state_.monotonic_ms());
}

// --- time ---

void stored_calls::expire() {
  if (!state_.times.is_used() || !state_.times.has_expiring_entries())
    return;
  state_.times.expire(state_.wall_ms());
  state_.stores.accept();
}

std::int64_t stored_calls::observe(const message& input) {
  expire();
  state_.progress.is_ask.store(ask_id(input).has_value(), std::memory_order_relaxed); // time_of() may fail
  const auto time_ms = handler_->time_of(input);
  if (state_.times.is_used() && state_.times.watermark().value_or(INT64_MAX) < time_ms) {
    state_.times.observe(time_ms, state_.wall_ms());
    state_.stores.accept();
  }
  return time_ms;
}

bool stored_calls::fire_next(handler_step& step) {
  if (!state_.times.is_used())
    return false;
  const bool is_timer_step = step.what == handler_step::kind::timers;
  if (is_timer_step)
    expire();
  if (step.is_input_idle) {
    state_.times.advance_idle(state_.monotonic_ms());
    state_.stores.accept();
  }
  auto due = state_.times.take_due(is_timer_step ? std::optional{state_.wall_ms()} : std::nullopt);
  if (!due)
    return false;
  ++step.timers_fired;
  const auto id = due->id();
  state_.progress.timer.store(id, std::memory_order_relaxed);
  if (auto dead = step.dead_timers.find(id); dead != step.dead_timers.end()) {
    send_dead_letter(*due, dead->second);
    ++step.timers_dead_lettered;
  } else {
    call_handler(*due);
  }
  return true;
}

void stored_calls::call_handler(const due_row& due) {
  const troupe::detail::byte_store from{*due.table};
  if (due.is_window())
    state_.record_time_ms = std::max(window_parts_of(due).start_ms, window_parts_of(due).end_ms - 1);
  else if (due.domain == time_domain::event)
    state_.record_time_ms = due.due_ms();
  if (due.is_window() && state_.takes_windows)
    handler_->closed({from, window_parts_of(due)}, context_);
  else if (!due.is_window() && state_.takes_timers)
    handler_->expired({from, due.key, due.due_ms()}, context_);
  else
    troupe::detail::reject_use(context_, due.is_window() ? "the state has windows, but the type has no closed()"
                                                         : "the state has timers, but the type has no expired()");
}

void stored_calls::send_dead_letter(const due_row& due, const failed_record& failure) {
  const auto& definition = state_.settings.definition;
  outgoing_message letter{.key = due.key};
  std::vector<std::pair<std::string_view, std::string>> origin{{"troupe.origin.timer", std::to_string(due.due_ms())}};
  if (due.is_window()) {
    const auto parts = window_parts_of(due);
    letter = {.key = parts.key, .value = parts.value};
    origin = {{"troupe.origin.window", std::string{parts.name}},
              {"troupe.origin.window.start", std::to_string(parts.start_ms)},
              {"troupe.origin.window.end", std::to_string(parts.end_ms)}};
  }
  origin.insert(origin.end(), {{"troupe.group", definition.name},
                               {"troupe.attempts", std::to_string(failure.attempts)},
                               {"troupe.error", failure.error}});
  for (const auto& [key, value] : origin)
    letter.headers.push_back({key, value});
  state_.outputs.add(definition.dead_letter_topic, to_record(letter));
}

// --- asks ---

std::optional<std::string_view> stored_calls::ask_id(const message& input) const {
  auto header = state_.settings.has_stores ? input.header(ask_header) : std::nullopt;
  return header ? ask_id_of(*header, state_.settings.definition.name) : std::nullopt;
}

void stored_calls::begin_record(const message& input, std::int64_t time_ms) {
  state_.record = &input;
  state_.record_time_ms = time_ms;
}

void stored_calls::end_record() {
  if (state_.record && state_.progress.is_ask.load(std::memory_order_relaxed))
    answer(*ask_id(*state_.record), state_.reply, false);
}

void stored_calls::fail_record(const message& input, std::string_view error) {
  if (auto id = ask_id(input))
    answer(*id, error, true);
}

void stored_calls::answer(std::string_view id, std::string_view text, bool is_error) {
  require_stored(state_.stores, store_reply(state_.stores, id, {text, is_error}, state_.wall_ms()));
  state_.has_new_replies = true;
}

} // namespace troupe::worker
