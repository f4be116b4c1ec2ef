// A topology's [[link]] entries, and what its other entries must leave to links.
#pragma once

#include "cli/topology/resource_planner.hpp"
#include "runtime/topology/state.hpp"

namespace troupe::command {

/// Tells `actual` which topics belong to links, and appends the steps for the file's links. Drops the
/// steps that would delete ACLs which a link copies. A file without [[link]] leaves the links alone.
result<void> plan_links(admin_client& admin, const config::topology& file, bool prune, topology::cluster_state& actual,
                        std::vector<step>& steps);

/// A declared topic that a declared link selects is created only once it is certain that the source lacks it.
void defer_topics_to_links(admin_client& admin, const config::topology& file, std::vector<step>& steps);

} // namespace troupe::command
