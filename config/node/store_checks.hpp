// Checks of the object store options: of one node, between a cluster's nodes, and against the declared topics.
#pragma once

#include "config/cluster/topology_derivation.hpp"

namespace troupe::config {

/// Notes where a key of Kafka's asks for something that check_store_options() must confirm. `key` has dots.
void note_kafka_store_key(node_reading& node, const std::string& key, const setting& given);

/// Adds to the node's errors and warnings.
void check_store_options(node_reading& node);

/// Brokers and controllers whose object_store differs. Called before variables and --set apply to one of them.
mistakes check_same_store(const std::vector<member_reading>& members);

/// Tiered topics that the controller would refuse.
mistakes check_tiered_topics(const std::vector<topic_reading>& topics, const std::vector<node_options>& nodes);

} // namespace troupe::config
