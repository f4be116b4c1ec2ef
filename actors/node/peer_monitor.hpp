// Compares this node with its peers, and publishes in node_health whether its clock is wrong or it is isolated.
#pragma once

#include "actors/node/node_wiring.hpp"

namespace troupe {

void start_peer_monitor(caf::actor_system& system, supervision::supervisor& root, const node_parts& parts,
                        const node_shared& shared, const metadata_actors& cluster);

} // namespace troupe
