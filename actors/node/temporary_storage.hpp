// Finds the places where a node would store data that its systemd service deletes.
#pragma once

#include <troupe/error.hpp>
#include <troupe/node_options.hpp>

namespace troupe {

/// Fails if the node would begin to store records in such a place. Otherwise returns a warning, which is empty unless
/// the node already does so, or keeps other files there.
result<std::string> check_temporary_storage(const config::node_options& options);

} // namespace troupe
