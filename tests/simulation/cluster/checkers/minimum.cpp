// Nothing more is committed while fewer than min.insync.replicas are in sync (KIP-966): only so it is certain that
// whoever leads next, one of the in-sync set or of the eligible leader replicas, has all of it.
#include "tests/simulation/cluster/checker.hpp"

#include "runtime/metadata/configs/topic_config.hpp"

#include <map>
#include <optional>
#include <tuple>
#include <utility>

namespace troupe::simulation::cluster {

namespace {

/// So long after a node has heard of a state, its partitions go by it; and so long after the controller has answered a
/// leader, some node has heard of what it answered.
constexpr std::int64_t settle_ms = 200;

bool is_below_minimum(const metadata::topic& topic, const metadata::partition& partition) {
  metadata::topic_options options;
  if (auto set = topic.configs.find("min.insync.replicas"); set != topic.configs.end())
    options.min_insync_replicas = std::stoi(set->second);
  auto minimum = metadata::effective_min_insync(options, partition.replication_factor());
  return partition.isr.size() < static_cast<std::size_t>(minimum);
}

class minimum_checker final : public checker {
public:
  using checker::checker;

  void on(const metadata_seen& event) override {
    if (event.image->version() > newest_->version())
      newest_ = event.image;
    event.image->for_each_topic([&](const metadata::topic& topic) {
      for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
        auto& state = topic.partitions[i];
        auto& known = below_[{event.id, place{topic.name, static_cast<std::int32_t>(i)}}];
        if (!is_below_minimum(topic, state))
          known = {};
        else if (known.epoch != state.partition_epoch)
          known = {state.partition_epoch, state.leader_epoch, event.at_ms};
      }
    });
  }

  void on(const high_watermark_known& event) override {
    // A response that had to wait for the disk carries an older high watermark.
    auto& highest = highest_[{event.node, event.where, event.epoch}];
    highest = std::max(highest, event.high_watermark);
    auto found = below_.find({event.node, event.where});
    if (!event.leads || found == below_.end() || !is_newest(event.where, found->second.epoch))
      return;
    auto& known = found->second;
    if (event.epoch != known.led_in || event.at_ms - known.since_ms < settle_ms)
      return;
    if (!known.high_watermark)
      known.high_watermark = highest;
    else if (event.high_watermark > *known.high_watermark && !known.moved_at_ms)
      known.moved_at_ms = event.at_ms;
    else if (known.moved_at_ms && event.at_ms - *known.moved_at_ms >= settle_ms)
      wrong("minimum: " + event.where.to_string() + " is committed from " + std::to_string(*known.high_watermark)
            + " up to " + std::to_string(event.high_watermark) + " while fewer are in sync than min.insync.replicas");
  }

private:
  /// As a node knows it.
  struct standing {
    metadata::partition_epoch epoch{-1}; ///< of a state below the minimum; -1: it is in none
    leader_epoch led_in = no_leader_epoch;
    std::int64_t since_ms = 0;
    std::optional<std::int64_t> high_watermark = {}; ///< the highest that had been told when that had settled
    std::optional<std::int64_t> moved_at_ms = {};    ///< when another one was told
  };

  /// A leader may hear of a newer one from the controller, before its node does.
  bool is_newest(const place& where, metadata::partition_epoch epoch) const {
    auto* topic = newest_->find_topic(where.topic);
    auto* partition = topic ? topic->find_partition(partition_id{where.partition}) : nullptr;
    return partition && partition->partition_epoch == epoch;
  }

  metadata::image_ptr newest_ = metadata::metadata_image::empty();
  std::map<std::pair<node_id, place>, standing> below_;
  std::map<std::tuple<node_id, place, leader_epoch>, std::int64_t> highest_;
};

} // namespace

checker_ptr make_minimum_checker(history& report, replica_disks& disks) {
  return std::make_unique<minimum_checker>(report, disks);
}

} // namespace troupe::simulation::cluster
