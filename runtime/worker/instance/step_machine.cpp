#include "runtime/worker/instance/step_machine.hpp"

#include "runtime/worker/time/invariants.hpp"

#include <algorithm>

namespace troupe::worker {

namespace {

constexpr std::int64_t trial_poll_ms = 100;
/// Steps run on for this long while a caller waits, or a stream of reads and asks would leave them no time.
constexpr std::int64_t read_patience_ms = 10;
/// Under load, the commits of an instance that has run out of input take at most a tenth of its time.
constexpr std::int64_t rest_per_commit_max = 9;
/// A handler that has needed an operator counts as healthy once it has run for this long. It may not meet the cause in
/// start(), and the status must not change with each attempt.
constexpr std::int64_t remedy_probation_ms = 2'000;

} // namespace

// --- decisions ---

std::vector<step_effect> step_machine::advance(const step_surroundings& seen) {
  seen_ = seen;
  for (must_decide_again_ = true; effects_.empty() && std::exchange(must_decide_again_, false);)
    decide();
  if (phase_ != phase::ended)
    wake_at(commit_at_);
  return std::exchange(effects_, {});
}

void step_machine::decide() {
  if (phase_ == phase::created || phase_ == phase::ended)
    return;
  if (is_reached(commit_at_, seen_.now)) {
    commit_at_.reset();
    request_commit();
    interrupt();
  }
  if (is_committing_)
    return;
  if (checkpoint_since_ && !has_uncommitted())
    note_commit_time();
  if (crash_) {
    on_crash(*crash_);
    abandon();
    return emit(effect::record_crash{});
  }
  if (rejection_ && !is_busy_ && seen_.is_writer_idle)
    return fail_handler(*std::exchange(rejection_, {}), failure_cause::output, true);
  review();
  watch_remedy();
  if (is_busy_ || rejection_)
    return;
  if (std::exchange(must_tell_commit_, false))
    return run({step_kind::committed});
  if (before_step())
    return;
  // Callers share a commit, so the records that have already arrived go first.
  const auto has_callers = has_readers_ || has_replies_;
  const auto goes_on = has_callers && phase_ == phase::running && !is_commit_due_ && has_uncommitted() && has_records();
  if (goes_on)
    commit_by(seen_.now + caller_patience_ms());
  if ((is_commit_due_ || needs_commit() || (has_callers && !goes_on) || phase_ == phase::finishing) && checkpoint())
    return;
  if (!goes_on && std::exchange(has_readers_, false))
    return emit(effect::serve_reads{});
  if (phase_ == phase::finishing)
    return has_started_ ? run({step_kind::stop}) : stop();
  if (!is_on_trial())
    leave_trial();
  if (seen_.has_handler)
    run_next();
}

void step_machine::run_next() {
  if (has_started_ ? settings_.is_retiring || run_assignment() : run_start())
    return;
  if (seen_.is_writer_backed_up || (!timers_had_turn_ && run_timers()))
    return;
  if (is_backing_off())
    wake_at(retry_at_);
  if (is_backing_off() || seen_.holds_records ? run_other_records() : run_records() || on_idle())
    return;
  if (run_timers())
    return;
  if (seen_.has_idle_timer && is_caught_up())
    run({.what = step_kind::timers, .is_input_idle = true});
  else if (settings_.commits_when_idle && work_ > 0 && has_uncommitted() && has_read_all())
    commit_when_idle();
}

bool step_machine::run_timers() {
  if (seen_.has_due_timer)
    run({step_kind::timers});
  return seen_.has_due_timer;
}

void step_machine::wake_at(std::optional<steady_instant> at) { deadline_ = earlier_of(deadline_, at); }

// --- steps ---

void step_machine::run(step_request request, std::optional<batch_cursor> cursor) {
  CHECK_INSTANCE(!is_busy_ && !is_committing_, "at most one step or commit is in flight");
  last_step_ = request.what;
  if (request.what != step_kind::flush && request.what != step_kind::committed)
    timers_had_turn_ = request.what == step_kind::timers;
  request.dead_timers = history_.failures.dead_timers();
  request.dead_timers.merge(history_.crashes.dead_timers());
  is_busy_ = true;
  schedule_commit();
  emit(effect::run_step{{.request = std::move(request), .cursor = std::move(cursor)}});
}

void step_machine::interrupt() {
  if (is_busy_)
    emit(effect::interrupt_step{});
}

void step_machine::returned(handler_step step, steady_instant now) {
  using enum step_kind;
  CHECK_INSTANCE(is_busy_, "only a running step returns");
  seen_.now = now;
  is_busy_ = false;
  if (phase_ == phase::ended)
    return;
  if (step.request.what == stop)
    return step_machine::stop();
  auto source = take_result(step);
  if (!source)
    return fail_handler(*step.result.failure, failure_cause::call, true);
  if (step.request.what == start) {
    has_started_ = true;
    has_flush_ = step.result.has_flush;
    follows_commits_ = step.result.has_committed || settings_.is_retiring;
    history_.status->set_state(instance_state::running);
  }
  work_ += static_cast<std::int64_t>(
      step.result.handled + (step.result.has_outputs || step.result.has_store_changes ? step.result.timers_fired : 0));
  has_replies_ |= step.result.has_replies;
  const auto may_have_work = step.request.what == step_kind::committed ? has_uncommitted() : step.request.what != flush;
  needs_flush_ = has_flush_ && may_have_work;
  if (step.result.has_outputs)
    emit(effect::write_outputs{std::move(*source)});
  if (step.result.handled > 0 && step.request.is_forwarding == is_retrying_forward_)
    retries_ = 0;
  if (step.result.retry)
    back_off(step);
  else if (step.result.failure)
    fail_handler(*step.result.failure, failure_cause::call, false);
  else if (step.result.wants_stop)
    on_stop_request();
}

void step_machine::back_off(const handler_step& step) {
  is_retrying_forward_ = step.request.is_forwarding;
  retry_at_ =
      seen_.now
      + std::max(history_.failures.backoff_ms(++retries_), std::min(step.result.retry->delay_ms, retry_delay_max_ms));
  const handler_failure why{"retrying later: " + step.result.retry->why, step.cursor->input(),
                            step.cursor->position().next.value()};
  history_.status->update([&](instance_status& status) { set_last_error(status, why.describe()); });
  show_need_of_operator(step.result.retry->needs_operator);
}

void step_machine::show_need_of_operator(bool is_needed) {
  remedied_at_.reset();
  if (std::exchange(history_.awaits_remedy, is_needed) != is_needed)
    history_.status->update([is_needed](instance_status& status) { status.needs_operator = is_needed; });
}

void step_machine::watch_remedy() {
  if (!history_.awaits_remedy || !has_started_ || is_retrying())
    return;
  remedied_at_ = remedied_at_.value_or(seen_.now + remedy_probation_ms);
  if (is_reached(remedied_at_, seen_.now))
    show_need_of_operator(false);
  wake_at(remedied_at_);
}

// --- commits ---

void step_machine::schedule_commit() {
  if (!is_commit_due_ && !commit_at_ && settings_.commit_interval_ms > 0)
    commit_at_ = seen_.now + settings_.commit_interval_ms;
}

void step_machine::commit_when_idle() {
  const auto is_resting = seen_.now < rests_until_;
  commit_by(is_resting ? *rests_until_ : seen_.now);
  must_decide_again_ = !is_resting;
}

/// The more records a commit has had, the longer the instance waits for company for the next one.
void step_machine::note_commit_time() {
  last_commit_ms_ = seen_.now - *std::exchange(checkpoint_since_, {});
  const auto rests = std::clamp<std::int64_t>(std::exchange(work_, 0) - 1, 0, rest_per_commit_max);
  rests_until_ = seen_.now + rests * std::max<std::int64_t>(last_commit_ms_, 1);
}

void step_machine::pace_input() {
  if (has_readers_ || has_replies_)
    return serve_caller(seen_.now);
  if (!settings_.commits_when_idle || work_ == 0 || !is_caught_up())
    return;
  if (const auto rest_ms = pacer_.begin_commit(seen_.now, work_); rest_ms > 0)
    emit(effect::rest_input{rest_ms});
}

void step_machine::serve_caller(steady_instant now) {
  if (pacer_.serve_caller(now))
    emit(effect::rest_input{0});
}

bool step_machine::checkpoint() {
  if (!has_uncommitted()) {
    is_commit_due_ = has_replies_ = false;
    return false;
  }
  if (needs_flush_) {
    run({step_kind::flush});
    return true;
  }
  if (!checkpoint_since_) {
    checkpoint_since_ = seen_.now;
    pace_input();
  }
  if (seen_.has_held_outputs) {
    request_commit(); // the store changes are written with the outputs, so no step may run before their commit
    emit(effect::release_outputs{});
  } else if (seen_.is_writer_idle) {
    is_committing_ = true;
    commit();
  }
  return true;
}

/// The slower the commits are, the more of a backlog each one takes.
std::int64_t step_machine::caller_patience_ms() const { return std::max(read_patience_ms, last_commit_ms_); }

void step_machine::request_read(steady_instant now) {
  has_readers_ = true;
  serve_caller(now);
  if (is_busy_)
    commit_by(now + caller_patience_ms());
}

void step_machine::commit_by(steady_instant at) { commit_at_ = std::min(commit_at_.value_or(at), at); }

void step_machine::committed() {
  CHECK_INSTANCE(is_committing_, "only a commit that was requested ends");
  is_committing_ = is_commit_due_ = has_replies_ = false;
  must_decide_again_ = true;
  must_tell_commit_ = has_started_ && follows_commits_;
  if (phase_ == phase::finishing) // a committed() that always changes a store would keep the instance from stopping
    follows_commits_ = false;
  on_committed();
}

// --- failures ---

void step_machine::lost(const handler_failure& failure, steady_instant now) {
  seen_.now = now;
  if (phase_ != phase::ended)
    fail_handler(failure, failure_cause::handler_lost, is_busy_ || (has_flush_ && has_uncommitted()));
}

void step_machine::reject_output(handler_failure failure) {
  if (!rejection_)
    rejection_ = std::move(failure);
}

void step_machine::fail_handler(const handler_failure& failure, failure_cause cause, bool lost_work) {
  auto why = failure.describe();
  auto delay_ms = history_.failures.failed(failure, seen_.now.value());
  std::erase_if(history_.stuck_calls, [](const auto& call) { return call.expired(); });
  if (history_.stuck_calls.size() >= stuck_calls_max) {
    delay_ms.reset();
    why = why + "; " + std::to_string(stuck_calls_max) + " calls still hold their threads: restart the process";
  }
  history_.note_failure(why, delay_ms);
  show_need_of_operator(failure.needs_operator);
  auto can_continue = !lost_work || can_repeat();
  emit(effect::drop_handler{why.summary(), delay_ms && can_continue, lost_work});
  if (!delay_ms)
    enter(phase::finishing);
  on_failure(failure, cause, lost_work);
  has_started_ = is_busy_ = needs_flush_ = must_tell_commit_ = false;
  if (can_continue)
    return;
  abandon();
  emit(effect::end{});
}

bool step_machine::enter_trial(const std::string& why, bool is_certain) {
  if (is_in_trial_)
    return true;
  if (!ticket_)
    ticket_ = settings_.trials->queue(is_certain, seen_.now.value());
  auto entered = settings_.trials->enter(*ticket_, seen_.now.value());
  is_in_trial_ = entered.has_value();
  if (auto text = why + "; " + (entered ? "trying again" : entered.error().detail); text != trial_status_) {
    trial_status_ = text;
    emit(effect::warn{"actor " + settings_.actor + ": instance " + std::to_string(settings_.instance) + ": " + text});
    history_.status->update([&](instance_status& status) {
      set_last_error(status, text);
      status.needs_operator = !entered && entered.error() != errc::busy;
    });
  }
  if (!is_in_trial_)
    wake_at(seen_.now + trial_poll_ms);
  return is_in_trial_;
}

void step_machine::leave_trial(bool even_waiting) {
  if (!ticket_ || (!std::exchange(is_in_trial_, false) && !even_waiting))
    return;
  ticket_ = nullptr;
  trial_status_.clear();
  history_.status->update([](instance_status& status) { status.needs_operator = false; });
}

// --- the end ---

void step_machine::enter(phase next) {
  must_decide_again_ |= next > phase_;
  phase_ = std::max(phase_, next);
}

void step_machine::finish(bool drain) {
  if (phase_ == phase::created)
    return stop();
  enter(drain ? phase::draining : phase::finishing);
  interrupt();
}

void step_machine::abandon() {
  phase_ = phase::ended;
  interrupt();
  on_abandoned();
}

void step_machine::stop() {
  abandon();
  on_stopped();
  emit(effect::end{});
}

} // namespace troupe::worker
