#include "cli/cluster/server_survey.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "runtime/base/io_threads.hpp"

#include <algorithm>

namespace troupe::command {

namespace {

constexpr std::size_t surveyed_at_once = 16;

void ask_server(connection_arguments connection, server_opinion& one) {
  connection.servers = {one.server};
  one.cluster_id = session::open(connection).and_then([&](const std::unique_ptr<session>& opened) {
    return opened->admin().describe_cluster().transform([&](const admin_client::cluster_info& cluster) {
      for (const auto& broker : cluster.brokers)
        one.brokers.push_back(config::written_address(broker.host, static_cast<std::uint16_t>(broker.port)));
      if (auto quorum = opened->admin().describe_quorum(); quorum && quorum->leader >= 0) {
        one.controller = quorum->leader;
        one.controller_epoch = quorum->term;
      } else if (!quorum && !admin_requests::is_unavailable(quorum.error())) {
        one.quorum_refusal = quorum.error().detail;
      }
      return cluster.id;
    });
  });
}

void ask_new_servers(const connection_arguments& connection, const std::vector<std::string>& servers,
                     std::vector<server_opinion>& all) {
  const auto first = all.size();
  for (const auto& server : servers)
    if (std::ranges::count(all, server, &server_opinion::server) == 0)
      all.push_back({server});
  for_each_parallel(all.size() - first, surveyed_at_once,
                    [&](std::size_t index) { ask_server(connection, all[first + index]); });
}

} // namespace

std::vector<server_opinion> survey_servers(const connection_arguments& connection) {
  std::vector<server_opinion> all;
  ask_new_servers(connection, connection.servers, all);
  if (const auto* best = best_informed(all); best && best->controller < 0)
    ask_new_servers(connection, std::vector{best->brokers}, all);
  return all;
}

const server_opinion* best_informed(const std::vector<server_opinion>& all) {
  const server_opinion* best = nullptr;
  for (const auto& one : all)
    if (one.cluster_id
        && (!best || (*one.cluster_id == *best->cluster_id && one.controller_epoch > best->controller_epoch)))
      best = &one;
  return best;
}

std::vector<std::string> disagreements(const std::vector<server_opinion>& all, const server_opinion& best) {
  std::vector<std::string> found;
  for (const auto& one : all) {
    if (!one.cluster_id && one.cluster_id.error() == errc::authentication_failed)
      found.push_back("cannot log in at every server: " + one.cluster_id.error().detail);
    else if (one.cluster_id && *one.cluster_id != *best.cluster_id)
      found.push_back("the server " + one.server + " belongs to another cluster, " + *one.cluster_id);
    else if (one.cluster_id && one.controller < 0 && one.quorum_refusal.empty() && best.controller >= 0)
      found.push_back("the server " + one.server + " is running, but does not reach the active controller, node "
                      + std::to_string(best.controller) + ": check the network between them");
  }
  return found;
}

} // namespace troupe::command
