// A topology's [[link]] entries, and what its other entries must leave to links.
#pragma once

#include "cli/topology/resource_planner.hpp"
#include "runtime/topology/state.hpp"

namespace troupe::command {

/// Tells `actual` which topics belong to links, and appends the steps for the file's links.
result<void> plan_links(const planning& plan, topology::cluster_state& actual, std::vector<step>& steps);

/// A declared topic that a declared link selects is created only once it is certain that the source lacks it.
void defer_topics_to_links(admin_client& admin, const config::topology& file, std::vector<step>& steps);

} // namespace troupe::command
