// How uploads to the object store are going, as each node reports it and as the console shows it.
#pragma once

#include "actors/admin/console/cluster_stats.hpp"

#include <nlohmann/json_fwd.hpp>

namespace troupe::admin {

/// This node's part of its statistics page; null without an object store.
nlohmann::json node_tier_json(const admin_environment& environment);

/// Reads what node_tier_json() wrote. Throws json::exception.
void read_node_tier(const nlohmann::json& page, node_stats& node, std::map<std::string, topic_stats>& topics);

/// Null if the topic is neither tiered nor backed up.
nlohmann::json topic_tier_json(const metadata::topic& topic, const cluster_stats& stats);
nlohmann::json partition_tier_json(const metadata::topic& topic, std::int32_t partition, const cluster_stats& stats);

} // namespace troupe::admin
