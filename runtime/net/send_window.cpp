#include "runtime/net/send_window.hpp"

#include <algorithm>

namespace troupe::net {

namespace {

constexpr std::int64_t rate_period_min_ns = 10'000'000;
/// Scheduling causes such delays, and the base covers them.
constexpr std::int64_t round_trip_jitter_ns = 2'000'000;
constexpr std::int64_t window_probe_interval_ns = 8'000'000'000;
constexpr int window_probe_samples = 3;

} // namespace

bool send_window::samples::completed_by(std::int64_t sent_ns, std::int64_t duration_ns) {
  if (sent_ns < since_ns)
    return false;
  shortest_ns = std::min(shortest_ns, duration_ns);
  return ++count == window_probe_samples;
}

void send_window::postpone_probe(std::int64_t now_ns) {
  before_probe_ = {.since_ns = now_ns + window_probe_interval_ns};
  probe_.reset();
}

void send_window::on_round_trip(std::int64_t sent_ns, std::int64_t now_ns) {
  const auto duration_ns = std::max<std::int64_t>(now_ns - sent_ns, 1);
  if (round_trip_ns_ == 0 || duration_ns < round_trip_ns_)
    round_trip_ns_ = duration_ns;
  if (duration_ns <= round_trip_ns_ + round_trip_ns_ / 2 + round_trip_jitter_ns) {
    postpone_probe(now_ns);
  } else if (!probe_) {
    if (before_probe_.completed_by(sent_ns, duration_ns))
      probe_ = samples{.since_ns = now_ns + duration_ns}; // a queue needs that long to shrink
  } else if (probe_->completed_by(sent_ns, duration_ns)) {
    if (probe_->shortest_ns > before_probe_.shortest_ns / 4 * 3)
      round_trip_ns_ = probe_->shortest_ns;
    postpone_probe(now_ns);
  }
}

void send_window::on_delivered(std::uint64_t size_bytes, std::int64_t now_ns) {
  delivered_bytes_ += size_bytes;
  auto elapsed_ns = now_ns - period_began_ns_;
  if (elapsed_ns < std::max(round_trip_ns_, rate_period_min_ns))
    return;
  auto round_trips = static_cast<double>(round_trip_ns_) / static_cast<double>(elapsed_ns);
  auto needed_bytes = std::min(2 * round_trips * static_cast<double>(delivered_bytes_), double{growth_max_bytes});
  if (!probe_)
    growth_bytes_ = std::max(static_cast<std::size_t>(needed_bytes), growth_bytes_ - growth_bytes_ / 16);
  period_began_ns_ = now_ns;
  delivered_bytes_ = 0;
}

} // namespace troupe::net
