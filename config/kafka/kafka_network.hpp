// Turns Kafka's keys for listeners and the controller quorum into a node's listeners and peers.
#pragma once

#include "config/options/option_table.hpp"

#include <string>
#include <vector>

namespace troupe::config {

struct node_reading;

/// These keys depend on each other, so node_reading collects them until every source has been read.
const std::vector<listed_option>& kafka_network_keys();
/// `key` has dots. Includes the supported keys that begin with listener.name.
bool is_kafka_network_key(const std::string& key);

/// `is_member`: the node is a [[node]], whose file determines the quorum.
void resolve_kafka_network(node_reading& node, bool is_member);

} // namespace troupe::config
