// The session, the nodes and the metadata quorum.
#include "actors/admin/access_control.hpp"
#include "actors/admin/console/api.hpp"
#include "actors/admin/console/config_changes.hpp"
#include "actors/admin/console/confirmation.hpp"
#include "actors/admin/console/error_text.hpp"
#include "actors/admin/console/relay.hpp"
#include "actors/admin/problem_watch.hpp"
#include "actors/admin/v1_cluster.hpp"
#include "actors/admin_client/client_traffic.hpp"
#include "actors/admin_client/placement_admin.hpp"
#include "actors/operations/discards.hpp"

#include <future>

namespace troupe::admin {

namespace {

result<json> get_session(api_call& call) {
  const auto& environment = call.request.environment;
  const auto has_logins = environment.access.enforces_acls() || call.request.http.client.uses_tls
                          || !call.image().security().users().empty();
  return json{{"principal", call.request.user.name},
              {"can_log_in", has_logins && !has_credentials(call.request.http)},
              {"can_log_out", call.request.http.header("authorization").starts_with("Basic ")},
              {"read_only", or_null(read_only_reason(environment, call.request.http))},
              {"describes_cluster", call.may_describe_cluster()},
              {"node", environment.self.value()},
              {"cluster_id", environment.cluster->get()},
              {"version", environment.version}};
}

json quorum_json(const result<admin_client::quorum_info>& quorum) {
  if (!quorum)
    return {{"error", with_codes_in_words(quorum.error().detail)}, {"members", json::array()}};
  auto members = json::array();
  auto add = [&](const admin_client::quorum_member& member, const char* role) {
    members.push_back(
        {{"node", member.id},
         {"role", member.id == quorum->leader ? "leader" : role},
         {"lag",
          member.end_offset < 0 ? json() : json(std::max<std::int64_t>(quorum->committed - member.end_offset, 0))},
         {"caught_up_ms_ago", member.caught_up_ms_ago < 0 ? json() : json(member.caught_up_ms_ago)}});
  };
  for (const auto& member : quorum->voters)
    add(member, "voter");
  for (const auto& member : quorum->observers)
    add(member, "observer");
  return {{"leader", quorum->leader},
          {"epoch", quorum->term},
          {"high_watermark", quorum->committed},
          {"members", std::move(members)}};
}

result<json> get_cluster(api_call& call) {
  const auto& environment = call.request.environment;
  auto out = cluster_json(environment, *call.request.view);
  out["rates"] = traffic_json(call.stats().per_second);
  auto& nodes = out["nodes"] = json::array();
  for (const auto& [id, node] : call.stats().nodes)
    if (node.problem.empty())
      nodes.push_back({{"node", id.value()},
                       {"version", node.version},
                       {"size_bytes", node.size_bytes},
                       {"connections", node.connections},
                       {"restarts", node.restarts},
                       {"corruption", node.corruption},
                       {"store_problems", node.store_problems},
                       {"warnings", node.warnings},
                       {"rates", traffic_json(node.per_second)}});
    else
      nodes.push_back({{"node", id.value()}, {"error", node.problem}});
  for (auto& broker : out["brokers"])
    broker["reachable"] = !call.stats().is_unreachable(node_id{broker.at("node").get<std::int32_t>()});
  out["has_quorum"] = environment.has_quorum->load();
  out["quorum"] = environment.has_quorum->load()
                      ? quorum_json(call.admin.describe_quorum())
                      : quorum_json(fail(errc::not_leader, "the metadata quorum has no leader"));
  auto moves = environment.has_quorum->load() ? admin_requests::describe_moves(call.admin)
                                              : fail(errc::not_leader, "the metadata quorum has no leader");
  out["balancer"] = moves ? admin_requests::move_report_json<json>(*moves)
                          : json{{"error", with_codes_in_words(moves.error().detail)}};
  return out;
}

/// Unlike /health, this route asks the browser for its login.
result<json> get_problems(api_call& call) {
  const auto& environment = call.request.environment;
  auto done = std::make_shared<std::promise<void>>();
  auto refreshed = done->get_future();
  environment.problems->refresh(environment, [done] { done->set_value(); });
  refreshed.wait_for(std::chrono::seconds{1});
  auto with_actors = call.allows(metadata::acl_operation::describe_configs, metadata::acl_resource::cluster);
  return environment.problems->to_json(with_actors ? problem_access::all : problem_access::without_actors);
}

template <bool IsDrained>
result<json> post_drain(api_call& call) {
  const auto id = call.arguments.integer("id");
  const auto is_dry_run = call.arguments.flag("dry_run");
  const auto done = admin_requests::set_drained(call.admin, {id}, IsDrained, is_dry_run);
  if (!done || !is_dry_run)
    return done.transform(acknowledged);
  std::int64_t replicas = 0;
  call.image().for_each_topic([&](const metadata::topic& topic) {
    for (const auto& partition : topic.partitions)
      replicas += std::ranges::count(partition.replicas, node_id{id});
  });
  return json{{"replicas", replicas}};
}

result<json> get_node(api_call& call) {
  const node_id node{call.arguments.integer("id")};
  auto pages = fetch_pages(call.request.environment.console->relay, "/v1/node", node);
  auto page = pages.contains(node) ? pages.at(node) : fail(errc::timed_out, "this node's admin_relay did not respond");
  if (!page)
    return fail(errc::io_error, "node " + std::to_string(node.value()) + ": " + page.error().detail);
  return json::parse(*page);
}

result<json> get_traffic(api_call& call) {
  return admin_requests::measure_client_traffic(call.admin, 1'000).transform([](const auto& clients) {
    auto rows = json::array();
    std::ranges::transform(clients, std::back_inserter(rows), admin_requests::client_traffic_json<json>);
    return json{{"clients", std::move(rows)}};
  });
}

admin_client::resource config_resource_of(const api_arguments& arguments) {
  using enum admin_client::resource_type;
  auto type = arguments.text("type");
  return {type == "topic" ? topic : type == "broker" ? broker : group, arguments.text("name")};
}

result<json> get_configs(api_call& call) {
  constexpr std::array sources{"unknown", "topic", "broker", "cluster", "file", "default"};
  auto entries = call.admin.describe_configs(config_resource_of(call.arguments), true);
  if (!entries)
    return fail(std::move(entries));
  auto rows = json::array();
  for (const auto& entry : *entries) {
    auto source = entry.source == admin_client::config_source::group
                      ? "group"
                      : sources.at(static_cast<std::size_t>(entry.source));
    rows.push_back({{"name", entry.name},
                    {"value", or_null(entry.value)},
                    {"source", source},
                    {"read_only", entry.is_read_only},
                    {"documentation", or_null(entry.documentation)}});
  }
  return json{{"configs", std::move(rows)}};
}

result<json> post_configs(api_call& call) {
  if (auto topic = changeable_topic(call); !topic && call.arguments.text("type") == "topic")
    return fail(std::move(topic));
  auto resource = config_resource_of(call.arguments);
  auto changes = plain_changes(call.arguments.pairs("configs"));
  auto is_dry_run = call.arguments.flag("dry_run");
  auto altered = call.admin.alter_configs(resource, changes, is_dry_run).and_then(&admin_client::outcome::to_result);
  if (!altered || !is_dry_run)
    return altered.transform(acknowledged);
  // The user confirms the limits. The number of records beyond them rises with the clock.
  const auto before = call.admin.describe_configs(resource).value_or(std::vector<admin_client::config_entry>{});
  json effect{{"limits", operations::discard_warnings(changes, before)}};
  if (resource.type == admin_client::resource_type::topic)
    if (const auto topic = call.admin.describe_topic(resource.name))
      effect["topic_id"] = topic->id.to_string();
  return json{{"warnings", operations::config_discards(call.admin, resource, changes)},
              {"plan", {{"digest", digest_of(effect)}}}};
}

} // namespace

route_list cluster_api() {
  auto type = parameter::choice("type", {"topic", "broker", "group"}).required();
  auto name = parameter::text("name").required();
  return {{"session", route_kind::read, get_session},
          {"cluster", route_kind::cluster_read, get_cluster},
          {"node", route_kind::cluster_read, get_node, {parameter::integer("id").required()}},
          {"problems", route_kind::cluster_read, get_problems},
          {"traffic", route_kind::read, get_traffic},
          {"brokers/drain",
           route_kind::write,
           post_drain<true>,
           {parameter::integer("id").required(), parameter::flag("dry_run")}},
          {"brokers/undrain",
           route_kind::write,
           post_drain<false>,
           {parameter::integer("id").required(), parameter::flag("dry_run")}},
          {"configs", route_kind::read, get_configs, {type, name}},
          {"configs/alter",
           route_kind::write,
           post_configs,
           {type, name, parameter::pairs("configs").required(), parameter::flag("dry_run")}}};
}

} // namespace troupe::admin
