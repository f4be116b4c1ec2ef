#include "tests/simulation/write_caching/window_checker.hpp"

#include <algorithm>

namespace troupe::simulation::cluster {

namespace {

/// Clocks drift and round to milliseconds.
constexpr std::int64_t clock_slack_ms = 5;
/// A slow node needs time for the messages of a sync.
constexpr std::int64_t sync_slack_ms = 100;

} // namespace

void window_checker::read(const place& where, std::int64_t offset, std::int32_t epoch, const std::string& value) {
  if (seen_.try_emplace({where, offset, epoch}, value).first->second != value)
    report_.fail(outcome::correctness, "window: offset " + std::to_string(offset) + " of " + where.to_string()
                                           + " has had two records in leader epoch " + std::to_string(epoch));
}

std::size_t window_checker::failures_before(std::int64_t at_ms) const {
  return static_cast<std::size_t>(std::ranges::lower_bound(failures_ms_, at_ms) - failures_ms_.begin());
}

bool window_checker::exceeds_window(std::int64_t span_ms, std::int64_t size_bytes) const {
  return span_ms > promise_.flush_ms + clock_slack_ms || size_bytes > promise_.flush_bytes;
}

void window_checker::check_unsynced(const place& where, const std::function<bool(std::int64_t)>& is_synced) {
  const auto& all = writes_[where];
  std::int64_t size_bytes = 0;
  std::int64_t lowest = INT64_MAX;
  for (auto one = all.rbegin(); one != all.rend() && failures_before(one->sent_ms) == failures_ms_.size(); ++one) {
    size_bytes += std::ssize(one->value);
    lowest = std::min(lowest, one->offset);
    if (!exceeds_window(all.back().sent_ms - one->acknowledged_ms, size_bytes))
      continue;
    if (!is_synced(lowest))
      report_.fail(outcome::correctness, "window: " + where.to_string()
                                             + " has acknowledged more than a window from offset "
                                             + std::to_string(lowest) + " on, which no replica has synced");
    return;
  }
}

void window_checker::drained(const place& where, const std::map<std::int64_t, std::string>& log) {
  std::map<std::size_t, std::vector<const write*>> between_failures;
  for (const auto& one : writes_[where]) {
    if (auto found = log.find(one.offset); found != log.end() && found->second == one.value)
      continue;
    check_cause(where, one);
    if (auto failures = failures_before(one.sent_ms); failures == failures_before(one.acknowledged_ms + 1))
      between_failures[failures].push_back(&one);
  }
  for (const auto& [failures, lost] : between_failures)
    check_window(where, lost);
}

void window_checker::check_cause(const place& where, const write& lost) {
  auto what = "window: " + where.to_string() + " has lost offset " + std::to_string(lost.offset);
  auto next = failures_before(lost.sent_ms);
  if (where.topic == promise_.synced_topic)
    report_.fail(outcome::correctness, what + ", and is always synced");
  else if (last_cache_lost_ms_ < lost.sent_ms)
    report_.fail(outcome::correctness, what + ", and no machine has failed since");
  else if (auto age_ms = failures_ms_[next] - lost.acknowledged_ms;
           promise_.is_timely && age_ms > promise_.flush_ms + sync_slack_ms)
    report_.fail(outcome::correctness,
                 what + ", which was acknowledged " + std::to_string(age_ms) + " ms before the next failure");
}

// A replica gets a record after it is sent, and before it is acknowledged.
void window_checker::check_window(const place& where, const std::vector<const write*>& lost) {
  auto first_ms = std::ranges::min(lost, {}, &write::acknowledged_ms)->acknowledged_ms;
  auto last_ms = std::ranges::max(lost, {}, &write::sent_ms)->sent_ms;
  std::int64_t size_bytes = 0;
  for (const auto* one : lost)
    size_bytes += std::ssize(one->value);
  if (exceeds_window(last_ms - first_ms, size_bytes))
    report_.fail(outcome::correctness, "window: " + where.to_string() + " has lost " + std::to_string(size_bytes)
                                           + " bytes of " + std::to_string(last_ms - first_ms) + " ms, from offset "
                                           + std::to_string(lost.front()->offset) + " on");
}

} // namespace troupe::simulation::cluster
