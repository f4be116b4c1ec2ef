// Connects a node to what detects its sickness: a watched file system, a disk_prober for each data directory, and the
// health_monitor.
#pragma once

#include "actors/node/node_wiring.hpp"

namespace troupe {

/// `ports` with a file system that watches the data directories, unless it has one already.
node_ports with_watched_disks(node_ports ports, const config::node_options& options);

void start_health_checks(caf::actor_system& system, supervision::supervisor& root, const node_parts& parts,
                         const node_shared& shared, const metadata_actors& cluster);

} // namespace troupe
