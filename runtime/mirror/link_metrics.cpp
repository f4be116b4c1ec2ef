#include "runtime/mirror/link_metrics.hpp"

#include "runtime/metadata/link_queries.hpp"
#include "runtime/metadata/link_state.hpp"
#include "runtime/metrics/partition_table.hpp"

#include <algorithm>

namespace troupe::mirror {

namespace {

struct mirror_gauges {
  double lag = 0;
  double lag_s = 0;
  double bytes_per_second = 0;
  double failed = 0;
  double stalled = 0;
};

struct coordinator_gauges {
  double is_paused = 0;
  double is_unreachable = 0;
  double failed_topics = 0;
  double problems = 0;
  double group_lag = 0;
  double left_behind = 0;
};

using gauges_by_topic = std::map<std::pair<std::string, std::string>, mirror_gauges>;

void add_led_partitions(const metadata::topic& topic, node_id self, const link_board::partition_reports& reports,
                        gauges_by_topic& into) {
  std::pair label{topic.mirror->link, topic.name};
  if (into.size() >= metrics::partition_table::labelled_topics_max)
    label.second = "_other";
  for (partition_id id{0}; const auto* partition = topic.find_partition(id); ++id) {
    if (partition->leader != self)
      continue;
    auto& sum = into[label];
    sum.failed += partition->mirror->failure ? 1 : 0;
    auto found = reports.find({topic.id, id});
    if (found == reports.end())
      continue;
    const auto& report = found->second;
    sum.lag +=
        static_cast<double>(std::max<std::int64_t>(0, report.source_end - std::max<std::int64_t>(report.log_end, 0)));
    sum.lag_s = std::max(sum.lag_s, static_cast<double>(report.behind_ms) / 1000);
    sum.bytes_per_second += static_cast<double>(report.bytes_per_second);
    sum.stalled += report.problem.empty() || partition->mirror->failure ? 0 : 1;
  }
}

std::int64_t offsets_left_behind(const metadata::topic& topic, const wire::topic_sync_report& round) {
  std::int64_t sum = 0;
  for (std::size_t i = 0; i < std::min(topic.partitions.size(), round.partitions.size()); ++i)
    if (auto at = topic.partitions[i].mirror->promoted_at; at != no_offset)
      sum += std::max<std::int64_t>(0, round.partitions[i].source_end - at.value());
  return sum;
}

coordinator_gauges gauges_of(const metadata::metadata_image& image, const metadata::cluster_link& link,
                             const std::optional<wire::link_sync_report>& round) {
  coordinator_gauges gauges{.is_paused = link.is_paused ? 1.0 : 0.0};
  if (!round)
    return gauges;
  if (link.is_active()) {
    gauges.is_unreachable = round->is_source_reachable ? 0 : 1;
    gauges.problems = static_cast<double>(round->problems.size());
  }
  for (const auto& topic : round->topics) {
    gauges.failed_topics += topic.has_failed ? 1 : 0;
    gauges.problems += topic.has_failed || topic.problem.empty() ? 0 : 1;
    if (const auto* local = image.find_topic(topic.name);
        local && !local->is_mirror() && local->mirror->link == link.name && !topic.restart)
      gauges.left_behind += static_cast<double>(offsets_left_behind(*local, topic));
  }
  for (const auto& group : round->groups) {
    gauges.problems += group.problem.empty() ? 0 : 1;
    gauges.group_lag += group.has_moved ? 0 : static_cast<double>(group.lag);
  }
  return gauges;
}

void collect_mirrors(const gauges_by_topic& topics, metrics::sink& to) {
  auto gauge = [&](std::string_view name, std::string_view help, double mirror_gauges::*member) {
    if (to.family(name, metrics::family_kind::gauge, help))
      for (const auto& [label, gauges] : topics)
        to.sample({{"link", label.first}, {"topic", label.second}}, gauges.*member);
  };
  gauge("troupe_link_lag",
        "Offsets that the source had at the last fetch and the mirror lacks, in partitions led by this node.",
        &mirror_gauges::lag);
  gauge("troupe_link_lag_seconds",
        "The longest time since a mirror partition led by this node had all of the source's records.",
        &mirror_gauges::lag_s);
  gauge("troupe_link_bytes_per_second", "The rate at which this node has copied over the last seconds.",
        &mirror_gauges::bytes_per_second);
  gauge("troupe_link_failed_partitions", "Mirror partitions led by this node that wait for a repair or a failover.",
        &mirror_gauges::failed);
  gauge("troupe_link_stalled_partitions", "Mirror partitions led by this node whose fetches fail and are retried.",
        &mirror_gauges::stalled);
}

void collect_coordinators(const std::map<std::string, coordinator_gauges>& links, metrics::sink& to) {
  auto gauge = [&](std::string_view name, std::string_view help, double coordinator_gauges::*member) {
    if (to.family(name, metrics::family_kind::gauge, help))
      for (const auto& [link, gauges] : links)
        to.sample({{"link", link}}, gauges.*member);
  };
  gauge("troupe_link_paused", "Whether a link that this node coordinates is paused as a whole.",
        &coordinator_gauges::is_paused);
  gauge("troupe_link_source_unreachable", "Whether the last sync round of an active link failed to reach its source.",
        &coordinator_gauges::is_unreachable);
  gauge("troupe_link_failed_topics",
        "Topics that were deleted or recreated at the source, or conflict with a local one.",
        &coordinator_gauges::failed_topics);
  gauge("troupe_link_sync_problems", "Errors in the last round of copying topics, configs, group offsets and ACLs.",
        &coordinator_gauges::problems);
  gauge("troupe_link_group_lag", "How far the copied offsets of all groups are below those at the source.",
        &coordinator_gauges::group_lag);
  gauge("troupe_link_left_behind", "Offsets that the source has beyond the point where its mirrors were promoted.",
        &coordinator_gauges::left_behind);
}

} // namespace

void collect_link_metrics(const link_board& board, node_id self, std::int64_t now_ms, metrics::sink& to) {
  auto image = board.image();
  if (!image)
    return;
  auto reports = board.partitions();
  gauges_by_topic topics;
  image->for_each_topic([&](const metadata::topic& topic) {
    if (topic.is_mirror())
      add_led_partitions(topic, self, reports[topic.mirror->link], topics);
  });
  std::map<std::string, coordinator_gauges> links;
  for (const auto& [name, link] : image->links())
    if (metadata::coordinator_of_link(*image, name) == self)
      links[name] = gauges_of(*image, *link, board.sync_of(name, now_ms));
  collect_mirrors(topics, to);
  collect_coordinators(links, to);
}

} // namespace troupe::mirror
