// The file of a cluster, or of one node, with the options of its topics checked.
#pragma once

#include "cli/common/outcome.hpp"
#include "config/node/admin_listener.hpp"
#include "config/node/listener.hpp"
#include "config/topology.hpp"

#include <optional>
#include <string>

namespace troupe::command {

/// The validation that every command shares: config::load_topology, and the rules for topics and actors that need no
/// cluster. Options of topics are those of `troupe topic create`, with units.
config::checked<config::topology> load_cluster_file(const std::string& path, config::topology_request request = {});

/// Lets the process's TROUPE_* and KAFKA_* variables set options.
config::topology_request with_environment(config::topology_request request);

/// Loads a file with the environment and reports errors and warnings. Nothing unless it is valid and a node is
/// selected.
std::optional<config::topology> load_selected_node(const streams& to, const std::string& path,
                                                   config::topology_request request);

/// True, after reporting it, if the node's data directory belongs to Apache Kafka.
bool report_foreign_data(const streams& to, const config::node_options& node);

/// Where clients of this machine reach a node; nothing if the system chooses its port, or if it takes no clients.
std::optional<config::address> client_address(const config::node_options& node);
/// The admin listener with the host to connect to, instead of the one that it binds. Nothing if it is off.
std::optional<config::admin_address> reachable_admin(const config::node_options& node);

/// A line for each on the error stream.
void report(const streams& to, const config::mistakes& all);
/// The same for what is allowed and no good idea.
void report_warnings(const streams& to, const config::topology& file);

} // namespace troupe::command
