// The parts of a plan that concern nodes. Used by make_plan().
#pragma once

#include "runtime/topology/plan.hpp"

namespace troupe::topology {

/// Replication factors, and brokers to fill or drain. The `skipped` topics stay where they are.
void plan_placement(const desired_state& desired, const cluster_state& actual, const std::set<std::string>& skipped,
                    plan& into);

/// The controller quorum, brokers to unregister, and nodes to start or restart.
void plan_membership(const desired_state& desired, const cluster_state& actual, plan& into);

/// "key: from -> to"
inline std::string transition(const std::string& key, const std::string& from, const std::string& to) {
  return key + ": " + (from.empty() ? "(none)" : from) + " -> " + (to.empty() ? "(none)" : to);
}

} // namespace troupe::topology
