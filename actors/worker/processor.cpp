#include "actors/worker/processor.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

client::producer_options processor_producer_options() {
  return output_writer::suitable({.max_request_size_bytes = call_output_max_bytes}); // the topic's own limit applies
}

client::consumer_options processor_consumer_options(client::consumer_options options) {
  options.max_poll_interval_ms = std::chrono::milliseconds{std::chrono::weeks{1}}.count(); // the maximum
  return options;
}

processor::processor(caf::event_based_actor* self, supervision::supervisor& children, output_writer& writer,
                     processor_owner& owner, processor_settings settings)
    : self_(self), writer_(writer), owner_(owner), settings_(std::move(settings)), history_(*settings_.handler.history),
      handler_(self, children, settings_.handler,
               {[this] { advance(); },
                [this](const handler_failure& failure) {
                  on_handler_failure(failure, handler_.is_busy() || (has_flush_ && has_uncommitted_));
                }}),
      timer_(self, [this] { advance(); }) {
  if (!settings_.merged_inputs.empty())
    merger_.emplace(settings_.merged_inputs);
  crashes().cancel_try();
}

void processor::start(client::producer_actor outputs) {
  outputs_ = std::move(outputs);
  phase_ = phase::running;
  handler_.start();
}

// --- input ---

void processor::assign(client::partition_set partitions, std::function<void(const start_offsets&)> done) {
  partitions_ = std::move(partitions);
  on_assigned_ = std::move(done);
  if (phase_ == phase::ended)
    return abandon();
  for (auto& one : inputs_)
    one.is_revoked |= !partitions_.contains(one.cursor.input());
  for (auto* offsets : {&positions_, &checkpointed_})
    std::erase_if(*offsets, [this](const auto& one) { return !partitions_.contains(one.first); });
  handler_.interrupt();
  advance();
}

void processor::on_batch(client::handed_batch& batch) {
  if (merger_ && phase_ == phase::running) { // acknowledged at once, or one input could use up the credit of all
    merger_->add(std::move(batch.records));
    merged_from_ = batch.from;
    regulate_inputs();
    self_->send(batch.from, client::batch_done{batch.id});
    return advance();
  }
  const batch_cursor first{std::move(batch.records)};
  inputs_.push_back({first, first, batch.id, batch.from, phase_ != phase::running});
  if (phase_ == phase::ended)
    abandon();
  advance();
}

result<void> processor::on_notice(const client::partition_notice& notice, bool is_unread) {
  using enum client::partition_notice::kind;
  const batch_cursor there{{notice.topic, notice.partition}, notice.next};
  if (notice.what == stopped)
    return fail(notice.why.code, "cannot read " + there.input().to_string() + " at offset "
                                     + std::to_string(notice.from.value()) + ": " + notice.why.message());
  if (notice.what == truncated
      || (notice.what == reset && (notice.from > offset{0} || (!is_unread && notice.next > offset{0}))))
    note_gap(notice);
  if (notice.what != end_of_partition || phase_ != phase::running)
    return {};
  if (merger_) {
    merger_->add_end(there.input(), notice.next);
    advance();
    return {};
  }
  auto unhandled_end = inputs_.rend() - static_cast<std::ptrdiff_t>(next_input_);
  auto last =
      std::find_if(inputs_.rbegin(), unhandled_end, [&](auto& one) { return one.cursor.input() == there.input(); });
  if (last != unhandled_end && !last->from)
    *last = {.cursor = there, .at_checkpoint = there, .is_end = true};
  else
    inputs_.push_back({.cursor = there, .at_checkpoint = there, .is_end = true});
  advance();
  return {};
}

void processor::note_gap(const client::partition_notice& notice) {
  auto from = std::to_string(notice.from.value());
  auto text = client::named_partition{notice.topic, notice.partition}.to_string() + " no longer has offset " + from
              + ": "
              + (notice.next > notice.from
                     ? "offsets " + from + " to " + std::to_string(notice.next.value() - 1) + " were deleted unread"
                     : "the partition was truncated or created again")
              + "; continuing at " + std::to_string(notice.next.value());
  spdlog::warn("{}: {}", settings_.handler.calls.definition.name, text);
  history_.status->update([&](instance_status& status) {
    ++status.input_gaps;
    status.last_error = text;
  });
}

