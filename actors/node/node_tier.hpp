// Opens a broker's object store.
#pragma once

#include "actors/node/node_parts.hpp"

namespace troupe {

/// Creates `parts.ports.tier` if the node needs one and has none yet. The data directory is open.
///
/// A store that is misconfigured stops a node that has never used it. Once the node has, it starts regardless, so that
/// an expired key or a wrong clock cannot keep a cluster down.
result<void> open_tier(node_parts& parts);

/// Registers its metrics, if the node has an object store.
void watch_tier(const node_parts& parts);

} // namespace troupe
