// The settings of a broker's background scan.
#pragma once

#include "actors/node/node_parts.hpp"
#include "actors/storage/log_scanner.hpp"

namespace troupe {

/// Reads the saved state, unless the scan is off.
log_scanner_settings scanner_settings_of(caf::actor_system& system, const node_parts& parts);

} // namespace troupe
