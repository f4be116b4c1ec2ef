#include "actors/worker/handler/record_steps.hpp"

#include "actors/worker/handler/dead_letters.hpp"
#include "actors/worker/handler/repartition.hpp"

namespace troupe::worker {

namespace {

/// A step ends once it has produced this much, so that back-pressure applies.
constexpr std::size_t step_output_bytes = 512 * limits::kib;
constexpr int step_timers_max = 1'000;

bool has_next_slice(const handler_step& step) {
  return step.request.slices && step.slice + 1 < step.request.slices->size();
}

} // namespace

void record_steps::adopt(bool holds_records) {
  holds_records_ = holds_records;
  due_.adopt(*handler_);
  events_.adopt(*handler_, traits_);
}

void record_steps::begin_step() {
  state_.time().outputs.follow(state_.settings);
  state_.causes.follow(state_.settings);
}

void record_steps::count_call() {
  auto& calls = state_.progress.calls;
  calls.store(calls.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed); // one writer, so no lock prefix
}

bool record_steps::end_call(void (record_steps::*end)()) {
  if (is_awaited())
    on_response_ = end;
  else
    (this->*end)();
  return on_response_ == nullptr;
}

void record_steps::accept_call() {
  if (state_.progress.timer != 0) {
    if (due_.defers_deletion())
      return count_call();
    events_.end_row();
  }
  step_.result.dropped_late_records += state_.time().call.dropped_late_records;
  state_.accept();
  count_call();
}

bool record_steps::should_yield() const {
  return state_.wants_stop || state_.wants_commit || state_.stores.needs_commit()
         || state_.outputs.size_bytes() >= step_output_bytes || step_.result.given_up_timer != 0
         || state_.progress.should_yield.load(std::memory_order_relaxed);
}

void record_steps::fire_timers() {
  // A failure of a type with flush() discards all that is uncommitted, which must not run a task again.
  if (due_.store_outcomes() && handler_->has_flush()) {
    step_.result.needs_commit = true;
    return;
  }
  auto now_ms = state_.monotonic_ms();
  for (int fired = 0; fired == 0 || (fired < step_timers_max && !should_yield()); ++fired) {
    auto action = state_.timers.pop(now_ms);
    if (action)
      call([&] { (*action)(context_); });
    const auto has_called = due_.fire_next(step_) || take_turn();
    if (has_called ? !end_call(&record_steps::accept_call) : !action)
      return;
  }
}

void record_steps::tell_commit() {
  call([this] {
    state_.follows_commit = true;
    handler_->committed(context_);
  });
}

void record_steps::handle_records() {
  step_.cursor->use_schemas(state_.settings.schemas);
  while ((step_.result.handled == 0 || !should_yield()) && find_record()) {
    const auto& input = step_.cursor->current();
    if (step_.result.handled == step_.request.records_max || is_reached(step_.request.end_offset, input.offset()))
      return;
    state_.progress.record_offset.store(input.offset(), std::memory_order_relaxed);
    arrival_ = arrival_of(state_, input);
    if (auto dead = step_.request.dead_letters.find(input.offset()); dead != step_.request.dead_letters.end())
      return send_dead_letter(input, dead->second);
    if (arrival_ == arrival::failed_ask)
      fail_request(state_, input, "an ask at this offset has failed before");
    if (arrival_ == arrival::failed_ask || arrival_ == arrival::surplus_replay)
      record_handled();
    else if (!route(input))
      return;
  }
}

/// Handles the record, or a timer that comes before it. False if the step must end or wait.
bool record_steps::take(const message& input) {
  if ((arrival_ == arrival::replayed_record || arrival_ == arrival::replayed_row)
      && is_for_deleted_entity(state_, input)) {
    context_.warn("dropping a replayed dead letter of a deleted entity");
    return end_call(&record_steps::record_handled);
  }
  if (arrival_ == arrival::replayed_row) {
    note_origin();
    state_.is_replay = true;
    due_.fire_replayed(input);
    return end_call(&record_steps::record_handled);
  }
  due_.expire();
  const auto time = events_.advance_to(input, arrival_);
  if (due_.fire_next(step_) || due_.fire_before(input, arrival_, time, step_))
    return end_call(&record_steps::accept_call) && !should_yield();
  if (state_.time().awaits_scan && !step_.request.is_forwarding) {
    state_.roll_back();
    return false;
  }
  if (holds_records_)
    state_.held_record = input;
  note_origin();
  const auto kind = begin_record(holds_records_ ? state_.held_record : input, time);
  if (kind == request_kind::conflicting) {
    send_dead_letter(step_.cursor->current(), {1, conflict_error(input)});
    return false;
  }
  if (kind == request_kind::fresh && !await_prepared())
    return false;
  if (kind == request_kind::fresh)
    handle(input);
  return end_call(&record_steps::record_handled);
}

/// The handler gets only a fresh one. After a conflicting one, no record is current.
request_kind record_steps::begin_record(const message& input, event_instant time) {
  state_.record = &input;
  state_.stored_record = &step_.cursor->current();
  state_.is_replay = arrival_ == arrival::replayed_record;
  state_.record_time_ms = time.value();
  state_.key = input.has_key() ? std::optional{input.key()} : std::nullopt;
  const auto kind = admit_request(state_, context_);
  if (kind == request_kind::conflicting)
    state_.record = nullptr;
  return kind;
}

bool record_steps::route(const message& input) {
  const auto& settings = state_.settings;
  events_.note_read(input);
  const auto may_need_key = arrival_ != arrival::replayed_row && !stays_without_key(traits_, input);
  const auto [needs_key, is_astray, due_ms] =
      route_of(state_, context_, input, {may_need_key, step_.request.is_forwarding});
  if (!needs_key && !is_astray && !due_ms)
    return state_.has_come_back || state_.is_from_replay_topic ? take(as_input(settings, input)) : take(input);
  note_origin();
  if (due_ms) {
    due_.expire();
    state_.stored_cause = cause_in_headers(input);
    due_.call_expired({input.key()}, *due_ms);
  } else {
    state_.progress.is_ask.store(arrival_ == arrival::ask && ask_id(state_, input), std::memory_order_relaxed);
    const auto original = state_.is_from_replay_topic ? as_input(settings, input) : input;
    new_key_ = needs_key ? handler_->key_of(original) : std::string{input.key()};
    const auto is_excluded = needs_key && new_key_ == troupe::detail::excluded_key;
    if (needs_key && !is_excluded && traits_.ignores_order && !is_foreign(settings, new_key_))
      return take(batch_cursor::with_key(original, new_key_));
    events_.count_forwarded(original, arrival_);
    if (is_excluded)
      return end_call(&record_steps::record_handled);
    repartition(
        state_, input,
        {new_key_, needs_key ? handler_->forwarded_value(original) : std::nullopt, !step_.request.is_forwarding});
  }
  record_handled();
  ++step_.result.repartitioned;
  return true;
}

void record_steps::handle(const message& input) {
  if (traits_.concurrency == 0)
    return handler_->handle(input, context_);
  auto prepared = take_prepared(input);
  handler_->handle_prepared(input, prepared.get(), context_);
}

void record_steps::record_handled() {
  if (due_.defers_deletion())
    return count_call();
  send_late_letter(state_, step_.cursor->current());
  finish_request(state_);
  events_.end_record(arrival_);
  step_.result.has_passed_ask |=
      (arrival_ == arrival::ask || arrival_ == arrival::failed_ask) && !step_.result.failed_ask;
  due_.note_handled(step_);
  step_.cursor->advance();
  accept_call();
  ++step_.result.handled;
}

// --- the cursor ---

/// Moves the cursor to the next slice if it is at its end. False if the step has no further record. What a step says
/// about its asks is of one partition, so it does not leave that.
bool record_steps::find_record() {
  if (!step_.cursor->is_at_end())
    return true;
  if (!has_next_slice(step_)
      || (step_.result.has_passed_ask && (*step_.request.slices)[step_.slice + 1].input != step_.cursor->input()))
    return false;
  step_.cursor.emplace((*step_.request.slices)[++step_.slice]).use_schemas(state_.settings.schemas);
  state_.progress.slice.store(step_.slice, std::memory_order_relaxed);
  return true;
}

/// The outputs from now on are caused by the record at the cursor.
void record_steps::note_origin() {
  const auto at = state_.progress.record_offset.load(std::memory_order_relaxed);
  state_.outputs.set_origin(
      offset{step_.request.slices ? at * step_slices_max + static_cast<std::int64_t>(step_.slice) : at});
}

std::optional<event_instant> record_steps::readable_time(const message& input) {
  if (step_.request.dead_letters.contains(input.offset()) || arrival_of(state_, input) == arrival::replayed_row
      || forwarded_timer(state_.settings, input))
    return std::nullopt;
  try {
    return event_instant{handler_->time_of(as_input(state_.settings, input))};
  } catch (const retry_later&) {
    throw;
  } catch (...) {
    return std::nullopt;
  }
}

void record_steps::read_times() {
  step_.cursor->use_schemas(state_.settings.schemas);
  for (; (step_.result.times.empty() || !state_.progress.should_yield) && find_record(); step_.cursor->advance()) {
    const auto& input = step_.cursor->current();
    state_.progress.record_offset.store(input.offset(), std::memory_order_relaxed);
    step_.result.times.push_back(readable_time(input));
    state_.stores.accept();
    count_call();
  }
}

/// Of the record after the cursor. Empty if the step has none, or if it has no time.
std::optional<event_instant> record_steps::next_time() {
  auto next = *step_.cursor;
  next.advance();
  if (next.is_at_end() && has_next_slice(step_))
    next = batch_cursor{(*step_.request.slices)[step_.slice + 1]};
  next.use_schemas(state_.settings.schemas);
  // A step with a limit may be looking for the record that crashes the process, so it calls time_of() for no other.
  const auto is_safe =
      !next.is_at_end() && !step_.request.records_max && !is_reached(step_.request.end_offset, next.current().offset());
  if (!is_safe || arrival_of(state_, next.current()) != arrival::record)
    return std::nullopt;
  const auto time = readable_time(next.current());
  return time >= event_epoch ? time : std::nullopt;
}

} // namespace troupe::worker
