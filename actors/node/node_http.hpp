// The settings of http_listener, from the node's options.
#pragma once

#include "actors/node/node_messages.hpp"
#include "actors/node/node_wiring.hpp"

namespace troupe {

/// Without a `start` if the listener is off. `fail` is called if its address cannot be opened.
supervision::child_options http_child_of(node_supervisor_actor::pointer root, const node_parts& parts,
                                         const node_shared& shared, const metadata_actors& cluster,
                                         const std::function<void(const std::string&)>& fail);

} // namespace troupe
