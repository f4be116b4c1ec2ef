// The manual's steps that bring a cluster back after a disaster.
#pragma once

#include "runtime/recovery/quorum_recovery.hpp"
#include "tests/simulation/cluster/driver.hpp"

namespace troupe::simulation::cluster {

/// `troupe recover` on a stopped node.
result<recovery::recovery_plan> recover_quorum(member& survivor);
/// `troupe recover --rejoin`. The simulated network has no handshake, in which a real node finds that it is fenced.
result<void> rejoin_quorum(member& one, const cluster_lineage& lineage);

/// Unclean elections while some nodes are away. Returns the partitions of which no replica among `survivors` serves.
std::set<place> elect_early(driver& runs, site& at, const std::vector<member*>& survivors);
/// Until all nodes serve and all partitions have leaders, if need be by unclean elections.
void await_leaders(driver& runs, site& at);
/// And until all replicas are in sync, and all voters vote.
void await_service(driver& runs, site& at);
/// Aborts the transactions whose markers or coordinators are lost.
void abort_hanging_transactions(driver& runs, site& at);
/// Empties its stores and moves it to the end of its inputs, if it exists.
void reset_placed_actor(driver& runs, site& at);

} // namespace troupe::simulation::cluster
