// Repairs and cleans a running cluster's folder in the object store.
#pragma once

#include "actors/operations/tier/cleanup.hpp"
#include "actors/operations/tier/cluster_store.hpp"
#include "actors/operations/tier/repair.hpp"

namespace troupe::operations {

enum class kept_history : std::uint8_t {
  undecided,
  disks,
  store,
  additions, ///< the store's where that only adds records to a tiered partition; the rest stays undecided
};

struct upkeep_choices {
  std::vector<std::string> topics{};
  kept_history keep = kept_history::undecided;
  std::optional<metadata::writer_token> writer{};
  bool is_full = false; ///< a repair also reads every batch
};

struct upkeep {
  const upkeep_choices& arguments;
  const opened_store& store;
  admin_client& admin;
};

/// Problems of brokers include a detachment, and another writer that is running.
result<live_store> describe_store(const upkeep& run, bool tolerates_problems);

struct partition_repair {
  std::string topic;
  topic_partition name;
  repair_plan plan;
  bool is_head_only = false; ///< the plan needs no commit
  std::string refusal{};     ///< why it cannot be repaired; empty: it can

  std::string label() const { return partition_label(topic, static_cast<std::size_t>(name.partition.value())); }
};

/// One entry for each partition in which `troupe tier verify` would find damage.
result<std::vector<partition_repair>> plan_repairs(const upkeep& run, const std::optional<topic_partition>& only = {});
result<void> carry_out_repair(const upkeep& run, const partition_repair& confirmed);

/// Of the objects that belong to no partition.
struct cluster_repair {
  std::string claim{}; ///< the key of the missing one; empty: none is missing
  std::string refusal{};
};

result<cluster_repair> plan_cluster_repair(const upkeep& run);
/// Writes the claim if it is still missing, which ends the brokers' problem.
result<void> repair_claim(const upkeep& run);

result<cleanup_plan> plan_cleanup(const upkeep& run);
/// Removes what a new plan still has. `removed` also counts the objects before an error.
result<void> carry_out_cleanup(const upkeep& run, const cleanup_plan& shown, std::size_t& removed);

} // namespace troupe::operations
