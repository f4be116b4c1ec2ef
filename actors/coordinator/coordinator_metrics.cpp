#include "actors/coordinator/coordinator_metrics.hpp"

#include <utility>

namespace troupe {

namespace {

bool is_rebalance(const coordinator::group_record& record) {
  if (const auto* classic = std::get_if<coordinator::generation_record>(&record))
    return classic->value && !classic->value->members.empty();
  if (const auto* consumer = std::get_if<coordinator::consumer_record>(&record))
    return std::holds_alternative<coordinator::group_epoch>(consumer->value);
  const auto* queue = std::get_if<coordinator::share_record>(&record);
  return queue && std::holds_alternative<std::int32_t>(queue->value);
}

} // namespace

void coordinator_metrics::count_rebalances(const std::string& group,
                                           std::span<const coordinator::group_record> records) {
  if (std::ranges::any_of(records, is_rebalance))
    by_group.count_rebalance(group);
}

void coordinator_metrics::collect(metrics::sink& to) const {
  auto of = [](const metrics::gauge& gauge) { return static_cast<double>(gauge.value()); };
  to.gauge("troupe_coordinator_partitions", "Partitions of __consumer_offsets whose groups this node coordinates.",
           of(partitions));
  to.gauge("troupe_coordinator_loading_partitions", "Partitions of __consumer_offsets that are still loading.",
           of(loading));
  to.gauge("troupe_groups", "Groups that this node coordinates.", of(groups));
  to.gauge("troupe_committed_offsets", "Committed offsets of the groups that this node coordinates.", of(offsets));
  by_group.collect(to);
}

void coordinator_share::show(bool loads, bool serves, const coordinator::shard_counts& counts) {
  auto change = [](metrics::gauge& total, auto before, auto now) {
    if (before != now)
      total.add(static_cast<std::int64_t>(now) - static_cast<std::int64_t>(before));
  };
  change(all_->loading, std::exchange(loads_, loads), loads);
  change(all_->partitions, std::exchange(serves_, serves), serves);
  change(all_->groups, counts_.groups, counts.groups);
  change(all_->offsets, counts_.offsets, counts.offsets);
  counts_ = counts;
}

} // namespace troupe
