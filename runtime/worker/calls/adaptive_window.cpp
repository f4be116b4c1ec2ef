#include "runtime/worker/calls/adaptive_window.hpp"

#include "runtime/base/backoff.hpp"

#include <algorithm>

namespace troupe::worker {

namespace {

constexpr int failures_before_pause = 5;
/// A probe that runs longer than this, and than its timeout, no longer holds up the next one.
constexpr std::int64_t probe_wait_ms = 10'000;
/// A longer delay may be meant for one record only, so another one probes after this time.
constexpr std::int64_t destination_delay_max_ms = 300'000;
/// For each success after the slow start. An overload response takes one place, so the window holds its size while
/// one attempt in eleven gets such a response.
constexpr double window_step = 0.1;

} // namespace

adaptive_window::adaptive_window(const window_settings& settings)
    : settings_(settings), size_(std::min(settings.initial_size, settings.size_max)),
      slow_start_threshold_(settings.size_max) {}

std::optional<std::int64_t> adaptive_window::next_start_ms() const {
  if (in_flight_ >= size())
    return std::nullopt;
  return std::max({delayed_until_ms_, is_paused_ ? next_probe_ms_ : 0, rate_.next_start_ms()});
}

int adaptive_window::free_places(std::int64_t now_ms) const {
  if (next_start_ms().value_or(INT64_MAX) > now_ms)
    return 0;
  const auto places_max = is_paused_ ? 1 : size() - in_flight_;
  auto rate = rate_;
  auto places = 0;
  while (places < places_max && rate.reserve(now_ms, settings_.rate_per_s) == now_ms)
    ++places;
  return places;
}

adaptive_window::ticket adaptive_window::start(std::int64_t now_ms) {
  rate_.reserve(now_ms, settings_.rate_per_s);
  ++latest_start_;
  if (is_paused_) {
    probe_ = latest_start_;
    next_probe_ms_ = now_ms + std::max(probe_wait_ms, settings_.timeout_ms);
  }
  return {latest_start_, latest_success_, now_ms, ++in_flight_};
}

void adaptive_window::abandoned(const ticket& attempt) {
  --in_flight_;
  if (attempt.number == probe_)
    next_probe_ms_ = attempt.started_ms + settings_.probe_interval_ms;
}

void adaptive_window::refused(const ticket& attempt) {
  abandoned(attempt);
  if (attempt.started_ms >= delayed_until_ms_) // a requested delay always ends with a probe
    resume(attempt);
}

void adaptive_window::succeeded(const ticket& attempt, const record_history& record, std::int64_t now_ms) {
  const auto latency_ms = std::max<std::int64_t>(now_ms - attempt.started_ms, 0);
  if (attempt.number == probe_ && attempt.in_flight == 1) { // the destination may be back with another capacity
    const auto is_slow = settings_.timeout_ms > 0 && latency_ms * settings_.initial_size > settings_.timeout_ms;
    size_ = std::min<double>(is_slow ? size_ : settings_.size_max, settings_.initial_size);
    slow_start_threshold_ = settings_.size_max;
  }
  adapt_to_latency(attempt, static_cast<double>(latency_ms));
  refused(attempt);
  latest_success_ = std::max(latest_success_, attempt.number);
  if (record.has_failed_in_pause) // so that pause was an outage, and not a run of bad records
    outage_end_ = resumed_after_;
}

void adaptive_window::resume(const ticket& attempt) {
  if (is_paused_)
    resumed_after_ = latest_start_;
  is_paused_ = false;
  // An attempt from before the failures has freed a place, but does not show that they are over.
  if (attempt.number > failing_after_)
    failures_in_a_row_ = 0;
  failed_probes_ = 0;
  probe_ = 0;
}

bool adaptive_window::failed(const ticket& attempt, record_history& record, failure kind, std::int64_t now_ms,
                             std::int64_t delay_ms) {
  --in_flight_;
  if (record.failed_after <= outage_end_ && ++failures_in_a_row_ == failures_before_pause)
    failing_after_ = latest_start_;
  const auto is_at_fault = failures_in_a_row_ == 0 && !is_paused_ && attempt.latest_success > record.failed_after;
  shrink(attempt, kind);
  const auto delays_all = delay_ms > 0 && !is_at_fault;
  if (delays_all)
    delayed_until_ms_ = std::max(delayed_until_ms_, now_ms + std::min(delay_ms, destination_delay_max_ms));
  if (is_paused_ ? attempt.number == probe_ : delays_all || failures_in_a_row_ >= failures_before_pause) {
    is_paused_ = true;
    next_probe_ms_ =
        now_ms + doubled_backoff(failed_probes_++, settings_.probe_interval_ms, settings_.probe_interval_max_ms);
  }
  record = {latest_start_, is_paused_};
  return is_at_fault;
}

void adaptive_window::shrink(const ticket& attempt, failure kind) {
  if (attempt.in_flight == 1) // a smaller window would not have helped
    return;
  if (kind == failure::overload) {
    slow_start_threshold_ = size_ = std::max(size_ - 1, 1.0);
  } else if (kind == failure::timeout && attempt.number > std::max(halved_after_, latest_success_)) {
    // An attempt that a later one has overtaken did not time out in a queue.
    slow_start_threshold_ = size_ = std::max(size_ / 2, size() > 2 ? 2.0 : 1.0);
    halved_after_ = latest_start_;
  } else if (is_paused_ && size() > settings_.initial_size) {
    --size_;
  }
}

/// Aims at a short queue in the destination: long enough to keep it busy, and far from the timeout.
void adaptive_window::adapt_to_latency(const ticket& attempt, double latency_ms) {
  if (!base_latency_ms_)
    base_latency_ms_ = latency_ms;
  auto& base_ms = *base_latency_ms_;
  if (attempt.in_flight <= settings_.initial_size) {
    mean_latency_ms_ = base_ms += (latency_ms - base_ms) / 4;
  } else {
    mean_latency_ms_ += (latency_ms - mean_latency_ms_) / 64;
    base_ms = std::min(base_ms, mean_latency_ms_);
  }
  const auto timeout_ms = static_cast<double>(settings_.timeout_ms);
  const auto target_ms = std::min(2 * base_ms + timeout_ms / 20, (base_ms + timeout_ms) / 2);
  const auto load = timeout_ms > 0 ? latency_ms / target_ms : 0;
  if (load > 1)
    size_ = std::max(size_ - window_step * std::min(load, 5.0), 1.0);
  else if (2 * std::max(in_flight_, attempt.in_flight) >= size()) // an unused window proves nothing
    size_ =
        std::min<double>(size_ + (load < 0.5 && size_ < slow_start_threshold_ ? 1 : window_step), settings_.size_max);
}

} // namespace troupe::worker
