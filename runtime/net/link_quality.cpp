#include "runtime/net/link_quality.hpp"

#include <linux/tcp.h>
#include <netinet/in.h>

namespace troupe::net {

namespace {

constexpr std::size_t flapping_reconnects = 5;
constexpr std::int64_t flapping_window_minutes = 5;
constexpr std::int64_t minute_ms = 60'000;
constexpr std::int64_t lossy_percent = 2;
/// A single outage retransmits fewer on an idle link.
constexpr std::int64_t lossy_segments_min = 20;

} // namespace

segment_counts segment_counts_of(int descriptor) {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &size) != 0 || info.tcpi_data_segs_out == 0)
    return {};
  return {info.tcpi_data_segs_out, info.tcpi_total_retrans - info.tcpi_dsack_dups};
}

void link_quality::connected(bool is_same_process, std::int64_t now_ms) {
  last_ = {};
  if (is_same_process)
    reconnected_ms_.push_back(now_ms);
  if (reconnected_ms_.size() > flapping_reconnects)
    reconnected_ms_.pop_front();
}

void link_quality::observe(segment_counts counts, std::int64_t now_ms) {
  if (now_ms - period_ms_ >= minute_ms) {
    period_ms_ = now_ms;
    sent_ = lost_ = 0;
  }
  sent_ += counts.sent - last_.sent;
  lost_ += static_cast<std::int32_t>(counts.lost - last_.lost); // a duplicate is reported after its retransmission
  last_ = counts;
  if (lost_ >= lossy_segments_min && lost_ * 100 >= sent_ * lossy_percent)
    lossy_until_ms_ = period_ms_ + 2 * minute_ms;
}

std::string link_quality::problem(std::int64_t now_ms) const {
  if (reconnected_ms_.size() == flapping_reconnects
      && now_ms - reconnected_ms_.front() < flapping_window_minutes * minute_ms)
    return "the connection keeps breaking, at least " + std::to_string(flapping_reconnects) + " times in "
           + std::to_string(flapping_window_minutes)
           + " minutes: check the network between the two; a slow one needs a longer broker_session_timeout_ms";
  if (now_ms < lossy_until_ms_)
    return "the connection loses " + std::to_string(lossy_percent)
           + " % of its packets or more: check the network between the two";
  return {};
}

} // namespace troupe::net
