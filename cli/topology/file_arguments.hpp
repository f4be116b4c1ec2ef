// What the commands that take a topology file share.
#pragma once

#include "cli/common/arguments.hpp"
#include "config/topology.hpp"

namespace troupe::command {

void add_overlay_option(CLI::App& app, config::topology_request& request);
/// FILE, and the options that select one of its nodes and change it.
void add_node_options(CLI::App& app, std::string& file, config::topology_request& request);

/// The Kafka listeners of these nodes, and the credentials that they name, relative to the file at `path`.
connection_arguments connection_to(const std::vector<config::node_options>& nodes, const std::string& path);

} // namespace troupe::command
