// Gives retries a tenth of the workers' time while new records wait: a retry gets its turn only once the new records
// have had nine times as much time as the retries before it.
#pragma once

#include <algorithm>
#include <cstdint>

namespace troupe::share {

class retry_debt {
public:
  /// From `now_ms` on, this many retries and other records are in progress.
  void set_load(std::int64_t retries, std::int64_t others, std::int64_t now_ms) {
    debt_ms_ = std::max<std::int64_t>(debt_ms_ + (now_ms - counted_at_ms_) * debt_per_ms_, 0);
    counted_at_ms_ = now_ms;
    debt_per_ms_ = others_per_retry * retries - others;
  }
  /// A retry has begun. Even one that takes no measurable time ends the turn of the retries.
  void start_retry() { ++debt_ms_; }
  /// No new record waits, so the retries have taken no time from any. The next new one still goes first.
  void forgive() { debt_ms_ = 1; }

  bool is_paid() const { return debt_ms_ == 0; }

private:
  static constexpr std::int64_t others_per_retry = 9;

  std::int64_t debt_ms_ = 1; ///< of work on other records; never negative, so that retries cannot save up for a burst
  std::int64_t debt_per_ms_ = 0;
  std::int64_t counted_at_ms_ = 0;
};

} // namespace troupe::share