bool processor::take_merged() {
  if (!merger_)
    return false;
  auto slice = merger_->take(timer_.now_ms());
  timer_.set(merger_->due_at_ms());
  for (const auto& input : merger_->take_overdue())
    spdlog::warn("{}: {} has delivered nothing for {} ms: continuing with the other inputs, out of timestamp order",
                 settings_.handler.calls.definition.name, input.to_string(), merge_patience_ms);
  regulate_inputs();
  if (!slice)
    return false;
  auto is_end = slice->records.empty();
  auto first = is_end ? batch_cursor{slice->input, slice->next} : batch_cursor{*slice};
  inputs_.push_back({.cursor = first, .at_checkpoint = first, .is_end = is_end});
  return true;
}

void processor::regulate_inputs() {
  for (auto& [input, is_paused] : merger_->take_flow_changes())
    if (is_paused)
      self_->send(merged_from_, client::pause_partition{input.topic, input.partition});
    else
      self_->send(merged_from_, client::resume_partition{input.topic, input.partition});
}

void processor::note_position(const batch_cursor& cursor) {
  auto now = cursor.position();
  if (auto& before = positions_[cursor.input()]; before.next != now.next) {
    before = std::move(now);
    has_uncommitted_ = true;
    schedule_checkpoint();
  }
}

void processor::release_handled() {
  for (; next_input_ > 0; --next_input_, inputs_.pop_front())
    if (auto& handled = inputs_.front(); handled.from)
      self_->send(handled.from, client::batch_done{handled.id});
}

// --- steps ---

void processor::advance() {
  if (phase_ == phase::created || phase_ == phase::ended || handler_.is_busy() || is_committing_)
    return;
  if (rejection_) {
    if (writer_.is_idle())
      on_handler_failure(*std::exchange(rejection_, {}), true);
    return;
  }
  if (phase_ == phase::finishing)
    crashes().end_probation();
  if (commit_crash_marks())
    return;
  if ((is_checkpoint_due_ || on_assigned_ || phase_ == phase::finishing) && take_checkpoint())
    return;
  if (phase_ == phase::finishing)
    return told_partitions_ ? run({handler_step::kind::stop}) : end();
  if (!is_trying_alone_ && !crashes().is_on_trial())
    handler_.leave_trial();
  if (!handler_.is_running())
    return;
  if (!told_partitions_)
    return run_start();
  if (*told_partitions_ != partitions_)
    return run({handler_step::kind::assignment, partitions_});
  if (on_assigned_)
    std::exchange(on_assigned_, {})(std::exchange(starts_, {}));
  if (writer_.is_backed_up() || (!timers_ran_last_ && !is_trying_alone_ && run_timers()) || run_records())
    return;
  if (settings_.keeps_batches ? take_checkpoint() : commit_crash_marks())
    return;
  if (phase_ == phase::draining)
    finish();
  else
    run_timers();
}

void processor::run(handler_step step) {
  timers_ran_last_ = step.what == handler_step::kind::timers;
  schedule_checkpoint(); // which also interrupts a long step
  handler_.run(std::move(step));
}

bool processor::run_timers() {
  auto is_due = handler_.has_due_timer();
  if (is_due)
    run({handler_step::kind::timers});
  return is_due;
}

/// A consumer commits in the background, so it has no probation.
void processor::run_start() {
  using verdict_kind = crash_verdict::kind;
  if (!settings_.keeps_batches) {
    auto verdict = crashes().judge_start();
    if (verdict.what == verdict_kind::refuse)
      return refuse(verdict.why, std::nullopt);
    if (verdict.what != verdict_kind::run
        && !handler_.enter_trial(verdict.why, verdict.what == verdict_kind::certain_trial))
      return;
    crashes().begin_probation(partitions_);
    if (commit_crash_marks())
      return;
  }
  run({handler_step::kind::start});
}

bool processor::find_records() {
  for (; next_input_ < inputs_.size() || take_merged(); ++next_input_) {
    auto& one = inputs_[next_input_];
    if (one.is_revoked)
      continue;
    if (!one.cursor.is_at_end())
      break;
    note_position(one.cursor);
    if (one.is_end)
      crashes().reached_end(one.cursor.input());
  }
  if (!settings_.keeps_batches || !has_uncommitted_)
    release_handled();
  return next_input_ < inputs_.size();
}

