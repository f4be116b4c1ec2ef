// Decides how many attempts a destination gets at a time, and tells a failing destination from a bad record. Pure.
//
//     open -> (five different records fail in a row, or the destination asks for a delay) -> paused
//     paused -> (an attempt succeeds or is refused for good) -> open
//
// While it is open, the window grows with successes, and shrinks with timeouts, overload responses and rising latency.
// While it is paused, single probes start at growing intervals. The caller chooses the records. It should probe with
// a different one each time, so that a run of bad records does not hold up the good ones.
#pragma once

#include "runtime/worker/calls/rate_limiter.hpp"

#include <cstdint>
#include <optional>

namespace troupe::worker {

struct window_settings {
  int size_max = 128;
  int initial_size = 4;                ///< also after an outage
  std::int64_t timeout_ms = 0;         ///< of one attempt; 0: latency does not change the window
  double rate_per_s = 0;               ///< of starts; 0: unlimited
  std::int64_t probe_interval_ms = 20; ///< doubles with each failed probe
  std::int64_t probe_interval_max_ms = 2'000;
};

class adaptive_window {
public:
  /// One attempt. Pass it to exactly one of succeeded(), failed(), refused() and abandoned().
  struct ticket {
    std::uint64_t number = 0;
    std::uint64_t latest_success = 0; ///< the highest number that had succeeded at its start
    std::int64_t started_ms = 0;
    int in_flight = 0; ///< at its start, including itself
  };
  /// The caller keeps one for each record, across its attempts.
  struct record_history {
    std::uint64_t failed_after = 0; ///< how many attempts had started when it last failed; 0: it has not failed
    bool has_failed_in_pause = false;
  };
  enum class failure : std::uint8_t { error, overload, timeout };

  explicit adaptive_window(const window_settings& settings);

  /// How many attempts may start now.
  int free_places(std::int64_t now_ms) const;
  /// From when free_places() is positive. Nothing if an attempt must end first.
  std::optional<std::int64_t> next_start_ms() const;
  /// A start without a free place is allowed, and counts against the window and the rate.
  ticket start(std::int64_t now_ms);

  void succeeded(const ticket& attempt, const record_history& record, std::int64_t now_ms);
  /// Returns true if the record is at fault: it has failed before, another attempt has started and succeeded in
  /// between, and no other record has begun to fail since the last success. Without other traffic that never happens,
  /// so the caller also needs a time limit. `delay_ms` is what the destination has asked for.
  bool failed(const ticket& attempt, record_history& record, failure kind, std::int64_t now_ms,
              std::int64_t delay_ms = 0);
  /// The destination works, and has refused this record for good.
  void refused(const ticket& attempt);
  /// The attempt says nothing about the destination.
  void abandoned(const ticket& attempt);

  int size() const noexcept { return static_cast<int>(size_); }
  bool is_paused() const noexcept { return is_paused_; }

private:
  void resume(const ticket& attempt);
  void adapt_to_latency(const ticket& attempt, double latency_ms);
  void shrink(const ticket& attempt, failure kind);

  window_settings settings_;
  double size_;
  double slow_start_threshold_;
  std::optional<double> base_latency_ms_; ///< under little load
  double mean_latency_ms_ = 0;
  int in_flight_ = 0;

  // These are numbers of tickets.
  std::uint64_t latest_start_ = 0;
  std::uint64_t latest_success_ = 0;
  std::uint64_t halved_after_ = 0;
  std::uint64_t failing_after_ = 0; ///< when failures_in_a_row_ reached its limit
  std::uint64_t resumed_after_ = 0;
  std::uint64_t outage_end_ = 0; ///< failures up to here are not held against their records
  std::uint64_t probe_ = 0;

  std::int64_t failures_in_a_row_ = 0; ///< of records that had not failed before
  bool is_paused_ = false;
  std::int64_t failed_probes_ = 0;
  std::int64_t next_probe_ms_ = 0;
  std::int64_t delayed_until_ms_ = 0;
  rate_limiter rate_;
};

} // namespace troupe::worker
