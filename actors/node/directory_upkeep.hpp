// What the prober of a data directory does between its probes: it measures free space, tends the journal's anchor,
// and deletes what was set aside.
#pragma once

#include "actors/node/node_parts.hpp"

#include <functional>

namespace troupe {

/// For the data directory with that number. Both this call and the returned one block on the disk.
std::function<void()> directory_upkeep(const node_parts& parts, std::size_t index);

} // namespace troupe