bool processor::run_records() {
  using verdict_kind = crash_verdict::kind;
  if (!find_records())
    return false;
  const auto& cursor = inputs_[next_input_].cursor;
  const auto& input = cursor.input();
  auto first = cursor.position().next.value();
  auto verdict = crashes().judge(input, first);
  if (verdict.what == verdict_kind::refuse) {
    refuse(verdict.why, record_id{input.topic, input.partition.value(), first});
    return true;
  }
  auto dead_letters = crashes().dead_letters(input);
  dead_letters.merge(history_.failures.dead_letters(input));
  auto full = history_.failures.next_without_room(input, first);
  auto was_full = full && full->first == first && !dead_letters.contains(first);
  auto is_alone = verdict.is_alone && !settings_.keeps_batches;
  if (!is_trying_alone_) {
    if ((was_full || is_alone) && take_checkpoint()) // so that another failure loses nothing
      return true;
    if (was_full && !may_have_room(full->second))
      return false;
    if (verdict.what == verdict_kind::run && !crashes().is_on_trial())
      handler_.leave_trial(true);
    if (verdict.what != verdict_kind::run && !enter_trial(verdict, {input.topic, input.partition.value(), first}))
      return false;
    if (is_trying_alone_ = is_alone; is_alone) {
      crashes().try_alone(input, first);
      return commit_crash_marks();
    }
  }
  if (full = history_.failures.next_without_room(input, first + 1); full)
    verdict.end_offset = std::min(verdict.end_offset, full->first);
  run({handler_step::kind::records,
       {},
       cursor,
       std::move(dead_letters),
       is_trying_alone_ ? 1 : verdict.records_max,
       verdict.end_offset});
  return true;
}

/// A failure replaces the handler and its timers, so retrying sooner would keep an expiry timer from ever running.
bool processor::may_have_room(std::size_t full_at_bytes) {
  auto& state = handler_.state();
  auto due_ms = state.timers.next_due_ms();
  return state.stores.size_bytes() < full_at_bytes || !due_ms || due_ms > first_timers_ms_;
}

void processor::on_step(handler_step& step) {
  using enum handler_step::kind;
  if (!handler_.step_returned() || phase_ == phase::ended)
    return;
  if (step.what == stop)
    return end();
  if (step.what == start && !started_ms_)
    started_ms_ = timer_.now_ms();
  if (step.what == records) {
    crashes().survived(step.handled);
    is_trying_alone_ = false;
    is_checkpoint_due_ |= step.records_max != UINT64_MAX;
  }
  if (step.failure && has_flush_
      && (has_uncommitted_ || step.handled > 0 || step.what == timers)) // its buffered work is gone
    return on_handler_failure(*step.failure, true);
  auto& state = handler_.state();
  if (step.what == start) {
    has_flush_ = step.has_flush;
    told_partitions_.emplace();
    first_timers_ms_ = state.timers.last_due_ms();
    history_.status->set_state(instance_state::running);
  } else if (step.what == assignment) {
    told_partitions_ = std::move(step.partitions);
    starts_ = std::move(step.starts);
  } else if (step.what == records && !inputs_[next_input_].is_revoked && step.handled > 0) {
    inputs_[next_input_].cursor = *step.cursor;
    note_position(*step.cursor);
  }
  has_uncommitted_ |= state.outputs.size_bytes() > 0 || state.stores.has_changes() || !state.manual_commits.empty();
  needs_flush_ = has_flush_ && step.what != flush;
  is_checkpoint_due_ |= step.dead_lettered > 0; // else the next failure could repeat it
  write_outputs(step);
  history_.status->update([&](instance_status& status) {
    status.handled += step.handled - step.dead_lettered;
    status.dead_letters += step.dead_lettered;
    status.store_bytes = state.stores.size_bytes();
  });
  if (step.failure)
    on_handler_failure(*step.failure, false);
  else if (state.wants_stop)
    finish();
  else
    advance();
}

// --- outputs ---

void processor::write_outputs(const handler_step& step) {
  auto input = step.cursor ? std::optional{step.cursor->input()} : std::nullopt;
  // A consumer that has nowhere to put the input ends with the error instead of retrying.
  auto retries = [this](offset origin) {
    return !settings_.keeps_batches
           || (origin != no_offset && !settings_.handler.calls.definition.dead_letter_topic.empty());
  };
  for (auto& [topic, sent] : handler_.state().outputs.take()) {
    auto observe = [this, input, retries, origins = std::move(sent.origins)](const client::delivery& delivery,
                                                                             const result<void>& outcome) {
      if (auto origin = origins.at(delivery.first_id); !rejection_ && is_fault_of_record(delivery) && retries(origin))
        rejection_ = {outcome.error().detail, origin == no_offset ? std::nullopt : input, origin.value()};
    };
    writer_.write(outputs_, topic, std::move(sent.records), std::move(observe));
  }
}

result<void> processor::on_report(const client::delivery_report& report) {
  auto written = writer_.on_report(report);
  return rejection_ ? result<void>{} : written; // everything since the last checkpoint is repeated anyway
}

// --- checkpoints ---

