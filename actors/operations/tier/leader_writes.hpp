// A command changes the object store through the brokers, and a partition's objects through its leader.
// Error busy: the plan is outdated.
#pragma once

#include "actors/operations/tier/upkeep.hpp"

namespace troupe::operations {

result<void> write_objects(const upkeep& run, const std::vector<new_object>& planned);
/// The keys are of at most one partition of the cluster.
result<void> remove_objects(const upkeep& run, std::span<const std::string> keys);

} // namespace troupe::operations
