// Starts the actors of the built-in schema registry, if schema_registry_listener is set.
#pragma once

#include "actors/node/node_messages.hpp"
#include "actors/node/node_wiring.hpp"

namespace troupe {

/// Starts the router and the listener. `fail` is called if the address cannot be opened. The result starts the shard's
/// host once the broker is ready; it is null if the registry is off.
std::function<void(const node_access&)> start_registry(node_supervisor_actor::pointer root,
                                                       supervision::supervisor& children, const node_parts& parts,
                                                       const node_shared& shared, const metadata_actors& cluster,
                                                       const std::function<void(const std::string&)>& fail);

/// For partitions; null if the registry is off.
std::shared_ptr<schema_id_source> schema_id_source_of(const node_parts& parts);

} // namespace troupe
