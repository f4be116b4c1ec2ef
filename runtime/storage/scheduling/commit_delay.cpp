#include "runtime/storage/scheduling/commit_delay.hpp"

#include <algorithm>

namespace troupe::storage {

namespace {

/// A faster disk writes a group in less time than producers take to send again.
constexpr std::int64_t delay_latency_min_ns = 400'000;
/// Producers that take longer are too far away, however slow the disk is.
constexpr std::int64_t delay_max_ns = 2'000'000;
/// Where waiting never pays, it is tried for one group in 256.
constexpr int delay_backoff_max = 8;

} // namespace

bool commit_delay::written(std::int64_t begin_ns, std::int64_t end_ns, std::size_t entries) {
  if (wait_)
    evaluate(*wait_, begin_ns);
  wait_.reset();
  latency_ns_ = latency_ns_ == 0 ? end_ns - begin_ns : std::min(latency_ns_, end_ns - begin_ns);
  written_ns_ = end_ns;
  counts_arrivals_ = false;
  auto may_wait = groups_to_skip_ == 0 && latency_ns_ >= delay_latency_min_ns;
  groups_to_skip_ = std::max(groups_to_skip_ - 1, 0);
  expected_ = may_wait ? entries : 0;
  return may_wait;
}

/// An entry that joined would otherwise have waited for the rest of a write.
void commit_delay::evaluate(const wait& ended, std::int64_t end_ns) {
  auto waited_ns = end_ns - ended.since_ns;
  if (ended.joined * (latency_ns_ - waited_ns) > ended.delayed * waited_ns) {
    backoff_ = std::max(backoff_ - 1, 0);
  } else {
    backoff_ = std::min(backoff_ + 2, delay_backoff_max);
    groups_to_skip_ = (1 << backoff_) - 1;
  }
}

void commit_delay::entry_added() noexcept {
  if (!counts_arrivals_)
    return;
  if (expected_ > 0)
    --expected_;
  if (wait_)
    ++wait_->joined;
}

std::optional<std::int64_t> commit_delay::wait_until_ns(std::int64_t now_ns, std::size_t entries) {
  if (!counts_arrivals_ || expected_ == 0 || (!wait_ && now_ns - written_ns_ > 2 * latency_ns_))
    return std::nullopt;
  if (!wait_)
    wait_ = wait{now_ns, static_cast<std::int64_t>(entries)};
  auto until_ns = wait_->since_ns + std::min(latency_ns_ / 2, delay_max_ns);
  return now_ns < until_ns ? std::optional{until_ns} : std::nullopt;
}

} // namespace troupe::storage
