#include "runtime/storage/scan/scan_schedule.hpp"

#include <algorithm>

namespace troupe::storage {

namespace {

constexpr std::int64_t scan_step_min_bytes = 128 * limits::kib;
/// Consumers that share the reader wait for one step at most.
constexpr std::int64_t scan_step_max_bytes = 2 * limits::mib;
/// Charged for each step, so that thousands of empty partitions are paced too.
constexpr std::uint64_t scan_step_overhead_bytes = 8 * limits::kib;

/// A time in the future is due, because the clock was set back.
std::int64_t time_left_ms(timestamp_ms since, std::int64_t interval_ms, timestamp_ms now) {
  return since <= no_timestamp || since > now ? 0 : std::max<std::int64_t>(interval_ms - (now - since), 0);
}

} // namespace

std::deque<topic_partition> scan_schedule::replicas_from(const topic_partition& first) const {
  auto all = replicas_();
  std::ranges::sort(all);
  return {std::ranges::lower_bound(all, first), all.end()};
}

std::optional<scan_task> scan_schedule::next(timestamp_ms now) {
  auto begins_pass = !state_.partition && time_left_ms(state_.started_at, options_.interval_ms, now) == 0;
  if (file_round_.empty() && (begins_pass || time_left_ms(file_round_at_, file_round_interval_ms, now) == 0)) {
    file_round_at_ = now;
    file_round_ = replicas_from({});
    std::erase_if(state_.corrupt, [&](auto& entry) { return !std::ranges::binary_search(file_round_, entry.first); });
  }
  if (begins_pass) {
    state_.started_at = now;
    state_.partition = topic_partition{};
  }
  if (file_round_.empty())
    return next_of_pass(now);
  scan_task task{file_round_.front(), {}};
  if (auto known = state_.corrupt.find(task.partition); known != state_.corrupt.end())
    task.corrupt = known->second;
  return task;
}

std::optional<scan_task> scan_schedule::next_of_pass(timestamp_ms now) {
  if (!state_.partition)
    return std::nullopt;
  if (!pass_)
    pass_ = replicas_from(*state_.partition);
  if (pass_->empty()) {
    pass_.reset();
    state_ = {state_.started_at, now};
    return std::nullopt;
  }
  if (std::exchange(state_.partition, pass_->front()) != pass_->front())
    state_.left = {};
  auto step_bytes = std::clamp(options_.bytes_per_second / 4, scan_step_min_bytes, scan_step_max_bytes);
  return scan_task{pass_->front(), {state_.left.from, state_.left.end, static_cast<std::size_t>(step_bytes)}};
}

std::int64_t scan_schedule::done(const scan_progress& progress) {
  if (file_round_.empty()) {
    state_.checked_bytes += progress.checked_bytes;
    state_.left = {progress.next, progress.end};
  }
  if (!file_round_.empty() || progress.next >= progress.end)
    skip();
  auto cost = static_cast<std::int64_t>(progress.read_bytes + scan_step_overhead_bytes) * 1000;
  return cost / options_.bytes_per_second + (cost % options_.bytes_per_second != 0);
}

void scan_schedule::skip() {
  if (file_round_.empty()) {
    pass_->pop_front();
    return;
  }
  state_.corrupt.erase(file_round_.front());
  file_round_.pop_front();
}

std::int64_t scan_schedule::idle_ms(timestamp_ms now) const {
  return std::min(time_left_ms(state_.started_at, options_.interval_ms, now),
                  time_left_ms(file_round_at_, file_round_interval_ms, now));
}

} // namespace troupe::storage
