// Reviews a plan for changes that would leave an actor's dead letters or replays where nothing reads them.
#pragma once

#include "runtime/topology/plan.hpp"

#include <troupe/admin.hpp>

namespace troupe::command {

/// Marks a new topic for the letters, or the loss of an input, while letters wait. Refuses fewer partitions while
/// replays wait. It passes over what the caller may not read.
result<void> review_waiting_copies(admin_client& admin, const topology::desired_state& desired,
                                   const topology::cluster_state& actual, topology::plan& planned);

} // namespace troupe::command
