// The subjects that a topology no longer declares.
#pragma once

#include "cli/topology/resource_planner.hpp"
#include "runtime/schema_client/registry_client.hpp"

namespace troupe::command {

/// Soft deletions. The subjects of declared topics stay, and so does whatever a remaining subject refers to. Only with
/// `prune` are the steps in an order in which they can run.
result<std::vector<step>> plan_subject_removals(const schema_client::registry_client& registry, const planning& plan);

} // namespace troupe::command
