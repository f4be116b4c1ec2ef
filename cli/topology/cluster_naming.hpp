// Adds existing_cluster_id to a topology file.
#pragma once

#include "config/topology.hpp"
#include <troupe/error.hpp>

#include <string>

namespace troupe::command {

/// Whether every node of the file has existing_cluster_id.
bool names_its_cluster(const config::topology& file);

/// The text of the file at `path` with the id at its top. Fails if the file is not for that cluster's nodes, if it is
/// not writable, or if the line would make it invalid. `file` is what `request` has loaded from that path.
result<std::string> text_with_cluster_id(const std::string& path, const config::topology& file,
                                         const config::topology_request& request, const std::string& cluster_id);

/// Replaces the file's text with a longer one. The file keeps its owner, permissions and links.
result<void> overwrite_topology_file(const std::string& path, const std::string& longer_text);

} // namespace troupe::command
