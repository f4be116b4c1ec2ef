// The logs that brokers hold, for commands that choose between copies.
#pragma once

#include "runtime/storage/log/log_outline.hpp"

#include <troupe/admin.hpp>

namespace troupe::operations {

/// By topic, partition and broker.
using replica_logs = std::map<std::tuple<std::string, partition_id, std::int32_t>, storage::log_outline>;

/// Leaves out the brokers that do not respond, or are Apache Kafka.
replica_logs describe_replica_logs(admin_client& admin, const admin_client::partitions_by_topic& partitions);

/// "10 to 19", or "none".
std::string offsets_text(offset from, offset end);

} // namespace troupe::operations
