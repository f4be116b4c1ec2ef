// Asks a cluster's nodes for what cluster_status.hpp describes.
#include "actors/admin_client/actor_admin.hpp"
#include "actors/admin_client/link_admin.hpp"
#include "cli/cluster/cluster_view.hpp"
#include "cli/cluster/waiting_partitions.hpp"
#include "cli/common/outcome.hpp"
#include "cli/tier/tier_problems.hpp"
#include "runtime/base/text.hpp"
#include "runtime/security/http_client.hpp"
#include "runtime/topology/actor_status.hpp"

#include <algorithm>
#include <set>
#include <type_traits>

#include <nlohmann/json.hpp>

namespace troupe::command {

namespace {

/// An admin listener is on this machine or near it.
constexpr std::int64_t admin_timeout_ms = 2000;
/// A broker that does not respond has been waited for already.
constexpr std::int64_t tiers_timeout_ms = 1000;

node_status describe_node(admin_client& client, const broker_row& broker) {
  node_status node{broker.id, broker.host, broker.port,           broker.is_fenced,
                   {},        {},          broker.sickness_cause, broker.sickness};
  if (broker.is_fenced || broker.sickness_cause == "hung_disk") // it would not answer
    return node;
  auto directories = client.describe_log_directories(node.id);
  if (!directories) {
    if (directories.error() != errc::unsupported_version && directories.error() != errc::permission_denied)
      node.disk_problem = sentence_of(directories.error());
    return node;
  }
  for (const auto& directory : *directories) {
    disk_status disk{directory.path, 0, directory.total_bytes, directory.usable_bytes};
    for (const auto& topic : directory.replica_bytes)
      for (const auto& partition : topic.second)
        disk.record_bytes += partition.second;
    if (directory.code == wire::error_code::none)
      node.disks.push_back(std::move(disk));
    else
      node.disk_problem += (node.disk_problem.empty() ? "" : "; ") + ("the data directory " + directory.path)
                           + " has failed: " + wire::name(directory.code);
  }
  return node;
}

/// Empty on Apache Kafka, and for a user who may not see the links.
std::vector<std::string> failed_links(admin_client& client) {
  std::vector<std::string> failed;
  auto all = describe_links(client).value_or(links::overview{});
  all.unreachable.clear();
  all.sick.clear();
  for (const auto& link : all.links) {
    auto status = links::status_of(all, link);
    if (!status.has_failed())
      continue;
    std::ranges::stable_partition(status.problems, &links::problem::has_failed);
    auto worst = status.problems.front();
    worst.advice = "see `troupe link status " + link.name + '`';
    failed.push_back("cluster link " + link.name + ": " + worst.text());
  }
  return failed;
}

/// `examples`: "orders/3". Partitions that wait for the same reason share a line.
std::vector<std::string> reasons_for(admin_client& client, const std::vector<std::string>& examples) {
  std::set<std::string> topics;
  for (const auto& example : examples)
    topics.insert(example.substr(0, example.rfind('/')));
  std::vector<std::string> lines;
  for (const auto& topic : topics) {
    std::map<std::string, std::vector<partition_id>> by_reason;
    for (const auto& [partition, reason] : explain_waiting(client, topic))
      by_reason[reason].push_back(partition);
    for (const auto& [reason, partitions] : by_reason)
      lines.push_back(printable(topic) + '/' + std::to_string(partitions.front().value())
                      + (partitions.size() > 1 ? " (and " + std::to_string(partitions.size() - 1) + " more) " : " ")
                      + reason);
  }
  return lines;
}

/// What stands at a place such as "node/version", if it is of that type.
template <class T>
std::optional<T> part(const nlohmann::json& body, const std::string& place) {
  nlohmann::json::json_pointer where{'/' + place};
  if (!body.contains(where))
    return std::nullopt;
  auto& found = body.at(where);
  if constexpr (std::is_same_v<T, bool>)
    return found.is_boolean() ? std::optional{found.get<T>()} : std::nullopt;
  else if constexpr (std::is_same_v<T, std::string>)
    return found.is_string() ? std::optional{found.get<T>()} : std::nullopt;
  else
    return found.is_number() ? std::optional{found.get<T>()} : std::nullopt;
}

/// An object, or null for whatever else came.
nlohmann::json object_at(const std::string& url, const security::client_security& credentials) {
  auto answer = security::http_fetch({.url = url, .security = credentials, .timeout_ms = admin_timeout_ms});
  auto body = answer ? nlohmann::json::parse(answer->body, nullptr, false) : nlohmann::json{};
  return body.is_object() ? body : nlohmann::json{};
}

/// `cluster` is the page /v2/cluster. Without it, `health` still has a count for its own node.
std::vector<std::string> corruption_in(const nlohmann::json& cluster, const nlohmann::json& health) {
  std::vector<std::string> all;
  auto on_node = [](const nlohmann::json& page) {
    return "node " + std::to_string(part<std::int32_t>(page, "node").value_or(-1)) + ": ";
  };
  if (cluster.contains("nodes"))
    for (const auto& node : cluster.at("nodes"))
      for (auto i = 0; auto message = part<std::string>(node, "corruption/" + std::to_string(i)); ++i)
        all.push_back(on_node(node) + *message);
  if (auto count = part<std::int64_t>(health, "corrupt_replicas"); count && all.empty())
    all.push_back(on_node(health) + std::to_string(*count) + " replica(s) are corrupt and not repaired: see its log");
  return all;
}

/// Nothing: nobody is there, or something else than a node of this cluster.
std::optional<admin_status> ask_admin(const config::address& where, const std::string& cluster_id,
                                      security::client_security credentials) {
  auto url = (uses_tls(credentials.protocol) ? "https://" : "http://") + to_string(where);
  auto health = object_at(url + "/health", credentials);
  if (health.is_null() && uses_tls(credentials.protocol)) { // the admin listener may be plain; it gets no credentials
    url = "http://" + to_string(where);
    credentials = {};
    health = object_at(url + "/health", credentials);
  }
  auto is_live = part<bool>(health, "live");
  auto overview = is_live ? object_at(url + "/v1/overview", credentials) : nlohmann::json{};
  // Another node of this machine may have taken the usual port.
  auto its_cluster = part<std::string>(overview, "node/cluster_id").value_or(cluster_id);
  if (!is_live || (!cluster_id.empty() && its_cluster != cluster_id))
    return std::nullopt;
  admin_status admin{to_string(where),
                     *is_live,
                     part<bool>(health, "ready").value_or(false),
                     part<std::string>(overview, "node/version").value_or(""),
                     -1,
                     part<std::int64_t>(health, "restarting").value_or(0),
                     part<std::int32_t>(health, "node").value_or(-1),
                     part<std::string>(health, "sickness/message").value_or("")};
  admin.quorum_problem = part<std::string>(health, "quorum_problem").value_or("");
  if (admin.is_ready)
    admin.corruption = corruption_in(object_at(url + "/v2/cluster", credentials), health);
  auto started_s = part<double>(overview, "metrics/process_start_time_seconds/0/value");
  auto now_ms = part<std::int64_t>(overview, "node/now_ms");
  if (started_s && now_ms)
    admin.uptime_ms = std::max<std::int64_t>(0, *now_ms - static_cast<std::int64_t>(*started_s * 1000));
  return admin;
}

} // namespace

result<cluster_status> look_at_cluster(session& connected, const std::optional<config::address>& admin) {
  auto view = look_at_everything(connected.admin());
  if (!view)
    return fail(std::move(view));
  cluster_status status{view->cluster_id, view->controller,       {}, view->topics,       view->partitions,
                        view->leaderless, view->under_replicated, {}, view->under_min_isr};
  for (const auto& broker : view->brokers)
    if (!broker.is_fenced)
      status.nodes.push_back(describe_node(connected.admin(), broker));
    else if (broker.replicas > 0)
      status.missing.push_back(describe_node(connected.admin(), broker));
  // The list is empty on Apache Kafka, and fails for a user who may not see the actors.
  if (auto actors = list_actors(connected.admin()); actors && !actors->empty())
    if (auto workers = list_workers(connected.admin())) {
      status.actor_problems = topology::actor_problems(*workers, *actors);
      if (status.actor_problems.empty() && status.missing.empty())
        status.actor_problems = unassigned_instances(connected.admin(), *actors, *workers);
    }
  admin_client impatient{connected.admin().access(), {.timeout_ms = tiers_timeout_ms}};
  if (auto tiers = describe_tiers(impatient, std::nullopt)) { // fails without an object store
    status.tier_problems = tier_problems_of(*tiers);
    status.warnings.assign(tiers->warnings.begin(), tiers->warnings.end());
  }
  status.link_problems = failed_links(impatient);
  status.waiting = reasons_for(impatient, status.leaderless.examples);
  if (admin)
    status.admin = ask_admin(*admin, status.cluster_id, connected.credentials());
  return status;
}

std::string ask_quorum_problem(session& connected, const config::address& admin) {
  return ask_admin(admin, {}, connected.credentials()).value_or(admin_status{}).quorum_problem;
}

} // namespace troupe::command
