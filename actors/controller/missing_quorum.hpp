// Explains to an operator why a node knows no quorum leader.
#pragma once

#include "runtime/raft/core.hpp"

#include <string>

namespace troupe {

/// What the node waits for, and what to do about it. `present`: the node itself and its connected peers.
std::string explain_missing_quorum(const raft::quorum_outlook& outlook, const std::vector<node_id>& present);

} // namespace troupe
