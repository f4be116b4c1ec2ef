#include "runtime/worker/instance/stream_machine.hpp"

#include "runtime/worker/instance/stream_status.hpp"

#include <algorithm>

namespace troupe::worker {

stream_machine::stream_machine(step_settings common, stream_settings stream)
    : step_machine(std::move(common)), stream_(std::move(stream)), crashes_(history().crashes),
      input_(make_stream_input(stream_.lanes, settings().actor)) {
  crashes_.cancel_try();
}

// --- input ---

void stream_machine::assign(client::partition_set partitions, bool is_confirmed) {
  partitions_ = std::move(partitions);
  must_confirm_ = is_confirmed;
  if (current_phase() == phase::ended)
    return on_abandoned();
  input_->queue().retain(partitions_);
  interrupt();
}

void stream_machine::add_batch(client::record_batch records, std::uint64_t id) {
  at_end_.erase({records.topic(), records.partition()});
  if (current_phase() == phase::running)
    input_->add(std::move(records), id, seen().now);
  else
    input_->queue().add(batch_cursor{std::move(records)}, id, true);
  take_input_news();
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
  if ((notice.what == truncated || notice.what == reset) && notice.next < notice.from)
    input_->truncate(input, notice.next);
  if (notice.what != end_of_partition || current_phase() != phase::running)
    return {};
  at_end_.insert(input);
  input_->add_end(input, notice.next);
  return {};
}

void stream_machine::note_gap(const client::partition_notice& notice) {
  const auto must_stop = notice.next > notice.from && stream_.gapless_topics.contains(notice.topic);
  const auto text =
      describe_input_gap(notice) + (must_stop ? "" : "; continuing at " + std::to_string(notice.next.value()));
  emit(effect::warn{settings().actor + ": " + text});
  history().status->update([&](instance_status& status) {
    ++status.input_gaps;
    set_last_error(status, text);
  });
  if (!must_stop || gap_)
    return;
  gap_ = notice;
  if (current_phase() == phase::running)
    finish(true); // the records that have arrived may be gone from the topic too
}

/// A placeholder stands for whatever the beginning is. If the very first record is stuck, it would hide a later gap.
bool stream_machine::commit_first_position(const batch_cursor& cursor) {
  const auto& input = cursor.input();
  if (has_position_.contains(input) || !stream_.gapless_topics.contains(input.topic)
      || !history().status->get().blocked_at)
    return false;
  has_position_.insert(input);
  if (!input_->has_lanes()) // which note their positions between steps
    input_->queue().note_position(cursor);
  if (!has_uncommitted_)
    skip_flush();
  return commit_now();
}

void stream_machine::take_input_news() {
  auto news = std::exchange(input_->news(), {});
  for (auto& effect : news.effects)
    emit(std::move(effect));
  wake_at(news.wake_at);
  for (const auto& input : news.ends_reached)
    crashes_.reached_end(input);
  if (news.has_progress) {
    has_uncommitted_ = true;
    schedule_commit();
  }
}

void stream_machine::release_batches() {
  for (const auto id : input_->queue().release_handled())
    emit(effect::release_batch{id});
}

bool stream_machine::is_caught_up() { return input_->is_empty() && has_read_all(); }

const batch_cursor* stream_machine::find_records() {
  const auto* next = input_->next({is_backing_off(), seen().holds_records, is_trying_alone_}, seen().now);
  take_input_news();
  if (!stream_.keeps_batches || !has_uncommitted_) // else a failure goes back to them
    release_batches();
  return next;
}

bool stream_machine::run_other_records() { return input_->has_lanes() && run_records(); }

// --- steps ---

failed_records stream_machine::dead_letters(const client::named_partition& input) const {
  auto all = crashes_.dead_letters(input);
  all.merge(history().failures.dead_letters(input));
  return all;
}

/// Not for a batch whose records need care: those are prepared one by one, at their turn.
bool stream_machine::announce(const batch_cursor& cursor) {
  const auto verdict = crashes_.judge(cursor.input(), cursor.position().next.value());
  if (verdict.records_max || is_reached(verdict.end_offset, cursor.end_offset() - 1))
    return false;
  emit(effect::prepare{cursor, cursor.end_offset(), dead_letters(cursor.input())});
  return true;
}

void stream_machine::review() {
  input_->regulate(seen().now);
  take_input_news();
  const auto window = prepare_window_factor * settings().concurrency;
  if (window > 0 && has_started() && told_partitions_ == partitions_ && current_phase() != phase::finishing)
    input_->prepare({window, is_handler_idle(), seen().now}, [this](const auto& cursor) { return announce(cursor); });
}

bool stream_machine::before_step() {
  if (started_) {
    const auto due = input_->between_steps(seen().now, settings().commit_interval_ms, seen().holds_records);
    take_input_news();
    publish_at_ = earlier_of(publish_at_, due);
  }
  if (is_reached(publish_at_, seen().now)) {
    has_uncommitted_ = true;
    request_commit();
  } else {
    wake_at(publish_at_);
  }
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
      refuse(verdict.why, timer_id(settings().instance, crashes_.crashed_timer()));
      return true;
    }
    if (verdict.what != verdict_kind::run && !enter_trial(verdict.why, verdict.what == verdict_kind::certain_trial))
      return true;
    crashes_.begin_probation(partitions_);
    if (commit_crash_marks())
      return true;
  }
  if (settings().commits_before_start && !std::exchange(has_committed_for_start_, true))
    return commit_now();
  has_committed_for_start_ = false;
  run({step_kind::start});
  return true;
}

