// Asks several servers separately about the quorum, since one that is cut off cannot know that it is.
#pragma once

#include "cli/common/session.hpp"

namespace troupe::command {

struct server_opinion {
  std::string server;
  result<std::string> cluster_id{}; ///< or why it did not respond
  std::int32_t controller = -1;     ///< -1: it reaches none, or the user may not ask
  std::int32_t controller_epoch = -1;
  std::vector<std::string> brokers{}; ///< the addresses that it knows
  std::string quorum_refusal{};       ///< why it does not say whether it reaches a controller
};

/// The connection's servers in order. If none reaches a controller, the other brokers that they know follow.
std::vector<server_opinion> survey_servers(const connection_arguments& connection);

/// In the cluster of the first server that responds, the first one with the newest controller. Null if none responds.
const server_opinion* best_informed(const std::vector<server_opinion>& all);

/// A sentence for each server that contradicts `best`. Those that are merely down are left out.
std::vector<std::string> disagreements(const std::vector<server_opinion>& all, const server_opinion& best);

} // namespace troupe::command
