#include "actors/admin/health.hpp"

#include "actors/admin/access_control.hpp"
#include "actors/admin/problem_watch.hpp"
#include "actors/admin/v1_cluster.hpp"
#include "runtime/directories/directory_board.hpp"

#include <nlohmann/json.hpp>

namespace troupe::admin {

namespace {

/// For a node with several. True if one has failed.
bool add_directories(nlohmann::json& body, const admin_environment& environment, bool has_details) {
  auto all = environment.directories ? environment.directories->summaries() : std::vector<directory_board::summary>{};
  if (all.size() < 2)
    return false;
  for (const auto& one : all) {
    auto& entry = body["directories"].emplace_back(nlohmann::json{{"online", one.is_online}});
    if (has_details)
      entry["path"] = one.path;
    if (has_details && !one.is_online)
      entry["failure"] = one.failure;
  }
  return !std::ranges::all_of(all, &directory_board::summary::is_online);
}

std::optional<http_response> health_response(const admin_environment& environment, const http_request& request,
                                             problem_access access) {
  auto has_details = access != problem_access::count;
  auto asks_for_all = request.path == "/health";
  auto asks_for_ready = asks_for_all || request.path == "/health/ready";
  if (!asks_for_ready && request.path != "/health/live")
    return std::nullopt;
  // Whoever can say so lives: what could not be repaired would have ended the process.
  auto phase = environment.phase->load();
  auto runs = phase == node_phase::ready;
  auto ready = is_node_ready(environment);
  auto waiting = environment.supervision->count().waiting;
  nlohmann::json body{{"live", true}};
  if (asks_for_ready)
    body["ready"] = ready;
  if (asks_for_all) {
    auto quorum = environment.has_quorum->load() && !environment.health->isolated();
    auto sickness = environment.health->sickness();
    if (!has_details)
      sickness.detail.clear();
    if (sickness)
      body["sickness"] = sickness_json(sickness);
    auto corrupt = environment.corruption->size();
    if (corrupt > 0)
      body["corrupt_replicas"] = corrupt;
    auto has_failed_directory = add_directories(body, environment, has_details);
    body["status"] = !runs                                                ? name(phase)
                     : sickness                                           ? "sick"
                     : !quorum                                            ? "no_quorum"
                     : waiting > 0 || corrupt > 0 || has_failed_directory ? "degraded"
                                                                          : "ready";
    body["quorum"] = quorum;
    if (environment.health->isolated())
      body["isolated"] = true;
    if (auto problem = environment.quorum_problem->get(); !problem.empty())
      body["quorum_problem"] = problem;
    body["node"] = environment.self.value();
    body["restarting"] = waiting;
    // An insecure listener shows its own node to anybody, but the problems describe the cluster.
    if ((environment.access.requires_login || !environment.access.is_known) && !has_credentials(request))
      access = problem_access::count;
    if (environment.problems && request.text("problems") != "false")
      body.update(environment.problems->to_json(access));
  }
  return http_response{asks_for_ready && !ready ? 503u : 200u, "application/json",
                       body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n"};
}

} // namespace

std::string_view name(node_phase phase) noexcept {
  switch (phase) {
  case node_phase::starting:
    return "starting";
  case node_phase::ready:
    return "ready";
  case node_phase::stopping:
    return "stopping";
  }
  return {};
}

bool is_node_ready(const admin_environment& environment) {
  return environment.phase->load() == node_phase::ready && !environment.health->is_stale
         && !environment.health->isolated();
}

std::optional<http_response> health_page(const admin_environment& environment, const http_request& request,
                                         bool with_actors) {
  return health_response(environment, request, with_actors ? problem_access::all : problem_access::without_actors);
}

std::optional<http_response> public_health_page(const admin_environment& environment, const http_request& request) {
  return health_response(environment, request, problem_access::count);
}

} // namespace troupe::admin
