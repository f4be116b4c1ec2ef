// Compares both sides of a link when the clusters are at rest.
#pragma once

#include "tests/simulation/cluster/driver.hpp"

namespace troupe::simulation::cluster {

enum class link_phase : std::uint8_t { mirroring, promoted, failed_over };

/// Reads every replica of every mirror and the groups' offsets. Returns the first difference, or an empty string.
std::string audit_link(driver& runs, link_checker& link, link_phase phase, std::uint64_t& records_compared);

} // namespace troupe::simulation::cluster
