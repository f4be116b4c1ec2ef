// The planner's inputs, from a topology file and from a running cluster.
#pragma once

#include "config/topology.hpp"
#include "runtime/topology/plan.hpp"

#include <troupe/admin.hpp>

namespace troupe::command {

topology::desired_state desired_state_of(const config::topology& file);

/// Reads only what a plan of that scope needs.
result<topology::cluster_state> read_cluster_state(admin_client& admin, const topology::desired_state& desired,
                                                   topology::plan_scope scope);

/// Adds the file and line.
config::mistake locate(const topology::problem& problem, const config::topology& file);

} // namespace troupe::command
