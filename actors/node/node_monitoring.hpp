// Connects the metrics of groups, replicas, placed actors and the disk to a node's registry.
#pragma once

#include "actors/node/node_wiring.hpp"

namespace troupe {

/// Starts the metrics sampler under `root`, unless the node has no admin listener.
void start_monitoring(caf::actor_system& system, supervision::supervisor& root, const node_parts& parts,
                      const node_shared& shared, const metadata_actors& cluster);

} // namespace troupe