void processor::schedule_checkpoint() {
  if (is_checkpoint_due_ || std::exchange(is_checkpoint_scheduled_, true))
    return;
  const std::chrono::milliseconds interval{settings_.handler.calls.definition.commit_interval_ms};
  supervision::run_after(self_, interval, [this] {
    is_checkpoint_scheduled_ = false;
    is_checkpoint_due_ = true;
    handler_.interrupt();
    advance();
  });
}

bool processor::take_checkpoint() {
  if (!has_uncommitted_) {
    is_checkpoint_due_ = false;
    return false;
  }
  if (needs_flush_) {
    run({handler_step::kind::flush});
  } else if (writer_.is_idle()) {
    is_committing_ = true;
    auto manual = std::exchange(handler_.state().manual_commits, {});
    owner_.commit(settings_.handler.calls.commits_manually ? manual : positions_);
  }
  return true;
}

bool processor::commit_crash_marks() {
  auto is_urgent = crashes().take_change();
  if (started_ms_ && !settings_.keeps_batches) {
    crashes().running_for(timer_.now_ms() - *started_ms_);
    if (crashes().take_change()) {
      is_urgent |= !needs_flush_; // clearing a mark is no reason to call flush() early
      has_uncommitted_ = true;
      schedule_checkpoint();
    }
    if (auto next_ms = crashes().next_review_ms())
      timer_.set(*started_ms_ + *next_ms);
  }
  if (!is_urgent)
    return false;
  has_uncommitted_ = is_checkpoint_due_ = true;
  return take_checkpoint();
}

void processor::committed() {
  is_committing_ = has_uncommitted_ = is_checkpoint_due_ = false;
  checkpointed_ = positions_;
  history_.failures.committed(positions_);
  if (!settings_.handler.calls.commits_manually)
    crashes().committed(positions_);
  history_.status->update([this](instance_status& status) {
    if (const auto& at = status.blocked_at)
      if (auto now = positions_.find({at->topic, partition_id{at->partition}});
          now != positions_.end() && now->second.next.value() > at->offset)
        status.blocked_at.reset();
  });
  release_handled();
  if (!inputs_.empty())
    inputs_.front().at_checkpoint = inputs_.front().cursor;
  advance();
}

// --- crashes ---

bool processor::on_crash(const handler_crashed& crash) {
  settings_.handler.trials->note_crash(crash.report);
  if (phase_ == phase::ended || !handler_.is_current(crash))
    return false;
  crashes().crashed(crash.input, crash.record_offset, crash.report->signal);
  abandon();
  return true;
}

bool processor::enter_trial(const crash_verdict& verdict, const record_id& record) {
  history_.status->update([&](instance_status& status) { status.blocked_at = record; });
  return handler_.enter_trial(record.to_string() + ": " + verdict.why,
                              verdict.what == crash_verdict::kind::certain_trial);
}

void processor::refuse(const std::string& why, std::optional<record_id> record) {
  auto text = why;
  if (record)
    text = record->to_string() + ": " + why + "; fix the handler, set dead_letter_topic, or run `troupe actor skip "
           + settings_.handler.calls.definition.name + "`";
  history_.note_failure(text, std::nullopt);
  history_.status->update([&](instance_status& status) { status.blocked_at = record; });
  if (settings_.is_job)
    crashes().forgive();
  finish();
}

// --- failures and the end ---

void processor::on_handler_failure(const handler_failure& failure, bool lost_work) {
  if (phase_ == phase::ended)
    return;
  auto can_continue = !lost_work || settings_.keeps_batches;
  told_partitions_.reset();
  if (std::exchange(is_trying_alone_, false))
    crashes().cancel_try();
  needs_flush_ = false;
  if (!handler_.fail(failure, can_continue))
    phase_ = phase::finishing;
  if (lost_work) {
    if (phase_ == phase::finishing && can_continue) // there will be no retry
      history_.status->set_state(instance_state::failed);
    handler_.discard_state();
    positions_ = checkpointed_;
    has_uncommitted_ = false;
    next_input_ = 0;
    for (auto& one : inputs_)
      one.cursor = one.at_checkpoint;
  }
  if (can_continue)
    return advance();
  abandon();
  owner_.on_processor_ended();
}

void processor::finish(bool drain) {
  if (phase_ == phase::created)
    return end();
  phase_ = std::max(phase_, drain ? phase::draining : phase::finishing);
  handler_.interrupt();
  advance();
}

void processor::abandon() {
  phase_ = phase::ended;
  handler_.interrupt();
  next_input_ = inputs_.size();
  release_handled();
  if (on_assigned_)
    std::exchange(on_assigned_, {})({});
}

void processor::end() {
  abandon();
  if (history_.status->get().state != instance_state::failed)
    history_.status->set_state(instance_state::stopped);
  owner_.on_processor_ended();
}

} // namespace troupe::worker
