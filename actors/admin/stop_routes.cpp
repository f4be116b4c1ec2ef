#include "actors/admin/stop_routes.hpp"

#include "actors/admin/console/user_connection.hpp"
#include "actors/admin_client/stop_facts.hpp"

#include <algorithm>

#include <nlohmann/json.hpp>
#include <spdlog/spdlog.h>

namespace troupe::admin {

namespace {

/// How far apart the hooks of a whole cluster may start, and still see each other.
constexpr std::int64_t stop_gather_ms = 5'000;
/// An intent lapses if the hook stops asking, or the node is not stopped after all.
constexpr std::int64_t stop_intent_ms = 30'000;
/// How long all running nodes wait for one that is down, before they stop without it.
constexpr std::int64_t stop_without_absent_ms = 30'000;
constexpr admin_client_options stop_check_options{.timeout_ms = 3'000, .retry_backoff_ms = 3'000};

std::int64_t monotonic_ms_of(const admin_environment& environment) {
  return environment.clock->monotonic_ns() / ns_per_ms;
}

metadata::stop_verdict verdict_on_self(const admin_environment& environment) {
  auto phase = environment.phase->load();
  if (!environment.console || phase == node_phase::stopping
      || (phase == node_phase::starting && !environment.has_quorum->load()))
    return {.obstacles = {}, .is_known = true, .is_stopped = true};
  if (!environment.has_quorum->load())
    return {{{"quorum", "the controller quorum has no leader"}}};
  const user_connection connection{*environment.console, security::principal::internal()};
  admin_client admin{connection.access(), stop_check_options};
  auto facts = admin_requests::collect_stop_facts(admin);
  if (!facts)
    return {{{"unknown", "the state of the cluster is unknown: " + facts.error().message()}}};
  return metadata::check_stop(*facts, environment.self.value());
}

http_response stop_response(bool is_ok, nlohmann::json body) {
  body["ok"] = is_ok;
  return json_response(body, is_ok ? 200 : 503);
}

} // namespace

bool is_caught_up(const admin_environment& environment, const metadata::metadata_image& image) {
  const auto* broker = image.find_broker(environment.self);
  auto is_ready = environment.phase->load() == node_phase::ready && environment.has_quorum->load()
                  && !image.cluster_id().empty() && !(broker && broker->fenced);
  auto lists_self = [&](const std::vector<node_id>& nodes) { return std::ranges::count(nodes, environment.self) > 0; };
  auto lags = [&](const metadata::partition& partition) {
    return partition.leader != metadata::no_leader && lists_self(partition.replicas) && !lists_self(partition.isr)
           && !lists_self(partition.adding);
  };
  image.for_each_topic(
      [&](const metadata::topic& topic) { is_ready = is_ready && std::ranges::none_of(topic.partitions, lags); });
  return is_ready;
}

// The messages name no topics, which the client may not be allowed to see.
http_response ok_to_stop_page(const admin_environment& environment, const http_request& request) {
  auto accepts_downtime = request.text("accept_downtime") == "true";
  auto verdict = verdict_on_self(environment);
  nlohmann::json body{{"node", environment.self.value()},
                      {"stopped", verdict.is_stopped},
                      {"reasons", nlohmann::json::array()},
                      {"warnings", nlohmann::json::array()}};
  for (const auto& obstacle : verdict.obstacles)
    body[obstacle.is_permanent && accepts_downtime ? "warnings" : "reasons"].push_back(
        {{"kind", obstacle.kind}, {"message", obstacle.message}, {"permanent", obstacle.is_permanent}});
  return stop_response(verdict.allows(accepts_downtime), std::move(body));
}

std::string stop_intent_page(const admin_environment& environment) {
  auto now_ms = monotonic_ms_of(environment);
  return now_ms < environment.stop->claims_until_ms  ? "claims"
         : now_ms < environment.stop->waits_until_ms ? "waits"
                                                     : "";
}

http_response stop_turn::ask(const admin_environment& environment) {
  std::unique_lock lock{mutex_, std::try_to_lock};
  if (!lock)
    return stop_response(false, {});
  auto now_ms = monotonic_ms_of(environment);
  if (environment.stop->waits_until_ms.exchange(now_ms + stop_intent_ms) <= now_ms) {
    waits_since_ms_ = none_stays_since_ms_ = now_ms;
    all_wait_since_ms_.reset();
  }
  environment.stop->claims_until_ms = now_ms + stop_intent_ms;
  auto obstacle = find_obstacle(environment, now_ms);
  if (!obstacle.empty())
    environment.stop->claims_until_ms = 0;
  if (std::exchange(logged_, obstacle) != obstacle)
    spdlog::info("admin_listener: {}", obstacle.empty() ? "this node may stop now" : "waiting to stop: " + obstacle);
  return stop_response(obstacle.empty(), {});
}

std::string stop_turn::find_obstacle(const admin_environment& environment, std::int64_t now_ms) {
  if (all_wait_since_ms_) // the others must see that too, before the first node is gone
    return now_ms - *all_wait_since_ms_ < stop_gather_ms ? "the whole cluster is stopping" : "";
  pages_by_node intents;
  if (environment.console)
    intents = fetch_pages(environment.console->relay, std::string{stop_intent_target});
  auto verdict = verdict_on_self(environment);
  if (verdict.is_stopped)
    return {};
  auto waits = [&](std::int32_t member) {
    auto found = intents.find(node_id{member});
    return found != intents.end() && !found->second.value_or("").empty();
  };
  auto stays = [&](const auto& page) {
    const auto& [node, intent] = page;
    return (verdict.members.empty() || std::ranges::count(verdict.members, node.value()) > 0) && intent
           && intent->empty();
  };
  if (!waits(environment.self.value()) || std::ranges::any_of(intents, stays))
    none_stays_since_ms_ = now_ms;
  if ((!verdict.members.empty() && std::ranges::all_of(verdict.members, waits) && waits(environment.self.value()))
      || now_ms - none_stays_since_ms_ >= stop_without_absent_ms) {
    all_wait_since_ms_ = monotonic_ms_of(environment);
    return "the whole cluster is stopping";
  }
  for (const auto& obstacle : verdict.obstacles)
    if (!obstacle.is_permanent)
      return obstacle.text();
  if (intents.empty())
    return "this node cannot ask the others";
  for (const auto& [node, intent] : intents)
    if (node != environment.self && (!intent || *intent == "claims"))
      return "node " + std::to_string(node.value()) + (intent ? " is about to stop" : " does not respond");
  return now_ms - waits_since_ms_ < stop_gather_ms ? "checking whether other nodes are stopping too" : "";
}

} // namespace troupe::admin
