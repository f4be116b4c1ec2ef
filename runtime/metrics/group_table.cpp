#include "runtime/metrics/group_table.hpp"

#include "runtime/base/text.hpp"

#include <limits>
#include <utility>

namespace troupe::metrics {

namespace {

constexpr auto overflow_label = "_other";
/// Groups whose rebalances are told apart between two samples.
constexpr std::size_t rebalanced_groups_max = 100'000;

/// Prometheus rejects a whole scrape for one label that is not UTF-8, and drops an empty label.
bool is_usable_label(const std::string& group) {
  return !group.empty() && group.size() <= group_table::label_max_bytes && group != overflow_label
         && group == printable(group);
}

/// For values that are not negative. A client may commit any offset.
std::int64_t capped_sum(std::int64_t a, std::int64_t b) {
  return a + std::min(b, std::numeric_limits<std::int64_t>::max() - a);
}

struct share_family {
  const char* name;
  family_kind kind;
  const char* help;
  std::int64_t topic_lag::*value;
};

constexpr share_family share_families[] = {
    {"troupe_share_group_new_records", family_kind::gauge, "Unfinished records that have had no failed delivery.",
     &topic_lag::fresh},
    {"troupe_share_group_waiting_records", family_kind::gauge,
     "Unfinished records that wait for a retry, or are in one.", &topic_lag::waiting},
    {"troupe_share_group_failed_records_total", family_kind::counter,
     "Records that were rejected or ran out of deliveries, since the group's offsets were reset.", &topic_lag::failed},
    {"troupe_share_group_discarded_records_total", family_kind::counter,
     "Failed records that got no dead letter, since the group's offsets were reset.", &topic_lag::discarded},
    {"troupe_share_group_lost_records_total", family_kind::counter,
     "Offsets that retention or compaction removed before they were finished, since the group's offsets were reset.",
     &topic_lag::lost},
};

void collect_share_groups(const group_samples& samples, sink& to) {
  for (const auto& [name, kind, help, value] : share_families) {
    if (!to.family(name, kind, help))
      continue;
    for (const auto& [group, sample] : samples.groups)
      if (sample.type == "share" || group == overflow_label)
        for (const auto& [topic, position] : sample.topics)
          to.sample({{"group", group}, {"topic", topic}}, static_cast<double>(position.*value));
  }
}

} // namespace

void topic_lag::add(const topic_lag& other) noexcept {
  lag = capped_sum(lag, other.lag);
  max_lag = std::max(max_lag, other.max_lag);
  committed = capped_sum(committed, other.committed);
  fresh = capped_sum(fresh, other.fresh);
  waiting = capped_sum(waiting, other.waiting);
  failed = capped_sum(failed, other.failed);
  discarded = capped_sum(discarded, other.discarded);
  lost = capped_sum(lost, other.lost);
}

void group_table::count_rebalance(const std::string& group) {
  std::lock_guard lock{mutex_};
  auto has_room = new_rebalances_.size() < rebalanced_groups_max || new_rebalances_.contains(group);
  ++new_rebalances_[has_room && is_usable_label(group) ? group : overflow_label];
}

void group_table::publish(group_samples samples, std::size_t groups_max) {
  auto all = std::exchange(samples.groups, {});
  std::array<std::vector<decltype(all)::const_pointer>, 4> by_priority;
  std::lock_guard lock{mutex_};
  for (const auto& entry : all)
    by_priority[(entry.second.state == "Empty" ? 2 : 0) + (shown_.groups.contains(entry.first) ? 0 : 1)].push_back(
        &entry);
  topic_lag others;
  auto pairs_left = groups_max * topics_per_group;
  for (const auto& entries : by_priority)
    for (const auto* entry : entries) {
      const auto& [name, group] = *entry;
      if (samples.groups.size() >= groups_max || !is_usable_label(name)) {
        for (const auto& topic : group.topics)
          others.add(topic.second);
      } else if (group.topics.size() <= pairs_left) {
        pairs_left -= group.topics.size();
        samples.groups[name] = group;
      } else {
        auto& summed = samples.groups[name] = {group.type, group.state};
        for (const auto& topic : group.topics)
          summed.topics[overflow_label].add(topic.second);
      }
    }
  samples.groups[overflow_label].topics[overflow_label] = others;
  shown_ = std::move(samples);
  move_rebalances();
}

// A count ends with its label: added to "_other", it would look like a burst.
void group_table::move_rebalances() {
  std::erase_if(rebalances_, [this](const auto& entry) { return !shown_.groups.contains(entry.first); });
  for (const auto& entry : shown_.groups)
    rebalances_.try_emplace(entry.first);
  for (const auto& [group, count] : std::exchange(new_rebalances_, {}))
    rebalances_[shown_.groups.contains(group) ? group : overflow_label] += count;
}

void group_table::collect(sink& to) const {
  std::lock_guard lock{mutex_};
  if (shown_.groups.empty()) // no sample yet, or not a broker
    return;
  auto by_topic = [&](std::string_view name, std::string_view help, std::int64_t topic_lag::*value) {
    if (to.family(name, family_kind::gauge, help))
      for (const auto& [group, sample] : shown_.groups)
        for (const auto& [topic, position] : sample.topics)
          to.sample({{"group", group}, {"topic", topic}}, static_cast<double>(position.*value));
  };
  by_topic("troupe_group_lag", "Offsets between the group's commits and the high watermarks.", &topic_lag::lag);
  by_topic("troupe_group_max_lag", "The largest lag of one partition.", &topic_lag::max_lag);
  by_topic("troupe_group_committed_offset", "The sum of the group's committed offsets.", &topic_lag::committed);
  collect_share_groups(shown_, to);
  if (to.family("troupe_group_info", family_kind::gauge, "Always 1; its labels are the group's type and state."))
    for (const auto& [group, sample] : shown_.groups)
      if (group != overflow_label)
        to.sample({{"group", group}, {"type", sample.type}, {"state", sample.state}}, 1);
  if (to.family("troupe_group_rebalances_total", family_kind::counter, "Generations or group epochs that were stored."))
    for (const auto& [group, count] : rebalances_)
      to.sample({{"group", group}}, static_cast<double>(count));
  to.gauge("troupe_group_lag_unknown_partitions", "Committed offsets left out of the lag because no leader responded.",
           static_cast<double>(shown_.unknown_partitions));
  to.gauge("troupe_group_sample_timestamp_seconds", "When the groups were last sampled, since 1970.",
           static_cast<double>(shown_.taken_ms) / 1000);
}

} // namespace troupe::metrics
