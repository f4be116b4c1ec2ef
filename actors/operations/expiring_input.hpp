// Finds records that retention will delete before their reader has handled them.
#pragma once

#include <troupe/admin.hpp>

namespace troupe::operations {

/// The topics in which a record at or after the reader's position is older than half of retention.ms. `positions` has
/// the partitions to look at. It leaves out a topic that cannot be looked up, and one whose retention counts from the
/// write, because timestamps do not tell the age of its records.
std::vector<std::string> topics_near_expiry(admin_client& admin, const admin_client::topic_offsets& positions);

} // namespace troupe::operations
