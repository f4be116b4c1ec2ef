#include "runtime/net/send_window.hpp"

#include <algorithm>

namespace troupe::net {

namespace {

constexpr std::int64_t rate_period_min_ns = 10'000'000;

} // namespace

void send_window::on_round_trip(std::int64_t duration_ns) {
  if (duration_ns > 0 && (round_trip_ns_ == 0 || duration_ns < round_trip_ns_))
    round_trip_ns_ = duration_ns;
}

void send_window::on_delivered(std::uint64_t size_bytes, std::int64_t now_ns) {
  delivered_bytes_ += size_bytes;
  auto elapsed_ns = now_ns - period_began_ns_;
  if (elapsed_ns < std::max(round_trip_ns_, rate_period_min_ns))
    return;
  auto round_trips = static_cast<double>(round_trip_ns_) / static_cast<double>(elapsed_ns);
  auto needed_bytes = std::min(2 * round_trips * static_cast<double>(delivered_bytes_), double{max_bytes});
  size_bytes_ = std::max(static_cast<std::size_t>(needed_bytes), size_bytes_ - size_bytes_ / 16);
  period_began_ns_ = now_ns;
  delivered_bytes_ = 0;
}

} // namespace troupe::net
