// Why partitions have no leader, for `status` and `topic describe`.
#pragma once

#include "runtime/wire/describe_topic_partitions.hpp"

#include <troupe/admin.hpp>

#include <map>
#include <string>

namespace troupe::operations {

/// The remedy that loses least. It is an unclean election only if every complete replica is known to be down.
std::string why_waiting(const wire::describe_topic_partitions_response::partition& partition, const std::string& topic,
                        const admin_client::cluster_info& cluster, const result<admin_client::quorum_info>& quorum);

/// A sentence for each partition of the topic that has no leader. Empty if the cluster does not tell.
std::map<partition_id, std::string> explain_waiting(admin_client& client, const std::string& topic);

/// For partitions named as in "orders/3". Those that wait for the same reason share a line.
std::vector<std::string> explain_examples(admin_client& client, const std::vector<std::string>& examples);

} // namespace troupe::operations
