// What a controller or worker would refuse in the declared topics and actors. Every command that reads a file runs
// this.
#pragma once

#include "runtime/topology/plan.hpp"

namespace troupe::topology {

/// Without a cluster, `actual` is empty and the file is checked against itself.
std::vector<problem> check_definitions(const desired_state& desired, const cluster_state& actual = {});

/// What exceeds the brokers' configs. A limit is the higher of what the file declares and what the cluster runs with,
/// because a node may get it from its environment or at its next restart. One that neither gives is not checked.
std::vector<problem> check_broker_limits(const desired_state& desired, const cluster_state& actual = {});

} // namespace troupe::topology
