// What a failover, a repair, a failback or the deletion of mirrors gives up.
#pragma once

#include "runtime/mirror/report/status.hpp"

namespace troupe::mirror {

/// Offsets from `from` up to `until`, which is excluded.
struct loss {
  std::string topic{};
  std::int32_t partition = 0;
  bool is_discarded = false; ///< this cluster has the records and deletes them; otherwise it never gets them
  std::int64_t from = 0;     ///< may be below the log start
  std::int64_t until = -1;   ///< -1: unknown
  std::string reason{};

  bool operator==(const loss&) const = default;
};

/// What a repair or a failback does to the offsets of a topic's groups.
struct offset_change {
  std::string topic{};
  std::vector<std::int64_t> limits{}; ///< by partition, the highest offset that stays; empty: all are deleted

  bool operator==(const offset_change&) const = default;
};

struct loss_plan {
  std::vector<std::string> topics{};           ///< that the action changes
  std::vector<std::string> copied_again{};     ///< those of them that are deleted and created again
  std::vector<wire::restart_offer> restarts{}; ///< for the action `restart`
  std::vector<loss> losses{};
  std::vector<std::string> warnings{}; ///< about records that an export does not include, and about schemas
  std::vector<offset_change> offset_changes{};
  std::vector<std::string> not_copied{}; ///< what the source has besides records, and this cluster does not get

  bool operator==(const loss_plan&) const = default;
};

loss_plan plan_failover(const link_status& status);
/// Predicts the controller's decision for failed partitions, and replaces mirrors of recreated topics.
loss_plan plan_repair(const link_status& status);
loss_plan plan_failback(const link_status& status);
loss_plan plan_deletion(const link_status& status);

} // namespace troupe::mirror
