// Asks a cluster for what check_stop() needs.
#pragma once

#include "runtime/metadata/stop_check.hpp"

#include <troupe/admin.hpp>

namespace troupe::admin_requests {

using stop_nodes = std::map<std::int32_t, metadata::stop_facts::node>;

/// The voters and observers, and whether each follows the quorum's leader now. Takes up to 1.5 s.
result<stop_nodes> observe_quorum(admin_client& admin);

/// Blocks until every node has answered the quorum's leader, for at most 1.5 s. Fails without a quorum. Needs Describe
/// on the cluster, and Describe and DescribeConfigs on the topics.
result<metadata::stop_facts> collect_stop_facts(admin_client& admin);

} // namespace troupe::admin_requests
