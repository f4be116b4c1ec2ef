#include "runtime/worker/calls/adaptive_window.hpp"

#include "runtime/base/backoff.hpp"

#include <algorithm>

namespace troupe::worker {

namespace {

constexpr int initial_window = 4;
constexpr std::int64_t probe_interval_ms = 20;
constexpr std::int64_t probe_interval_max_ms = 2'000;
/// An outage looks like a run of bad records, so probes reach every waiting call in this time, up to that rate.
constexpr std::int64_t probe_round_ms = 30'000;
constexpr std::int64_t probes_per_second_max = 10;
/// A longer delay may be meant for some records only, so another one probes after this time.
constexpr std::int64_t destination_delay_max_ms = 300'000;
/// For each success after the slow start. An overload response takes one place, so the window holds its size while
/// one attempt in eleven gets such a response.
constexpr double window_step = 0.1;
/// An attempt without a response has timed out if it took twice the mean latency and this much more, which allows for
/// the jitter of a fast destination.
constexpr double timeout_margin_ms = 500;
/// It has also timed out if it took this part of the timeout, because a client's timer may fire a little early.
constexpr double timeout_reached_fraction = 0.95;
/// The base latency follows about this many recent attempts. They are rare, because they need a nearly empty window.
constexpr double base_latency_samples = 4;
/// The mean latency follows about this many, so that a single slow response hardly moves it.
constexpr double mean_latency_samples = 64;
/// The queue in the destination may add the base latency once more, and one part in this many of the timeout.
constexpr double queue_timeout_parts = 20;
/// One slow response shrinks the window by at most this many steps.
constexpr double shrink_steps_max = 5;

} // namespace

adaptive_window::adaptive_window(int size_max, std::int64_t timeout_ms)
    : size_max_(size_max), timeout_ms_(static_cast<double>(timeout_ms)), size_(std::min(initial_window, size_max)) {}

std::int64_t adaptive_window::next_start_ms(bool is_repeat) const {
  return std::max(delayed_until_ms_, (is_repeat ? is_probing() : is_down()) ? next_probe_ms_ : 0);
}

adaptive_window::ticket adaptive_window::start(std::int64_t now_ms, bool is_repeat, std::int64_t waiting) {
  const auto round_calls = seems_overloaded_ ? 1 : waiting + 1;
  const auto longest_ms =
      std::clamp(probe_round_ms / round_calls, 1'000 / probes_per_second_max, probe_interval_max_ms);
  if (is_probing()) {
    next_probe_ms_ = now_ms + doubled_backoff(probes_, probe_interval_ms, longest_ms);
    ++probes_;
  }
  ++latest_start_;
  ++in_flight_;
  // Repeats of bad records run among the good ones, so one that fails alone says nothing about the destination.
  const auto follows_failure = first_failures_ > 0 || failures_ > 1;
  return {latest_start_, now_ms, in_flight_, is_repeat, follows_failure};
}

void adaptive_window::answered(const ticket& attempt) {
  --in_flight_;
  next_probe_ms_ = 0;
  if (is_probing() && !attempt.follows_failure) // it has freed a place, but does not show that the failures are over
    return;
  if (is_probing() && attempt.in_flight <= 2) { // the destination may be back with another capacity
    size_ = std::min<double>(size_, initial_window);
    slow_start_threshold_ = size_max_;
  }
  failures_ = 0;
  first_failures_ = 0;
  probes_ = 0;
}

void adaptive_window::refused(const ticket& attempt) { answered(attempt); }

void adaptive_window::succeeded(const ticket& attempt, std::int64_t now_ms) {
  answered(attempt);
  adapt_to_latency(attempt, static_cast<double>(std::max<std::int64_t>(now_ms - attempt.started_ms, 0)));
  halves_after_ = std::max(halves_after_, attempt.number); // an attempt that this one has overtaken is not in a queue
}

void adaptive_window::failed(const ticket& attempt, failure kind, std::int64_t now_ms, std::int64_t delay_ms) {
  --in_flight_;
  ++failures_;
  first_failures_ += attempt.is_repeat ? 0 : 1;
  if (is_down() && delay_ms > 0)
    delayed_until_ms_ = std::max(delayed_until_ms_, now_ms + std::min(delay_ms, destination_delay_max_ms));
  // A proxy gives no response either if it cannot connect, but it does so quickly.
  const auto waited_ms = static_cast<double>(now_ms - attempt.started_ms);
  const auto patience_ms = std::min(2 * mean_latency_ms_ + timeout_margin_ms, timeout_reached_fraction * timeout_ms_);
  const auto has_timed_out = kind == failure::no_response && waited_ms >= patience_ms;
  seems_overloaded_ = has_timed_out || kind == failure::overload;
  if (attempt.in_flight > 1 && (kind == failure::overload || delay_ms > 0)) {
    size_ = std::max(size_ - 1, 1.0);
    slow_start_threshold_ = size_;
  } else if (attempt.in_flight > 1 && has_timed_out && attempt.number > halves_after_) {
    size_ = std::max(size_ / 2, size() > 2 ? 2.0 : 1.0);
    slow_start_threshold_ = size_;
    halves_after_ = latest_start_;
  } else if (is_probing() && size() > std::max(in_flight_ + 1, initial_window)) {
    size_ -= 0.5; // so that the next success does not start a flood
  }
}

/// Aims at a short queue in the destination: long enough to keep it busy, and far from the timeout. The latency that it
/// has under little load is no sign of a queue, however long it is.
void adaptive_window::adapt_to_latency(const ticket& attempt, double latency_ms) {
  if (!base_latency_ms_)
    base_latency_ms_ = latency_ms;
  auto& base_ms = *base_latency_ms_;
  if (attempt.in_flight <= initial_window) {
    base_ms += (latency_ms - base_ms) / base_latency_samples;
    mean_latency_ms_ = base_ms;
  } else {
    mean_latency_ms_ += (latency_ms - mean_latency_ms_) / mean_latency_samples;
    base_ms = std::min(base_ms, mean_latency_ms_);
  }
  const auto target_ms = std::min(2 * base_ms + timeout_ms_ / queue_timeout_parts, (base_ms + timeout_ms_) / 2);
  auto step = 2 * latency_ms < base_ms + target_ms && size_ < slow_start_threshold_ ? 1 : window_step;
  // If the attempts run in turn, one more would leave no room before the timeout.
  if (std::max(latency_ms, base_ms) * (size() + 2) > timeout_ms_ * attempt.in_flight)
    step *= window_step;
  if (latency_ms > target_ms)
    size_ = std::max(size_ - window_step * std::min(latency_ms / target_ms, shrink_steps_max), 1.0);
  else if (2 * std::max(in_flight_ + 1, attempt.in_flight) >= size()) // an unused window proves nothing
    size_ = std::min(size_ + step, size_max_);
}

} // namespace troupe::worker
