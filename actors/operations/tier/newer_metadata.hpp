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
  std::set<topic_id> kept_topics{};                              ///< for which an earlier run has chosen the disks
  std::optional<restore_plan> restore{};                         ///< only for keeping the whole store
  std::vector<std::string> notes{};
};

constexpr std::string_view keep_store_command = "troupe tier attach --keep store";

result<newer_metadata> plan_newer_metadata(const upkeep& run, const live_store& cluster);
bool is_restored_topic(const newer_metadata& newer, const std::string& id);
/// Takes the topic configs and the partition counts.
result<void> alter_to_newer_topics(admin_client& admin, const newer_metadata& newer);

/// Adds the topics of `--topic` to the kept ones. Their partitions cannot show that choice, since they need not differ.
result<void> save_kept_topics(const upkeep& run, const live_store& cluster, const newer_metadata& newer);
void remove_kept_topics(const upkeep& run, const live_store& cluster, const newer_metadata& newer,
                        progress_sink& shown);

} // namespace troupe::operations
