// Why partitions have no leader, for `status` and `topic describe`.
#pragma once

#include <troupe/admin.hpp>

#include <map>
#include <string>

namespace troupe::command {

/// A sentence for each partition of the topic that has no leader. Empty if the cluster does not tell.
std::map<partition_id, std::string> explain_waiting(admin_client& client, const std::string& topic);

} // namespace troupe::command
