// Puts everything that the rooms of a node count into its registry.
#pragma once

#include "actors/coordinator/coordinator_metrics.hpp"
#include "actors/kafka/server/session.hpp"
#include "actors/node/node_parts.hpp"
#include "actors/peer/peer_metrics.hpp"

namespace troupe {

/// Registers the metrics that exist before recovery has finished. watch_node() includes them.
void watch_process(admin::admin_environment watch);

/// Once for each node. The registry keeps alive what it reads.
void watch_node(const node_parts& parts, std::shared_ptr<kafka::kafka_metrics> kafka,
                std::shared_ptr<const kafka::byte_budget> budget, coordinator_metrics_ptr coordinators,
                peer::peer_metrics_ptr peers);

} // namespace troupe
