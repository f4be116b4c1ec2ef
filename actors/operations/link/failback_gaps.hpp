// Finds the offsets that this cluster has lost, and that a failback does not bring back.
#pragma once

#include "runtime/mirror/report/losses.hpp"

#include <troupe/admin.hpp>

namespace troupe::operations {

/// Adds the gaps of the tiered topics that keep their logs, or a warning if a partition's gaps are unknown.
result<mirror::loss_plan> add_failback_gaps(admin_client& admin, mirror::loss_plan plan);

} // namespace troupe::operations
