// Checks a node's certificates, keys and secrets without starting it.
#pragma once

#include <troupe/error.hpp>
#include <troupe/node_options.hpp>

namespace troupe {

/// Loads them with the code that a starting node runs. Opens no socket and writes no file.
result<void> check_node_credentials(config::node_options options);

/// For each Kafka listener whose certificate does not name its advertised host. Unreadable certificates are left out.
std::vector<std::string> certificate_warnings(const config::node_options& options);

} // namespace troupe
