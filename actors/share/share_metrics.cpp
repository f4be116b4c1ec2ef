#include "actors/share/share_metrics.hpp"

#include "runtime/share/delivery_window.hpp"

namespace troupe {

namespace {

using share::delivery_counts;

struct record_metric {
  std::uint64_t delivery_counts::*count;
  const char* name;
  const char* help;
};

constexpr record_metric record_metrics[] = {
    {&delivery_counts::delivered, "troupe_share_records_delivered_total", "Deliveries to share group members."},
    {&delivery_counts::accepted, "troupe_share_records_accepted_total", "Deliveries that were accepted."},
    {&delivery_counts::released, "troupe_share_records_released_total",
     "Deliveries that were released, or whose session ended."},
    {&delivery_counts::rejected, "troupe_share_records_rejected_total", "Deliveries that were rejected."},
    {&delivery_counts::expired, "troupe_share_records_expired_total", "Deliveries whose lock expired."},
    {&delivery_counts::exhausted, "troupe_share_records_exhausted_total", "Records that reached the delivery limit."},
    {&delivery_counts::dead_lettered, "troupe_share_dead_letters_total", "Records copied to dead-letter topics."},
    {&delivery_counts::lost, "troupe_share_records_lost_total",
     "Offsets that retention or compaction removed before they were finished."},
};

} // namespace

void share_metrics::add(const delivery_counts& counts) {
  static_assert(std::size(record_metrics) == std::tuple_size_v<decltype(records_)>);
  for (std::size_t i = 0; i < records_.size(); ++i)
    if (auto count = counts.*record_metrics[i].count; count > 0)
      records_[i].add(count);
}

void share_metrics::collect(metrics::sink& to) const {
  auto of = [](const auto& instrument) { return static_cast<double>(instrument.value()); };
  to.gauge("troupe_share_partitions", "Share-partitions that are active on this node.", of(partitions));
  to.gauge("troupe_share_sessions", "Open share sessions.", of(sessions));
  for (std::size_t i = 0; i < records_.size(); ++i)
    to.counter(record_metrics[i].name, record_metrics[i].help, of(records_[i]));
  to.counter("troupe_share_dead_letter_failures_total", "Failed writes to dead-letter topics; each is retried.",
             of(dead_letter_failures));
}

} // namespace troupe
