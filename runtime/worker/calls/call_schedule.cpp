#include "runtime/worker/calls/call_schedule.hpp"

#include "runtime/base/backoff.hpp"
#include "runtime/base/text.hpp"
#include "runtime/worker/calls/call_ids.hpp"
#include "runtime/worker/failures/diagnostic.hpp"

namespace troupe::worker {

namespace {

constexpr std::size_t task_error_max_bytes = 500;
/// Attempts start singly while the handler is this far behind with their results.
constexpr std::size_t undelivered_max_bytes = 8 << 20;
constexpr std::int64_t probe_commit_interval_ms = 2'000;

} // namespace

// --- committed rows ---

void call_schedule::restored(const std::string& row_key, std::string_view row, std::string_view retry_row) {
  auto& call = add(row_key, parse_call(row, retry_row)).second;
  call.starts = 1;
  if (call.has_argument) // otherwise it has not had its turn
    call.history.unanswered_at_ms = steady_ms_;
  // A stop leaves no trace of an attempt that hangs, so its key would take all slots again after each restart.
  call.task->slots.presume_failing(row_key);
}

void call_schedule::committed(const std::string& row_key, const std::optional<std::string>& row) {
  const auto call = calls_.find(row_key);
  if (row && call == calls_.end())
    add(row_key, parse_call(*row));
  else if (!row && call != calls_.end())
    remove(*call);
}

void call_schedule::retry_committed(const std::string& row_key, std::string_view retry_row) {
  const auto call = calls_.find(row_key);
  if (call != calls_.end() && call->second.now == stage::reported && apply_retry(call->second.row, retry_row))
    await_attempt(*call);
}

call_schedule::entry& call_schedule::add(const std::string& row_key, open_call row) {
  const auto defined = tasks_.find(row.task);
  auto& call = *calls_.try_emplace(row_key).first;
  auto& one = call.second;
  one.task =
      &states_.try_emplace(row.task, defined == tasks_.end() ? task_options{} : defined->second.options).first->second;
  one.serial = ++serials_;
  one.size_bytes = row_key.size() + row.argument.size() + call_row_overhead_bytes;
  one.row = std::move(row);
  by_age_.emplace(one.row.made_ms, row_key);
  if (is_ordered_call(split_sized(row_key).rest))
    ordered_.insert(row_key, one.size_bytes);
  one.has_argument = !ordered_.is_behind_another(row_key);
  if (!one.has_argument)
    std::string{}.swap(one.row.argument);
  await_attempt(call);
  return call;
}

void call_schedule::await_attempt(entry& call) {
  const auto& row = call.second.row;
  if (row.failed_attempts > 0) {
    failing_.emplace(row.made_ms, call.first);
    ordered_.note_failure(call.first);
  }
  enter(call, stage::waiting, row.next_attempt_ms);
}

void call_schedule::remove(entry& call) {
  const auto row_key = call.first;
  enter(call, stage::gone);
  by_age_.erase({call.second.row.made_ms, row_key});
  failing_.erase({call.second.row.made_ms, row_key});
  uncommitted_result_bytes_ -= call.second.result_bytes;
  if (const auto* next = ordered_.erase(row_key))
    next_in_order_.push_back(*next);
  calls_.erase(row_key);
}

void call_schedule::read_stores(state_store& stores) {
  for (const auto& row_key : std::exchange(next_in_order_, {})) {
    const auto call = calls_.find(row_key);
    const auto* row = stores.table(call_table).find(row_key);
    if (call == calls_.end() || call->second.now != stage::waiting || row == nullptr)
      continue;
    call->second.row.argument = parse_call(*row).argument;
    call->second.has_argument = true;
    await_attempt(*call);
  }
  stored_result_bytes_ = stores.has_table(result_table) ? stores.table(result_table).size_bytes() : 0;
}

void call_schedule::enter(entry& call, stage next, std::int64_t until_ms) {
  using use = task_slots::use;
  auto use_in = [](stage at) {
    return at == stage::queued    ? use::queued
           : at == stage::running ? use::running
           : at < stage::finished ? use::idle
                                  : use::ended;
  };
  auto unsettled_in = [](stage at) { return at >= stage::running && at < stage::gone ? 1 : 0; };
  auto& [key, one] = call;
  due_.erase({one.due_ms, key});
  one.task->slots.change(key, one.row.made_ms, use_in(one.now), use_in(next));
  if (one.row.failed_attempts > 0 && one.task->options.is_adaptive)
    one.task->slots.change_repeat(key, one.row.next_attempt_ms, use_in(one.now), use_in(next));
  if (one.now == stage::queued)
    one.task->probes.erase(one.serial, one.row.failed_attempts);
  if (next == stage::queued && one.task->options.is_adaptive)
    one.task->probes.insert(one.serial, one.row.failed_attempts, key);
  if (one.now == stage::running) {
    one.task->service.abandon(one.history);
    --running_;
    running_bytes_ -= one.size_bytes;
  }
  if (next == stage::running) {
    one.task->service.started(one.history, steady_ms_, one.row.failed_attempts > 0, one.task->probes.size());
    ++running_;
    running_bytes_ += one.size_bytes;
  }
  unsettled_ += unsettled_in(next) - unsettled_in(one.now);
  one.now = next;
  one.due_ms = std::min(until_ms, one.row.deadline_ms);
  if (next < stage::reported)
    due_.emplace(one.due_ms, key);
}

// --- starting attempts ---

void call_schedule::set_time(std::int64_t now_ms) {
  steady_ms_ += std::max<std::int64_t>(now_ms - std::exchange(wall_ms_, now_ms).value_or(now_ms), 0);
}

std::vector<task_start> call_schedule::advance(std::int64_t now_ms, const call_limits& limits) {
  set_time(now_ms);
  while (!due_.empty() && due_.begin()->first <= now_ms)
    on_due(*calls_.find(due_.begin()->second), now_ms);
  next_start_ms_.reset();
  std::vector<task_start> starts;
  for (auto& [name, task] : states_)
    while (const auto next = next_to_start(name, task, limits)) {
      auto& call = *calls_.find(*next);
      auto& [key, one] = call;
      enter(call, stage::running, now_ms + task.options.timeout.count());
      ++one.starts;
      starts.push_back({key, tasks_.at(name), one.row.argument,
                        attempt{std::string{split_sized(key).rest}, std::chrono::milliseconds{one.due_ms - now_ms},
                                one.row.failed_attempts + 1}});
    }
  return starts;
}

/// One attempt may always run. The handler of a result may wait for a call to end, and another instance may keep the
/// node's budget for a whole timeout.
bool call_schedule::is_within(const call_limits& limits) const {
  const auto undelivered_bytes = uncommitted_result_bytes_ + stored_result_bytes_;
  return unsettled_ == 0
         || (running_ < limits.attempts && undelivered_bytes < undelivered_max_bytes
             && undelivered_bytes + running_bytes_ + running_ * mean_result_bytes_ < limits.in_flight_bytes);
}

std::optional<std::string> call_schedule::next_to_start(const std::string& name, task_state& task,
                                                        const call_limits& limits) {
  const auto reserved_ms = std::exchange(task.reserved_start_ms, {});
  const auto usual = task.slots.next(task.service.concurrency());
  auto start_ms = task.service.next_start_ms(!task.probes.has_call_with_at_most(0));
  if (is_draining_ || !usual || !is_within(limits))
    return std::nullopt;
  if (start_ms <= steady_ms_ && task.options.rate > 0) {
    start_ms = reserved_ms ? *reserved_ms : steady_ms_ + reserve_start_(name, task.options.rate);
    if (start_ms > steady_ms_)
      task.reserved_start_ms = start_ms;
  }
  if (start_ms <= steady_ms_)
    return task.service.is_probing() ? task.probes.take_turn() : *usual;
  next_start_ms_ = std::min(next_start_ms_.value_or(INT64_MAX), *wall_ms_ + start_ms - steady_ms_);
  return std::nullopt;
}

void call_schedule::on_due(entry& call, std::int64_t now_ms) {
  auto& one = call.second;
  const auto& row = one.row;
  if (now_ms >= row.deadline_ms) {
    ++expired_;
    enter(call, stage::reported); // an attempt that is still running counts as failed
    return give_up(call, call_failure::deadline, row.error.empty() ? "" : "; the last error was: " + row.error);
  }
  if (one.now == stage::running) {
    one.task->service.failed(one.history, service_failure::no_response, steady_ms_);
    retry(call, "the task did not return within its timeout", now_ms);
  } else if (!one.has_argument || ordered_.is_behind_another(call.first)) {
    enter(call, stage::waiting);
  } else if (!tasks_.contains(row.task)) {
    retry(call, "this program has no such task", now_ms);
  } else {
    enter(call, stage::queued);
  }
}

// --- outcomes ---

/// An attempt that has timed out still counts if it succeeds.
void call_schedule::ended(const task_end& end, std::int64_t now_ms) {
  set_time(now_ms);
  const auto call = calls_.find(end.row_key);
  if (call == calls_.end() || call->second.now == stage::finished)
    return;
  auto& one = call->second;
  if (end.how == task_end::kind::returned) {
    one.task->service.succeeded(one.history, steady_ms_);
    if (end.text.size() + end.row_key.size() > call_value_max_bytes)
      return give_up(*call, call_failure::result_too_large,
                     std::to_string(end.text.size()) + " bytes exceeds the limit of "
                         + std::to_string(call_value_max_bytes));
    mean_result_bytes_ = (7 * mean_result_bytes_ + end.text.size()) / 8;
    return finish(*call, {end.row_key, std::string{tasks_.at(one.row.task).result_type}, end.text});
  }
  if (one.now != stage::running || end.attempt_number != one.row.failed_attempts + 1)
    return;
  const auto is_refused = end.how == task_end::kind::refused;
  using enum service_failure;
  if (is_refused || end.failure == denied || end.failure == not_found || end.failure == conflict)
    --one.starts;
  const auto why = printable(end.text.substr(0, task_error_max_bytes));
  if (const auto left_ms =
          one.task->service.failed(one.history, is_refused ? permanent : end.failure, steady_ms_, end.delay_ms))
    retry(*call, why, now_ms, end.delay_ms, *left_ms);
  else
    give_up(*call, call_failure::refused, why);
}

void call_schedule::retry(entry& call, const std::string& why, std::int64_t now_ms, std::int64_t delay_ms,
                          std::int64_t backoff_max_ms) {
  const auto& row = call.second.row;
  const auto& options = call.second.task->options;
  const auto backoff_ms = doubled_backoff(row.failed_attempts, options.backoff.count(),
                                          std::min(options.backoff_max.count(), backoff_max_ms));
  enter(call, stage::reported);
  auto& task = *call.second.task;
  task.last_error = why;
  outcomes_.push_back({call.first, {}, why, now_ms + std::max(backoff_ms, delay_ms)});
  const auto can_wait = task.service.is_probing() && task.probes.has_call_with_at_most(row.failed_attempts);
  outcomes_due_ms_ = std::min(outcomes_due_ms_, steady_ms_ + (can_wait ? probe_commit_interval_ms : 0));
}

void call_schedule::give_up(entry& call, call_failure reason, const std::string& detail) {
  finish(call, failed_outcome(call.first, call.second.row, reason, detail, call.second.starts > 0));
}

void call_schedule::finish(entry& call, call_outcome outcome) {
  enter(call, stage::finished);
  call.second.result_bytes = outcome.value.size() + call_row_overhead_bytes;
  uncommitted_result_bytes_ += call.second.result_bytes;
  outcomes_.push_back(std::move(outcome));
  outcomes_due_ms_ = steady_ms_;
}

std::vector<call_outcome> call_schedule::take_outcomes() {
  if (steady_ms_ < outcomes_due_ms_ && !is_draining_)
    return {};
  outcomes_due_ms_ = INT64_MAX;
  return std::exchange(outcomes_, {});
}

// --- queries ---

std::optional<std::int64_t> call_schedule::due_at_ms() const {
  auto due_ms = due_.empty() ? INT64_MAX : std::min(due_.begin()->first, next_start_ms_.value_or(INT64_MAX));
  if (!outcomes_.empty() && outcomes_due_ms_ > steady_ms_)
    due_ms = std::min(due_ms, wall_ms_.value_or(0) + outcomes_due_ms_ - steady_ms_);
  return due_ms < INT64_MAX ? std::optional{due_ms} : std::nullopt;
}

std::string call_schedule::missing_task() const {
  for (const auto& [name, task] : states_)
    if (task.slots.has_calls() && !tasks_.contains(name))
      return name;
  return {};
}

void call_schedule::describe(instance_status& status) {
  const auto* failing = failing_.empty() ? nullptr : &calls_.at(failing_.begin()->second).row;
  status.open_calls = calls_.size();
  status.oldest_call_ms = by_age_.empty() ? -1 : by_age_.begin()->first;
  status.failing_calls = failing_.size();
  status.failing_since_ms = failing == nullptr ? -1 : failing->made_ms;
  status.expired_calls += std::exchange(expired_, 0);
  if (failing == nullptr)
    return set_call_error(status, {});
  // The oldest call may not have had its turn for a long time.
  const auto& task = states_.at(failing->task);
  const auto is_down = task.service.is_down();
  const auto subject = printable("task " + failing->task)
                       + (is_down ? ", sending only probes" : ", attempt " + std::to_string(failing->failed_attempts));
  set_call_error(status, {subject, subject + ": " + printable(is_down ? task.last_error : failing->error)});
}

} // namespace troupe::worker
