// Finds the groups that would get a queue's jobs a second time, because a replay returns them to their topic.
#pragma once

#include <troupe/admin.hpp>

#include <set>

namespace troupe::operations {

/// The groups other than `queue` that have offsets or members on one of the topics, among those that the user may
/// describe. The cluster's actors are left out, because they skip the jobs of another group.
result<std::set<std::string>> other_readers(admin_client& admin, const std::string& queue,
                                            const std::set<std::string>& topics);

} // namespace troupe::operations