bool stream_machine::run_assignment() {
  if (told_partitions_ != partitions_) {
    run({step_kind::assignment, partitions_});
    return true;
  }
  if (must_confirm_)
    emit(effect::confirm_assignment{std::exchange(starts_, {})});
  return std::exchange(must_confirm_, false);
}

/// Records that are given up, or have crashed a process, are left out: time_of() may be the cause.
bool stream_machine::run_times() {
  auto slices = input_->take_untimed({is_backing_off(), seen().holds_records, is_trying_alone_}, seen().now);
  if (slices.empty())
    return false;
  const batch_cursor first{slices.front()};
  step_request request{.what = step_kind::times, .dead_letters = dead_letters(slices.front().input)};
  if (const auto suspect = crashes_.mark(slices.front().input, offset{0}).suspect)
    request.dead_letters.try_emplace(*suspect);
  request.slices = std::make_shared<const std::vector<input_slice>>(std::move(slices));
  run(std::move(request), first);
  return true;
}

bool stream_machine::is_ordinary(const client::named_partition& input, std::int64_t first) const {
  const auto verdict = crashes_.judge(input, first);
  return !verdict.records_max && !verdict.end_offset && dead_letters(input).empty()
         && !history().failures.next_without_room(input, first);
}

bool stream_machine::run_records() {
  using verdict_kind = crash_verdict::kind;
  if (run_times())
    return true;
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
  if (!is_trying_alone_ && commit_first_position(*cursor))
    return true;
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
    if (is_alone) {
      is_trying_alone_ = true;
      crashes_.try_alone(input, first);
      prefer_records();
      return commit_crash_marks();
    }
  }
  if (const auto next_full = history().failures.next_without_room(input, first + 1))
    verdict.end_offset = earlier_of(verdict.end_offset, std::optional{next_full->first});
  step_request request{.what = step_kind::records,
                       .dead_letters = std::move(dead),
                       .records_max = is_trying_alone_ ? 1 : verdict.records_max,
                       .end_offset = verdict.end_offset,
                       .is_forwarding = input_->is_forwarding()};
  std::set<std::uint32_t> ordinary; // partitions
  auto may_follow = [&](const input_slice& next) {
    return !ordinary.insert(next.lane.partition).second || is_ordinary(next.input, 0);
  };
  if (input_->has_lanes() && (request.is_forwarding || settings().concurrency == 0) && is_ordinary(input, first))
    request.slices = input_->slices_for_step(seen().now, may_follow);
  run(std::move(request), *cursor);
  return true;
}

/// A failure replaces the handler and its timers, so retrying sooner would keep an expiry timer from ever running.
bool stream_machine::may_have_room(std::size_t full_at_bytes) const {
  return seen().store_bytes < full_at_bytes || !seen().next_timer || seen().next_timer > first_timers_;
}

bool stream_machine::on_idle() {
  if (stream_.keeps_batches ? checkpoint() : commit_crash_marks())
    return true;
  if (current_phase() == phase::draining && gap_)
    fail_at_gap();
  else if (current_phase() == phase::draining)
    finish(false);
  return current_phase() == phase::finishing;
}

std::optional<output_source> stream_machine::take_result(handler_step& step) {
  using enum step_kind;
  if (step.request.what == start && !started_)
    started_ = seen().now;
  if (step.request.what == records) {
    crashes_.survived(step.result.handled);
    is_trying_alone_ = false;
  }
  // Else the next failure could repeat a dead letter.
  if (step.request.records_max || step.result.dead_lettered > step.result.undecodable || step.result.given_up_timer != 0
      || step.result.needs_commit)
    request_commit();
  if (step.result.given_up_timer != 0) {
    history().failures.dead_timers_written();
    crashes_.gave_up(step.result.given_up_timer);
  }
  if (step.result.failure && has_flush()
      && (has_uncommitted_ || step.result.handled > 0 || step.result.timers_fired > 0 || step.request.what == timers))
    return std::nullopt; // its buffered work is gone
  if (step.request.what == start) {
    told_partitions_.clear();
    first_timers_ = step.result.last_timer;
  } else if (step.request.what == assignment) {
    told_partitions_ = std::move(step.request.partitions);
    starts_ = std::move(step.result.starts);
  } else if (step.cursor) {
    input_->take_result(step);
    take_input_news();
  }
  if (step.result.retry)
    show_blocked(record_id{step.cursor->input().topic, step.cursor->input().partition.value(),
                           step.cursor->position().next.value()});
  if (settings().is_retiring && !step.result.failure && current_phase() == phase::running
      && step.request.what != flush) { // retire() is called again after the commit
    has_uncommitted_ = true;
    request_commit();
  }
  has_uncommitted_ |= step.result.has_outputs || step.result.has_store_changes || !step.result.manual_commits.empty();
  for (auto& [input, position] : step.result.manual_commits)
    manual_commits_[input] = std::move(position);
  show_result(step);
  return output_source{step.cursor ? std::optional{step.cursor->input()} : std::nullopt, 0, step.request.slices};
}

