// Compares each partition with the store, and plans the commit that keeps one of the two histories. Changes nothing.
#pragma once

#include "actors/operations/replica_logs.hpp"
#include "actors/operations/tier/repair.hpp"
#include "actors/operations/tier/upkeep.hpp"

namespace troupe::operations {

struct partition_choice {
  std::string topic;
  topic_partition name;
  live_partition live{};
  std::optional<storage::log_outline> log{}; ///< the leader's
  std::optional<tier::stored_head> other{};  ///< of the store's history
  offset shared_end{0};                      ///< of the two
  /// For keeping the disks, if the objects of their history are missing.
  std::optional<repair_plan> repair{};
  /// By the topic's configs. After the choice, the leader gives up the objects of any other kind.
  metadata::tier_kind wanted_kind = metadata::tier_kind::none;

  kept_history keeps = kept_history::undecided;
  std::optional<metadata::tier_state> state{}; ///< to be committed
  std::string remark{};
  std::string blocker{};
  std::set<metadata::writer_token> writers{}; ///< of the heads in its folder

  std::string label() const { return partition_label(topic, static_cast<std::size_t>(name.partition.value())); }
  /// What the cluster serves today.
  offset_range on_disks() const;
  /// What neither their objects nor their logs have. Empty if the store's history is kept.
  std::vector<offset_range> lost_on_disks() const;
};

/// The partitions that differ from the store. `writers` gets those of all heads.
result<std::vector<partition_choice>> plan_partition_choices(const upkeep& run, const live_store& cluster,
                                                             std::set<metadata::writer_token>* writers = nullptr);

} // namespace troupe::operations
