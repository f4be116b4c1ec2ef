// Checks that each [[node]] of a file is the broker that the cluster knows by its id.
//
// A node without an id gets one from its position, so deleting, adding or moving a section renumbers those after it.
// The brokers' addresses, racks and directories then tell which node was which.
#pragma once

#include "runtime/topology/plan.hpp"

namespace troupe::topology {

/// One problem for each node that would get the id, and with it the replicas, of another broker.
std::vector<problem> check_node_ids(const desired_state& desired, const cluster_state& actual);

} // namespace troupe::topology
