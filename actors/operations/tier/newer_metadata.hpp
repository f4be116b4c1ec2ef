// What the store's history has besides the records of this cluster's partitions: topics and configs.
#pragma once

#include "actors/operations/number_text.hpp"
#include "actors/operations/restore/restore_plan.hpp"
#include "actors/operations/tier/upkeep.hpp"

namespace troupe::operations {

struct newer_metadata {
  /// By id, of those that this cluster lacks. The name is empty if no snapshot has it.
  std::map<std::string, std::string> topics{};
  std::map<std::string, admin_client::config_changes> configs{}; ///< by topic
  std::map<std::string, std::int32_t> partition_counts{};        ///< likewise
  /// By topic: the present values that a topic which keeps its disks needs as its own, since their defaults change.
  std::map<std::string, admin_client::config_changes> pinned_configs{};
  /// Those of the store's configs for all brokers that the cluster gets, and that keep records longer.
  metadata::config_overrides longer_defaults{};
  std::set<topic_id> kept_topics{};      ///< for which an earlier run has chosen the disks
  std::optional<restore_plan> restore{}; ///< only for keeping the whole store
  std::vector<std::string> notes{};
};

/// `replaced` names the topics that take the store's records.
result<newer_metadata> plan_newer_metadata(const upkeep& run, const live_store& cluster,
                                           const std::set<std::string>& replaced);
bool is_restored_topic(const newer_metadata& newer, const std::string& id);
/// Takes the longer default retention, the topic configs and the partition counts.
result<void> alter_to_newer_topics(admin_client& admin, const newer_metadata& newer);

/// Adds the topics of `--topic` to the kept ones. Their partitions cannot show that choice, since they need not differ.
result<void> save_kept_topics(const upkeep& run, const live_store& cluster, const newer_metadata& newer);
void remove_kept_topics(const upkeep& run, const live_store& cluster, const newer_metadata& newer,
                        progress_sink& shown);

} // namespace troupe::operations