void stream_machine::show_result(const handler_step& step) {
  if (!step.result.warning.empty())
    emit(effect::warn{"actor " + settings().actor + ": instance " + std::to_string(settings().instance) + ": "
                      + step.result.warning.summary()});
  history().status->update([&](instance_status& status) { show_step(status, settings().instance, step); });
}

/// Any other failure is left to the owner. So a consumer that has nowhere to put the input ends with the error.
void stream_machine::output_failed(const output_failure& failure) {
  auto has_origin = failure.origin > no_offset;
  if (!failure.is_fault_of_record || (stream_.keeps_batches && !(has_origin && settings().has_dead_letter_topic)))
    return;
  handler_failure cause{.error = failure.error,
                        .input = has_origin ? failure.source.input : std::nullopt,
                        .record_offset = failure.origin.value(),
                        .timer = timer_of_origin(failure.origin)};
  if (has_origin && failure.source.slices) {
    cause.input = failure.source.slices->at(static_cast<std::size_t>(cause.record_offset % step_slices_max)).input;
    cause.record_offset /= step_slices_max;
  }
  reject_output(std::move(cause));
}

// --- commits ---

void stream_machine::commit() {
  input_->begin_commit();
  publish_at_.reset();
  emit(effect::commit{stream_.commits_manually ? std::exchange(manual_commits_, {}) : positions()});
}

bool stream_machine::commit_now() {
  has_uncommitted_ = true;
  request_commit();
  return checkpoint();
}

void stream_machine::on_committed() {
  const auto& positions = input_->queue().positions();
  has_uncommitted_ = false;
  history().failures.committed(positions);
  for (const auto& [input, position] : positions)
    has_position_.insert(input);
  if (!stream_.commits_manually)
    crashes_.committed(positions);
  history().status->update([&](instance_status& status) { show_commit(status, positions); });
  input_->queue().committed();
  release_batches();
}

bool stream_machine::commit_crash_marks() {
  auto is_urgent = crashes_.take_change();
  if (started_ && !stream_.keeps_batches) {
    crashes_.running_for(seen().now - *started_);
    if (crashes_.take_change()) {
      is_urgent |= !needs_flush(); // clearing a mark is no reason to call flush() early
      has_uncommitted_ = true;
      schedule_commit();
    }
    if (auto next_ms = crashes_.next_review_ms())
      wake_at(*started_ + *next_ms);
  }
  return is_urgent && commit_now();
}

// --- crashes, failures and the end ---

void stream_machine::on_crash(const handler_crash& crash) {
  if (!crash.input)
    crashes_.crashed_in(crash.timer);
  crashes_.crashed(crash.input, crash.record_offset, crash.signal);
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

void stream_machine::fail_at_gap() {
  history().failure_code = errc::offset_out_of_range;
  history().note_failure(describe_input_gap(*gap_) + "; to continue without them, run `troupe actor skip "
                             + settings().actor + "`, or set on_gap = \"continue\"",
                         std::nullopt);
  show_blocked(record_id{gap_->topic, gap_->partition.value(), gap_->from.value()});
  finish(false);
}

void stream_machine::on_failure(const handler_failure& failure, failure_cause, bool lost_work) {
  if (std::exchange(is_trying_alone_, false))
    crashes_.cancel_try();
  if (failure.input)
    show_blocked(record_id{failure.input->topic, failure.input->partition.value(), failure.record_offset});
  else if (failure.timer != 0)
    show_blocked(timer_id(settings().instance, failure.timer));
  if (!lost_work)
    return;
  if (current_phase() == phase::finishing && stream_.keeps_batches) // there will be no retry
    history().status->set_state(instance_state::failed);
  input_->queue().rewind();
  manual_commits_.clear();
  has_uncommitted_ = false;
}

void stream_machine::on_abandoned() {
  input_->queue().leave_all();
  release_batches();
  if (std::exchange(must_confirm_, false))
    emit(effect::confirm_assignment{});
}

void stream_machine::on_stopped() {
  if (history().status->get().state != instance_state::failed)
    history().status->set_state(instance_state::stopped);
}

} // namespace troupe::worker
