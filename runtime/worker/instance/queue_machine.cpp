#include "runtime/worker/instance/queue_machine.hpp"

namespace troupe::worker {

namespace {

/// A batch that takes this much longer than planned gives up its waiting records.
constexpr std::int64_t batch_patience_ms = 1'000;

record_id id_of_acquired(const client::acquired_record& input) {
  return {input.batch.topic(), input.batch.partition().value(), input.record->offset.value()};
}

} // namespace

void queue_machine::acquired(std::vector<client::acquired_record> records, steady_instant now) {
  work_.add(std::move(records));
  is_acquiring_ = has_looked_ahead_ = false;
  overdue_at_ = now + queue_.batch_ms + batch_patience_ms;
}

// --- steps ---

void queue_machine::review() {
  if (current_phase() == phase::draining && !std::exchange(is_draining_, true))
    emit(effect::drain_queue{});
  if (is_handler_idle() && work_.drop_lost()) // a crash in their trial would not count as a delivery
    leave_trial(true);
  const auto is_overdue = !overdue_at_ || seen().now >= *overdue_at_;
  if (!is_overdue)
    wake_at(overdue_at_);
  else if (!is_retrying()) // which must not use up a delivery
    work_.release_surplus();
  if (may_settle() && (is_overdue || !has_started()))
    work_.settle();
  auto acquires = is_handler_idle() && !has_input() && !work_.has_handled() && current_phase() == phase::running
                  && !std::exchange(is_acquiring_, true);
  if (auto records = take_acknowledgements(); acquires || !records.empty())
    emit(effect::acknowledge{std::move(records), acquires ? work_.next_batch_size() : 0});
}

void queue_machine::look_ahead() {
  if (settings().concurrency == 0 || std::exchange(has_looked_ahead_, true))
    return;
  for (const auto& one : work_.waiting())
    if (auto record = id_of_acquired(one); !settings().trials->has_crashed(settings().actor, record))
      emit(effect::prepare{batch_cursor{one}, record.offset + 1});
}

bool queue_machine::before_step() {
  if (is_drained_ && (!has_input() || is_backing_off()) && !work_.has_handled())
    enter(phase::finishing);
  return false;
}

bool queue_machine::run_start() {
  run({step_kind::start});
  return true;
}

bool queue_machine::run_records() {
  if (!has_input())
    return false;
  auto record = id_of_acquired(work_.next_waiting());
  if (!settings().trials->has_crashed(settings().actor, record))
    leave_trial(true);
  else if (!enter_trial(record.to_string() + ": the handler has crashed a process", true))
    return false;
  look_ahead();
  run({.what = step_kind::records, .records_max = 1, .verdict = client::acknowledge_type::accept},
      batch_cursor{work_.begin(seen().now)});
  return true;
}

std::optional<output_source> queue_machine::take_result(handler_step& step) {
  if (step.result.failure)
    return std::nullopt;
  if (step.request.what != step_kind::records)
    return output_source{.delivery = work_list::all_handled};
  leave_trial();
  if (step.result.retry) {
    work_.failed(std::nullopt);
    return output_source{};
  }
  return output_source{.delivery = work_.end(*step.result.verdict, seen().now)};
}

// --- acknowledgements ---

/// The outputs of timers belong to no record, but the end waits for them too.
bool queue_machine::has_uncommitted() const {
  return work_.has_handled() || (current_phase() == phase::finishing && !seen().is_writer_idle);
}

void queue_machine::commit() {
  work_.settle();
  committed();
}

std::vector<client::acknowledgement> queue_machine::take_acknowledgements() {
  std::vector<client::acknowledgement> all;
  for (const auto& one : work_.take_verdicts()) {
    all.push_back({one.input.id, acknowledgement_of(one), one.error});
    count(one.input, all.back().type);
  }
  return all;
}

/// After a failed run, the record is postponed instead of released, if its broker can do that.
client::acknowledge_type queue_machine::acknowledgement_of(const work_list::verdict& one) const {
  using enum client::acknowledge_type;
  if (one.type != release || !one.is_failed_run || one.input.postponed < 0)
    return one.type;
  return queue_.retry_for_ms && one.input.paused_ms >= *queue_.retry_for_ms ? abandon : postpone;
}

void queue_machine::count(const client::acquired_record& input, client::acknowledge_type type) {
  using enum client::acknowledge_type;
  const auto is_last_attempt = queue_.max_attempts && input.attempt() >= *queue_.max_attempts;
  if (type == accept) {
    history().failures.succeeded();
    history().status->update([](instance_status& status) { ++status.handled; });
  } else if (type == reject || type == abandon || is_last_attempt) {
    history().status->update([](instance_status& status) { ++status.dead_letters; });
    if (queue_.logs_failed_records)
      emit(effect::warn{"queue " + settings().actor + ": " + id_of_acquired(input).to_string()
                        + " has failed for good"});
  }
}

// --- failures ---

void queue_machine::output_failed(const output_failure& failure) {
  work_.output_failed(failure.source.delivery, !failure.is_fault_of_record, failure.error.with_record_text());
  if (!failure.is_collateral && has_started())
    reject_output({.error = failure.error, .is_instance_fault = !failure.is_fault_of_record});
}

void queue_machine::on_failure(const handler_failure& failure, failure_cause cause, bool) {
  using enum client::acknowledge_type;
  leave_trial(true);
  forget_rejection();
  has_looked_ahead_ = false;
  auto is_to_blame = cause == failure_cause::handler_lost || (failure.input && !failure.is_instance_fault);
  work_.failed(is_to_blame ? std::optional{failure.is_undecodable ? reject : release} : std::nullopt,
               failure.error.with_record_text());
  if (needs_flush() && last_step() != step_kind::records && !failure.is_instance_fault)
    work_.output_failed(work_list::all_handled, false,
                        failure.error.with_record_text()); // repeating them could fail for ever
  if (needs_flush())
    work_.repeat_handled();
  if (failure.is_instance_fault && current_phase() != phase::running) // it would never drain
    enter(phase::finishing);
}

/// The broker counts a delivery for good only once it is released, and it may be about to end with this process.
void queue_machine::on_crash(const handler_crash&) {
  work_.crashed();
  if (may_settle())
    work_.settle();
}

} // namespace troupe::worker
