// What `troupe recover` prints: the risks before it changes anything, and the next steps afterwards.
#pragma once

#include "cli/common/json.hpp"
#include "runtime/recovery/held_replicas.hpp"
#include "runtime/recovery/quorum_recovery.hpp"

namespace troupe::command {

/// Where a node's replicas differ from those that the recovered cluster assigns to it.
struct replica_changes {
  std::vector<std::string> directories;
  std::optional<recovery::replica_names> deleted{};      ///< when it starts; nothing: not known
  std::vector<recovery::partition_at_risk> moved_away{}; ///< by changes that the survivor missed
};

std::string changes_text(const replica_changes& changes);
json changes_as_json(const replica_changes& changes);

std::string risks_text(const recovery::recovery_plan& plan);
std::string risks_text(const recovery::rejoin_plan& plan);

std::vector<std::string> next_steps(const recovery::recovery_plan& plan);
std::vector<std::string> next_steps(const recovery::rejoin_plan& plan);

json plan_as_json(const recovery::recovery_plan& plan);
json plan_as_json(const recovery::rejoin_plan& plan);

} // namespace troupe::command
