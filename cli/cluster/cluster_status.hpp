// What `troupe status` prints, and how it adds the view of an admin listener to the status of a cluster.
#pragma once

#include "actors/operations/cluster_status.hpp"
#include "cli/common/session.hpp"
#include "config/node/listener.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::command {

std::string status_as_text(const operations::cluster_status& status);
/// One object.
std::string status_as_json(const operations::cluster_status& status);

/// Asks the nodes and, where `admin` is an address, its admin listener.
result<operations::cluster_status> look_at_cluster(session& connected, const std::optional<config::address>& admin);

/// Why the node behind an admin listener has no quorum; empty if it has one or does not answer. For when no broker
/// responds.
std::string ask_quorum_problem(session& connected, const config::address& admin);

} // namespace troupe::command
