#include "runtime/worker/call_schedule.hpp"

#include "runtime/base/backoff.hpp"
#include "runtime/base/text.hpp"

namespace troupe {

// "failed" or "unknown", a space, the task, a space and the error.
std::string codec<call_failed>::encode(const call_failed& why) {
  return (why.may_have_happened ? "unknown " : "failed ") + why.task + ' ' + why.error;
}

call_failed codec<call_failed>::decode(std::string_view data) {
  auto take_word = [&] {
    const auto word = data.substr(0, data.find(' '));
    data.remove_prefix(std::min(data.size(), word.size() + 1));
    return std::string{word};
  };
  const auto may_have_happened = take_word() != "failed";
  return {take_word(), std::string{data}, may_have_happened};
}

} // namespace troupe

namespace troupe::worker {

namespace {

constexpr std::size_t task_error_max_bytes = 500;

} // namespace

void call_schedule::restored(const std::string& row_key, std::string_view row) {
  committed(row_key, std::string{row});
  calls_.at(row_key).starts = 1;
}

void call_schedule::committed(const std::string& row_key, const std::optional<std::string>& row) {
  const auto [call, is_new] = calls_.try_emplace(row_key);
  auto& known = call->second;
  if (!row) {
    enter(*call, stage::finished);
    by_age_.erase({known.row.made_ms, row_key});
    calls_.erase(call);
    return;
  }
  auto next = parse_call(*row);
  if (!is_new && (known.now != stage::reported || next.failed_attempts == known.row.failed_attempts))
    return;
  known.row = std::move(next);
  by_age_.emplace(known.row.made_ms, row_key);
  enter(*call, stage::waiting, known.row.next_attempt_ms);
}

void call_schedule::enter(entry& call, stage next, std::int64_t until_ms) {
  auto& [key, one] = call;
  auto& slots = slots_[one.row.task];
  due_.erase({one.due_ms, key});
  slots.queued.erase({one.row.made_ms, key});
  slots.running += (next == stage::running ? 1 : 0) - (one.now == stage::running ? 1 : 0);
  one.now = next;
  one.due_ms = std::min(until_ms, one.row.deadline_ms);
  if (next < stage::reported)
    due_.emplace(one.due_ms, key);
  if (next == stage::queued)
    slots.queued.emplace(one.row.made_ms, key);
}

std::vector<task_start> call_schedule::advance(std::int64_t now_ms) {
  while (!due_.empty() && due_.begin()->first <= now_ms)
    on_due(*calls_.find(due_.begin()->second), now_ms);
  std::vector<task_start> starts;
  for (auto& [name, slots] : slots_)
    while (!slots.queued.empty() && slots.running < tasks_.at(name).options.concurrency) {
      auto& call = *calls_.find(slots.queued.begin()->second);
      auto& [key, one] = call;
      enter(call, stage::running, now_ms + tasks_.at(name).options.timeout.count());
      ++one.starts;
      starts.push_back({key, tasks_.at(name), one.row.argument,
                        attempt{std::string{split_sized(key).rest}, std::chrono::milliseconds{one.due_ms - now_ms},
                                one.row.failed_attempts + 1}});
    }
  return starts;
}

void call_schedule::on_due(entry& call, std::int64_t now_ms) {
  const auto& row = call.second.row;
  if (now_ms >= row.deadline_ms)
    give_up(call, "the deadline has passed" + (row.error.empty() ? "" : "; the last error was: " + row.error));
  else if (call.second.now == stage::running)
    retry(call, "the task did not return within its timeout", now_ms);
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
      return give_up(*call, "the result of " + std::to_string(end.text.size()) + " bytes exceeds the limit of "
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
  give_up(*call, why);
}

void call_schedule::retry(entry& call, const std::string& why, std::int64_t now_ms, std::int64_t delay_ms) {
  const auto& row = call.second.row;
  const auto options = tasks_.contains(row.task) ? tasks_.at(row.task).options : task_options{};
  const auto backoff_ms = doubled_backoff(row.failed_attempts, options.backoff.count(), options.backoff_max.count());
  enter(call, stage::reported);
  outcomes_.push_back({call.first, {}, why, now_ms + std::max(backoff_ms, delay_ms)});
}

void call_schedule::give_up(entry& call, const std::string& why) {
  enter(call, stage::finished);
  outcomes_.push_back({call.first, std::string{troupe::detail::message_name<call_failed>()},
                       encoded(call_failed{call.second.row.task, why, call.second.starts > 0})});
}

std::optional<std::int64_t> call_schedule::due_at_ms() const {
  return due_.empty() ? std::nullopt : std::optional{due_.begin()->first};
}

void call_schedule::describe(instance_status& status) const {
  const auto* oldest = by_age_.empty() ? nullptr : &calls_.at(by_age_.begin()->second).row;
  status.open_calls = calls_.size();
  status.oldest_call_ms = oldest != nullptr ? oldest->made_ms : -1;
  status.call_error = oldest == nullptr || oldest->error.empty()
                          ? ""
                          : printable("task " + oldest->task + ", attempt " + std::to_string(oldest->failed_attempts)
                                      + ": " + oldest->error);
}

} // namespace troupe::worker
