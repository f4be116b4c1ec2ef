// Waits until restored topics serve clients.
#include "actors/admin_client/poll_timer.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/restore/restore_steps.hpp"
#include "actors/operations/tier/backup.hpp"
#include "runtime/base/text.hpp"
#include "runtime/tier/layout.hpp"

namespace troupe::operations {

namespace {

constexpr std::int64_t restore_poll_min_ms = 50;
constexpr std::int64_t restore_poll_max_ms = 1'000;

/// Empty if the partition is ready.
std::string partition_delay(const admin_client::partition_info& partition, const admin_requests::tier_partition& tier,
                            const std::string& own_folder, const admin_client::broker_ids& live) {
  if (partition.leader < 0)
    return "has no leader";
  for (auto replica : partition.replicas)
    if (std::ranges::count(live, replica) > 0 && std::ranges::count(partition.in_sync, replica) == 0)
      return "is not in sync on broker " + std::to_string(replica);
  if (tier.state.start_offset == tier.state.end_offset)
    return {};
  if (!tier.has_report)
    return "is not open on its leader";
  // The source may remove its manifest, so a tiered partition is safe only once it has its own.
  auto is_tiered = static_cast<metadata::tier_kind>(tier.state.kind) == metadata::tier_kind::tiered;
  if (!tier.is_loading && (!is_tiered || tier.state.manifest.starts_with(own_folder)))
    return {};
  if (tier.problem.empty())
    return tier.is_loading ? "is still loading" : "has not copied its manifest";
  return "cannot read the store: " + tier.problem + "; if that object is missing or damaged, put it back, "
         + (is_tiered ? "" : "give up the backup by setting remote.log.copy.disable=true on the topic, ")
         + "or delete the topic";
}

class restored_topic_watch {
public:
  restored_topic_watch(admin_client& admin, const std::set<std::string>& names) : admin_(admin) {
    for (const auto& name : names)
      waiting[name] = "it is not in the metadata";
  }

  /// Returns whether anything has advanced.
  result<bool> poll() {
    std::vector<std::string> names;
    for (const auto& [name, reason] : waiting)
      names.push_back(name);
    auto cluster = admin_.describe_cluster();
    auto topics = cluster.and_then([this](const auto&) { return admin_.list_topics(); });
    auto tiers = topics.and_then([&](const auto&) { return admin_requests::describe_tiers(admin_, names); });
    if (!tiers)
      return fail(std::move(tiers));
    admin_client::broker_ids live;
    for (const auto& broker : cluster->brokers)
      if (!broker.is_fenced)
        live.push_back(broker.id);
    auto has_advanced = false;
    for (auto& topic : *topics)
      if (const auto& stored = tiers->topics[topic.name].partitions;
          waiting.contains(topic.name) && stored.size() == topic.partitions.size())
        has_advanced |= review(topic, stored, tier::cluster_folder(cluster->id), live);
    return has_advanced;
  }

  std::map<std::string, std::string> waiting; ///< with the reason
  serving_topics serving;

private:
  bool review(const admin_client::topic_info& topic, const std::vector<admin_requests::tier_partition>& stored,
              const std::string& own_folder, const admin_client::broker_ids& live) {
    auto has_advanced = false;
    std::string reason;
    for (std::size_t i = 0; i < stored.size(); ++i) {
      auto delay = partition_delay(topic.partitions[i], stored[i], own_folder, live);
      auto position = delay.empty() ? INT64_MAX : stored[i].is_loading ? stored[i].stable_offset : 0;
      auto& furthest = positions_[{topic.name, i}];
      has_advanced |= position > furthest;
      furthest = std::max(furthest, position);
      if (!delay.empty() && (reason.empty() || !stored[i].problem.empty()))
        reason = partition_label(topic.name, i) + ' ' + delay;
    }
    waiting[topic.name] = reason;
    if (reason.empty()) {
      waiting.erase(topic.name);
      serving[topic.name] = topic;
    }
    return has_advanced;
  }

  admin_client& admin_;
  std::map<std::pair<std::string, std::size_t>, std::int64_t> positions_;
};

} // namespace

serving_topics await_restored_topics(admin_client& admin, const std::set<std::string>& names,
                                     std::int64_t stall_timeout_ms, progress_sink& shown, restore_outcome& outcome) {
  restored_topic_watch watch{admin, names};
  poll_timer stalled{&admin, stall_timeout_ms};
  result<bool> polled = false;
  for (auto pause_ms = restore_poll_min_ms; !watch.waiting.empty();
       pause_ms = std::min(pause_ms + restore_poll_min_ms, restore_poll_max_ms)) {
    polled = watch.poll();
    if (polled.value_or(false))
      stalled.restart();
    if (watch.waiting.empty() || stalled.has_expired())
      break;
    shown.show([&] {
      return "waiting for " + counted(watch.waiting.size(), "topic") + ": " + printable(watch.waiting.begin()->second);
    });
    stalled.pause(pause_ms);
  }
  for (const auto& [name, reason] : watch.waiting)
    outcome.problems.push_back("topic '" + name + "' is not ready: " + (polled ? reason : sentence_of(polled.error())));
  return std::move(watch.serving);
}

} // namespace troupe::operations
