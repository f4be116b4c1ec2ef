#include "runtime/worker/call_schedule.hpp"

#include "runtime/base/backoff.hpp"
#include "runtime/base/text.hpp"
#include "runtime/worker/call_ids.hpp"

namespace troupe::worker {

namespace {

constexpr std::size_t task_error_max_bytes = 500;

} // namespace

void call_schedule::restored(const std::string& row_key, std::string_view row) {
  committed(row_key, std::string{row});
  auto& call = calls_.at(row_key);
  call.starts = 1;
  // A stop leaves no trace of an attempt that hangs, so its key would take all slots again after each restart.
  slots_[call.row.task].presume_failing(row_key);
}

void call_schedule::committed(const std::string& row_key, const std::optional<std::string>& row) {
  const auto [call, is_new] = calls_.try_emplace(row_key);
  auto& known = call->second;
  if (!row)
    return remove(*call);
  auto next = parse_call(*row);
  if (!is_new && (known.now != stage::reported || next.failed_attempts == known.row.failed_attempts))
    return;
  known.row = std::move(next);
  by_age_.emplace(known.row.made_ms, row_key);
  if (known.row.failed_attempts > 0)
    failing_.emplace(known.row.made_ms, row_key);
  if (is_ordered_call(split_sized(row_key).rest))
    ordered_.insert(row_key);
  enter(*call, stage::waiting, known.row.next_attempt_ms);
}

void call_schedule::remove(entry& call) {
  const auto row_key = call.first;
  enter(call, stage::gone);
  by_age_.erase({call.second.row.made_ms, row_key});
  failing_.erase({call.second.row.made_ms, row_key});
  calls_.erase(row_key);
  if (const auto* first = ordered_.erase(row_key) > 0 ? first_ordered(row_key) : nullptr)
    if (auto& next = *calls_.find(*first); next.second.now == stage::waiting)
      enter(next, stage::waiting, next.second.row.next_attempt_ms);
}

const std::string* call_schedule::first_ordered(const std::string& row_key) const {
  const auto prefix = sized(split_sized(row_key).text);
  const auto first = ordered_.lower_bound(prefix);
  return first != ordered_.end() && first->starts_with(prefix) ? &*first : nullptr;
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
  slots_[one.row.task].change(key, one.row.made_ms, use_in(one.now), use_in(next));
  unsettled_ += unsettled_in(next) - unsettled_in(one.now);
  one.now = next;
  one.due_ms = std::min(until_ms, one.row.deadline_ms);
  if (next < stage::reported)
    due_.emplace(one.due_ms, key);
}

std::vector<task_start> call_schedule::advance(std::int64_t now_ms) {
  while (!due_.empty() && due_.begin()->first <= now_ms)
    on_due(*calls_.find(due_.begin()->second), now_ms);
  std::vector<task_start> starts;
  for (const auto& [name, task] : tasks_)
    while (const auto next = is_draining_ ? std::nullopt : slots_[name].next(task.options.concurrency)) {
      auto& call = *calls_.find(*next);
      auto& [key, one] = call;
      enter(call, stage::running, now_ms + task.options.timeout.count());
      ++one.starts;
      starts.push_back({key, task, one.row.argument,
                        attempt{std::string{split_sized(key).rest}, std::chrono::milliseconds{one.due_ms - now_ms},
                                one.row.failed_attempts + 1}});
    }
  return starts;
}

void call_schedule::on_due(entry& call, std::int64_t now_ms) {
  const auto& row = call.second.row;
  if (now_ms >= row.deadline_ms) {
    ++expired_;
    enter(call, stage::reported); // an attempt that is still running counts as failed
    return give_up(call, call_failure::deadline, row.error.empty() ? "" : "; the last error was: " + row.error);
  }
  if (call.second.now == stage::running)
    retry(call, "the task did not return within its timeout", now_ms);
  else if (ordered_.contains(call.first) && *first_ordered(call.first) != call.first)
    enter(call, stage::waiting);
  else if (!tasks_.contains(row.task))
    retry(call, "this program has no such task", now_ms);
  else
    enter(call, stage::queued);
}

/// An attempt that has timed out still counts if it succeeds.
void call_schedule::ended(const task_end& end, std::int64_t now_ms) {
  const auto call = calls_.find(end.row_key);
  if (call == calls_.end() || call->second.now == stage::finished)
    return;
  auto& one = call->second;
  if (end.how == task_end::kind::returned) {
    if (end.text.size() + end.row_key.size() > call_value_max_bytes)
      return give_up(*call, call_failure::result_too_large,
                     std::to_string(end.text.size()) + " bytes exceeds the limit of "
                         + std::to_string(call_value_max_bytes));
    enter(*call, stage::finished);
    return outcomes_.push_back({end.row_key, std::string{tasks_.at(one.row.task).result_type}, end.text});
  }
  if (one.now != stage::running || end.attempt_number != one.row.failed_attempts + 1)
    return;
  const auto why = printable(end.text.substr(0, task_error_max_bytes));
  if (end.how == task_end::kind::failed)
    return retry(*call, why, now_ms, end.delay_ms);
  --one.starts;
  give_up(*call, call_failure::refused, why);
}

void call_schedule::retry(entry& call, const std::string& why, std::int64_t now_ms, std::int64_t delay_ms) {
  const auto& row = call.second.row;
  const auto options = tasks_.contains(row.task) ? tasks_.at(row.task).options : task_options{};
  const auto backoff_ms = doubled_backoff(row.failed_attempts, options.backoff.count(), options.backoff_max.count());
  enter(call, stage::reported);
  outcomes_.push_back({call.first, {}, why, now_ms + std::max(backoff_ms, delay_ms)});
}

void call_schedule::give_up(entry& call, call_failure reason, const std::string& detail) {
  enter(call, stage::finished);
  outcomes_.push_back(failed_outcome(call.first, call.second.row, reason, detail, call.second.starts > 0));
}

std::optional<std::int64_t> call_schedule::due_at_ms() const {
  return due_.empty() ? std::nullopt : std::optional{due_.begin()->first};
}

std::string call_schedule::missing_task() const {
  for (const auto& [name, slots] : slots_)
    if (slots.has_calls() && !tasks_.contains(name))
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
  status.call_error = failing == nullptr
                          ? ""
                          : printable("task " + failing->task + ", attempt " + std::to_string(failing->failed_attempts)
                                      + ": " + failing->error);
}

} // namespace troupe::worker
