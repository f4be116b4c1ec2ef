#include "runtime/worker/stream_machine.hpp"

#include <algorithm>

namespace troupe::worker {

stream_machine::stream_machine(step_settings common, stream_settings stream)
    : step_machine(std::move(common)), stream_(std::move(stream)), crashes_(history().crashes) {
  if (!stream_.merged_inputs.empty())
    merger_.emplace(stream_.merged_inputs);
  crashes_.cancel_try();
}

// --- input ---

void stream_machine::assign(client::partition_set partitions, bool is_confirmed) {
  partitions_ = std::move(partitions);
  must_confirm_ = is_confirmed;
  if (current_phase() == phase::ended)
    return on_abandoned();
  inputs_.retain(partitions_);
  interrupt();
}

void stream_machine::add_batch(client::record_batch records, std::uint64_t id) {
  at_end_.erase({records.topic(), records.partition()});
  if (merger_ && current_phase() == phase::running) { // released at once, or one input could use up the credit of all
    merger_->add(std::move(records));
    regulate_inputs();
    return emit(effect::release_batch{id});
  }
  inputs_.add(batch_cursor{std::move(records)}, id, current_phase() != phase::running);
  if (current_phase() == phase::ended)
    on_abandoned();
}

result<void> stream_machine::add_notice(const client::partition_notice& notice, bool is_unread) {
  using enum client::partition_notice::kind;
  const client::named_partition input{notice.topic, notice.partition};
  if (notice.what == stopped)
    return fail(notice.why.code, "cannot read " + input.to_string() + " at offset "
                                     + std::to_string(notice.from.value()) + ": " + notice.why.message());
  if (notice.what == truncated
      || (notice.what == reset && (notice.from > offset{0} || (!is_unread && notice.next > offset{0}))))
    note_gap(notice);
  if (notice.what != end_of_partition || current_phase() != phase::running)
    return {};
  at_end_.insert(input);
  if (merger_)
    merger_->add_end(input, notice.next);
  else
    inputs_.add_end(input, notice.next);
  return {};
}

void stream_machine::note_gap(const client::partition_notice& notice) {
  auto from = std::to_string(notice.from.value());
  auto text = client::named_partition{notice.topic, notice.partition}.to_string() + " no longer has offset " + from
              + ": "
              + (notice.next > notice.from
                     ? "offsets " + from + " to " + std::to_string(notice.next.value() - 1) + " were deleted unread"
                     : "the partition was truncated or created again")
              + "; continuing at " + std::to_string(notice.next.value());
  emit(effect::warn{settings().actor + ": " + text});
  history().status->update([&](instance_status& status) {
    ++status.input_gaps;
    status.last_error = text;
  });
}

bool stream_machine::take_merged() {
  if (!merger_)
    return false;
  auto slice = merger_->take(seen().now_ms);
  wake_at(merger_->due_at_ms());
  for (const auto& input : merger_->take_overdue())
    emit(effect::warn{settings().actor + ": " + input.to_string() + " has delivered nothing for "
                      + std::to_string(merge_patience_ms)
                      + " ms: continuing with the other inputs, out of timestamp order"});
  regulate_inputs();
  if (slice && slice->records.empty())
    inputs_.add_end(slice->input, slice->next);
  else if (slice)
    inputs_.add(batch_cursor{*slice}, std::nullopt);
  return slice.has_value();
}

void stream_machine::regulate_inputs() {
  for (auto& change : merger_->take_flow_changes())
    emit(std::move(change));
}

const batch_cursor* stream_machine::find_records() {
  for (; inputs_.current() || take_merged(); inputs_.leave_current()) {
    const auto& one = *inputs_.current();
    if (one.is_revoked)
      continue;
    if (!one.cursor.is_at_end())
      break;
    note_position(one.cursor);
    if (one.is_end)
      crashes_.reached_end(one.cursor.input());
  }
  if (!stream_.keeps_batches || !has_uncommitted_)
    release_handled();
  return inputs_.current() ? &inputs_.current()->cursor : nullptr;
}

void stream_machine::note_position(const batch_cursor& cursor) {
  if (!inputs_.note_position(cursor))
    return;
  has_uncommitted_ = true;
  schedule_commit();
}

void stream_machine::release_handled() {
  for (auto id : inputs_.release_handled())
    emit(effect::release_batch{id});
}

// --- steps ---

failed_records stream_machine::dead_letters(const client::named_partition& input) const {
  auto all = crashes_.dead_letters(input);
  all.merge(history().failures.dead_letters(input));
  return all;
}

/// Looks ahead, but not into a batch whose records need care: those are prepared one by one, at their turn.
void stream_machine::review() {
  auto window = prepare_window_factor * settings().concurrency;
  if (window == 0 || !has_started() || told_partitions_ != partitions_ || current_phase() == phase::finishing)
    return;
  for (; inputs_.unprepared() || (!inputs_.has_ahead(window) && take_merged()); inputs_.leave_unprepared()) {
    const auto* one = inputs_.unprepared();
    if (!one || (one == inputs_.current() && !is_handler_idle())) // a running step has moved past its cursor
      return;
    const auto& cursor = one->cursor;
    if (one->is_revoked || cursor.is_at_end())
      continue;
    auto verdict = crashes_.judge(cursor.input(), cursor.position().next.value());
    if (verdict.records_max != UINT64_MAX || verdict.end_offset < cursor.end_offset())
      return;
    emit(effect::prepare{cursor, cursor.end_offset(), dead_letters(cursor.input())});
  }
}

bool stream_machine::before_step() {
  if (current_phase() == phase::finishing)
    crashes_.end_probation();
  return commit_crash_marks();
}

/// A consumer commits in the background, so it has no probation.
bool stream_machine::run_start() {
  using verdict_kind = crash_verdict::kind;
  if (!stream_.keeps_batches) {
    auto verdict = crashes_.judge_start();
    if (verdict.what == verdict_kind::refuse) {
      refuse(verdict.why, timer_id(crashes_.crashed_timer()));
      return true;
    }
    if (verdict.what != verdict_kind::run && !enter_trial(verdict.why, verdict.what == verdict_kind::certain_trial))
      return true;
    crashes_.begin_probation(partitions_);
    if (commit_crash_marks())
      return true;
  }
  run({handler_step::kind::start});
  return true;
}

bool stream_machine::run_assignment() {
  if (told_partitions_ != partitions_) {
    run({handler_step::kind::assignment, partitions_});
    return true;
  }
  if (must_confirm_)
    emit(effect::confirm_assignment{std::exchange(starts_, {})});
  return std::exchange(must_confirm_, false);
}

bool stream_machine::run_records() {
  using verdict_kind = crash_verdict::kind;
  const auto* cursor = find_records();
  if (!cursor)
    return false;
  const auto& input = cursor->input();
  auto first = cursor->position().next.value();
  auto verdict = crashes_.judge(input, first);
  if (verdict.what == verdict_kind::refuse) {
    refuse(verdict.why, record_id{input.topic, input.partition.value(), first});
    return true;
  }
  auto dead = dead_letters(input);
  auto full = history().failures.next_without_room(input, first);
  auto was_full = full && full->first == first && !dead.contains(first);
  auto is_alone = verdict.is_alone && !stream_.keeps_batches;
  if (!is_trying_alone_) {
    if ((was_full || is_alone) && checkpoint()) // so that another failure loses nothing
      return true;
    if (was_full && !may_have_room(full->second))
      return false;
    if (verdict.what == verdict_kind::run && !crashes_.is_on_trial())
      leave_trial(true);
    if (verdict.what != verdict_kind::run
        && !enter_record_trial(verdict, {input.topic, input.partition.value(), first}))
      return false;
    if (is_trying_alone_ = is_alone; is_alone) {
      crashes_.try_alone(input, first);
      prefer_records();
      return commit_crash_marks();
    }
  }
  if (full = history().failures.next_without_room(input, first + 1); full)
    verdict.end_offset = std::min(verdict.end_offset, full->first);
  run({.what = handler_step::kind::records,
       .cursor = *cursor,
       .dead_letters = std::move(dead),
       .records_max = is_trying_alone_ ? 1 : verdict.records_max,
       .end_offset = verdict.end_offset});
  return true;
}

/// A failure replaces the handler and its timers, so retrying sooner would keep an expiry timer from ever running.
bool stream_machine::may_have_room(std::size_t full_at_bytes) const {
  return seen().store_bytes < full_at_bytes || !seen().next_timer_ms || seen().next_timer_ms > first_timers_ms_;
}

bool stream_machine::on_idle() {
  if (stream_.keeps_batches ? checkpoint() : commit_crash_marks())
    return true;
  if (current_phase() == phase::draining)
    finish(false);
  return current_phase() == phase::finishing;
}

std::optional<output_source> stream_machine::take_result(handler_step& step) {
  using enum handler_step::kind;
  if (step.what == start && !started_ms_)
    started_ms_ = seen().now_ms;
  if (step.what == records) {
    crashes_.survived(step.handled);
    is_trying_alone_ = false;
  }
  // Else the next failure could repeat a dead letter.
  if (step.records_max != UINT64_MAX || step.dead_lettered > 0 || step.given_up_timer != 0 || step.needs_commit)
    request_commit();
  if (step.given_up_timer != 0) {
    history().failures.dead_timers_written();
    crashes_.gave_up(step.given_up_timer);
  }
  if (step.failure && has_flush()
      && (has_uncommitted_ || step.handled > 0 || step.timers_fired > 0 || step.what == timers))
    return std::nullopt; // its buffered work is gone
  if (step.what == start) {
    told_partitions_.clear();
    first_timers_ms_ = step.last_timer_ms;
  } else if (step.what == assignment) {
    told_partitions_ = std::move(step.partitions);
    starts_ = std::move(step.starts);
  } else if (step.what == records && !inputs_.current()->is_revoked && step.handled > 0) {
    inputs_.current()->cursor = *step.cursor;
    note_position(*step.cursor);
  }
  if (step.retry)
    show_blocked(record_id{step.cursor->input().topic, step.cursor->input().partition.value(),
                           step.cursor->position().next.value()});
  has_uncommitted_ |= step.has_outputs || step.has_store_changes || !step.manual_commits.empty();
  for (auto& [input, position] : step.manual_commits)
    manual_commits_[input] = std::move(position);
  show_result(step);
  return output_source{step.cursor ? std::optional{step.cursor->input()} : std::nullopt};
}

void stream_machine::show_result(const handler_step& step) {
  if (!step.warning.empty())
    emit(effect::warn{"actor " + settings().actor + ": instance " + std::to_string(settings().instance) + ": "
                      + step.warning});
  history().status->update([&](instance_status& status) {
    if (!step.warning.empty())
      status.last_error = step.warning;
    if (!step.postponed.empty())
      status.last_error = handler_failure{step.postponed}.to_string();
    if (step.what != handler_step::kind::start && step.what != handler_step::kind::assignment
        && (!status.blocked_at || status.blocked_at->topic.empty()))
      status.blocked_at = timer_id(step.waiting_timer);
    status.handled += step.handled - step.dead_lettered - step.repartitioned;
    status.dead_letters += step.dead_lettered + step.timers_dead_lettered;
    status.timers = step.stored_timers;
    status.late_records += step.late_records;
    status.dropped_late_records += step.dropped_late_records;
    status.waiting_keys = step.waiting_keys;
    status.waiting_since_ms = step.waiting_since_ms;
    status.watermark_ms = step.watermark_ms.value_or(-1);
    status.store_bytes = step.store_bytes;
  });
}

/// Any other failure is left to the owner. So a consumer that has nowhere to put the input ends with the error.
void stream_machine::output_failed(const output_failure& failure) {
  auto has_origin = failure.origin > no_offset;
  if (failure.is_fault_of_record && (!stream_.keeps_batches || (has_origin && settings().has_dead_letter_topic)))
    reject_output({.error = failure.error,
                   .input = has_origin ? failure.source.input : std::nullopt,
                   .record_offset = failure.origin.value(),
                   .timer = timer_of_origin(failure.origin)});
}

// --- commits ---

void stream_machine::commit() {
  emit(effect::commit{stream_.commits_manually ? std::exchange(manual_commits_, {}) : inputs_.positions()});
}

void stream_machine::on_committed() {
  const auto& positions = inputs_.positions();
  has_uncommitted_ = false;
  history().failures.committed(positions);
  if (!stream_.commits_manually)
    crashes_.committed(positions);
  history().status->update([&](instance_status& status) {
    if (const auto& at = status.blocked_at)
      if (auto now = positions.find({at->topic, partition_id{at->partition}});
          now != positions.end() && now->second.next.value() > at->offset)
        status.blocked_at.reset();
  });
  inputs_.committed();
  release_handled();
}

bool stream_machine::commit_crash_marks() {
  auto is_urgent = crashes_.take_change();
  if (started_ms_ && !stream_.keeps_batches) {
    crashes_.running_for(seen().now_ms - *started_ms_);
    if (crashes_.take_change()) {
      is_urgent |= !needs_flush(); // clearing a mark is no reason to call flush() early
      has_uncommitted_ = true;
      schedule_commit();
    }
    if (auto next_ms = crashes_.next_review_ms())
      wake_at(*started_ms_ + *next_ms);
  }
  if (!is_urgent)
    return false;
  has_uncommitted_ = true;
  request_commit();
  return checkpoint();
}

// --- crashes, failures and the end ---

void stream_machine::on_crash(const handler_crash& crash) {
  if (!crash.input)
    crashes_.crashed_in(crash.timer);
  crashes_.crashed(crash.input, crash.record_offset, crash.signal);
}

std::optional<record_id> stream_machine::timer_id(std::uint64_t timer) const {
  return timer != 0 ? std::optional{record_id{"", settings().instance, static_cast<std::int64_t>(timer)}}
                    : std::nullopt;
}

void stream_machine::show_blocked(const std::optional<record_id>& record) {
  history().status->update([&](instance_status& status) { status.blocked_at = record; });
}

bool stream_machine::enter_record_trial(const crash_verdict& verdict, const record_id& record) {
  show_blocked(record);
  return enter_trial(record.to_string() + ": " + verdict.why, verdict.what == crash_verdict::kind::certain_trial);
}

void stream_machine::refuse(const std::string& why, const std::optional<record_id>& record) {
  auto text = why;
  if (record)
    text = record->to_string() + ": " + why + "; fix the handler, set dead_letter_topic, or run `troupe actor skip "
           + settings().actor + "`";
  history().note_failure(text, std::nullopt);
  show_blocked(record);
  if (stream_.is_job)
    crashes_.forgive();
  finish(false);
}

void stream_machine::on_failure(const handler_failure& failure, failure_cause, bool lost_work) {
  if (std::exchange(is_trying_alone_, false))
    crashes_.cancel_try();
  if (failure.input)
    show_blocked(record_id{failure.input->topic, failure.input->partition.value(), failure.record_offset});
  else if (failure.timer != 0)
    show_blocked(timer_id(failure.timer));
  if (!lost_work)
    return;
  if (current_phase() == phase::finishing && stream_.keeps_batches) // there will be no retry
    history().status->set_state(instance_state::failed);
  inputs_.rewind();
  manual_commits_.clear();
  has_uncommitted_ = false;
}

void stream_machine::on_abandoned() {
  inputs_.leave_all();
  release_handled();
  if (std::exchange(must_confirm_, false))
    emit(effect::confirm_assignment{});
}

void stream_machine::on_stopped() {
  if (history().status->get().state != instance_state::failed)
    history().status->set_state(instance_state::stopped);
}

} // namespace troupe::worker
