// Decides how many attempts a destination gets at a time, and how far apart they start while it fails. Pure.
//
// The window grows with successes, and shrinks with timeouts, overload responses and rising latency. After five
// failures in a row, further attempts are probes: they start at growing intervals, until an attempt succeeds.
#pragma once

#include <cstdint>
#include <optional>

namespace troupe::worker {

class adaptive_window {
public:
  /// One attempt. Pass it to exactly one of succeeded(), failed(), refused() and abandoned().
  struct ticket {
    std::uint64_t number = 0;
    std::int64_t started_ms = 0;
    int in_flight = 0; ///< at its start, including itself
    bool is_repeat = false;
    bool follows_failure = false; ///< without a success in between
  };
  enum class failure : std::uint8_t { error, overload, no_response };

  /// `timeout_ms` is that of one attempt.
  adaptive_window(int size_max, std::int64_t timeout_ms);

  /// The earliest start of an attempt. Repeats that fail do not delay a record's first attempt.
  std::int64_t next_start_ms(bool is_repeat) const;
  /// `waiting`: the other calls that are ready for an attempt.
  ticket start(std::int64_t now_ms, bool is_repeat, std::int64_t waiting = 0);

  void succeeded(const ticket& attempt, std::int64_t now_ms);
  /// `delay_ms` is what the destination has asked for.
  void failed(const ticket& attempt, failure kind, std::int64_t now_ms, std::int64_t delay_ms = 0);
  /// The destination works, and has refused this record.
  void refused(const ticket& attempt);
  /// The attempt says nothing about the destination.
  void abandoned() { --in_flight_; }

  int size() const noexcept { return static_cast<int>(size_); }
  bool is_probing() const noexcept { return failures_ >= failures_before_probing; }
  /// Also first attempts are probes.
  bool is_down() const noexcept { return first_failures_ >= failures_before_probing; }

private:
  static constexpr int failures_before_probing = 5;

  /// The destination has answered the attempt, with a result or with a refusal.
  void answered(const ticket& attempt);
  void adapt_to_latency(const ticket& attempt, double latency_ms);

  double size_max_;
  double timeout_ms_;
  double size_;
  double slow_start_threshold_ = size_max_;
  std::optional<double> base_latency_ms_; ///< under little load
  double mean_latency_ms_ = 0;
  int in_flight_ = 0;
  bool seems_overloaded_ = false; ///< by the last failure

  // These are numbers of tickets.
  std::uint64_t latest_start_ = 0;
  std::uint64_t halves_after_ = 0;

  // These count from the last success.
  std::int64_t failures_ = 0;
  std::int64_t first_failures_ = 0;
  std::int64_t probes_ = 0;
  std::int64_t next_probe_ms_ = 0;
  std::int64_t delayed_until_ms_ = 0;
};

} // namespace troupe::worker
