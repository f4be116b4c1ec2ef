// Asks a cluster's nodes for what cluster_status.hpp describes.
#include "cli/cluster/cluster_status.hpp"
#include "runtime/base/text.hpp"
#include "runtime/security/http_client.hpp"

#include <algorithm>
#include <type_traits>

#include <nlohmann/json.hpp>

namespace troupe::command {

namespace {

/// An admin listener is on this machine or near it.
constexpr std::int64_t admin_timeout_ms = 2000;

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
void add_node_reports(const nlohmann::json& cluster, const nlohmann::json& health, operations::admin_status& admin) {
  if (cluster.contains("nodes"))
    for (const auto& node : cluster.at("nodes")) {
      auto messages = [&](const std::string& name) {
        std::vector<std::string> all;
        while (auto message = part<std::string>(node, name + '/' + std::to_string(all.size())))
          all.push_back(*message);
        return all;
      };
      admin.add_report(part<std::int32_t>(node, "node").value_or(-1), messages("corruption"), messages("warnings"));
    }
  if (auto count = part<std::int64_t>(health, "corrupt_replicas"); count && admin.corruption.empty())
    admin.add_report(admin.node, {std::to_string(*count) + " replica(s) are corrupt and not repaired: see its log"},
                     {});
}

/// Nothing: nobody is there, or something else than a node of this cluster.
std::optional<operations::admin_status> ask_admin(const config::address& where, const std::string& cluster_id,
                                                  security::client_security credentials) {
  auto url = (uses_tls(credentials.protocol) ? "https://" : "http://") + to_string(where);
  auto health = object_at(url + "/health?problems=false", credentials);
  if (health.is_null() && uses_tls(credentials.protocol)) { // the admin listener may be plain; it gets no credentials
    url = "http://" + to_string(where);
    credentials = {};
    health = object_at(url + "/health?problems=false", credentials);
  }
  auto is_live = part<bool>(health, "live");
  auto overview = is_live ? object_at(url + "/v1/overview", credentials) : nlohmann::json{};
  // Another node of this machine may have taken the usual port.
  auto its_cluster = part<std::string>(overview, "node/cluster_id").value_or(cluster_id);
  if (!is_live || (!cluster_id.empty() && its_cluster != cluster_id))
    return std::nullopt;
  operations::admin_status admin{to_string(where),
                                 *is_live,
                                 part<bool>(health, "ready").value_or(false),
                                 part<std::string>(overview, "node/version").value_or(""),
                                 -1,
                                 part<std::int64_t>(health, "restarting").value_or(0),
                                 part<std::int32_t>(health, "node").value_or(-1),
                                 part<std::string>(health, "sickness/message").value_or("")};
  admin.quorum_problem = part<std::string>(health, "quorum_problem").value_or("");
  if (admin.is_ready)
    add_node_reports(object_at(url + "/v2/cluster", credentials), health, admin);
  auto started_s = part<double>(overview, "metrics/process_start_time_seconds/0/value");
  auto now_ms = part<std::int64_t>(overview, "node/now_ms");
  if (started_s && now_ms)
    admin.uptime_ms = std::max<std::int64_t>(0, *now_ms - static_cast<std::int64_t>(*started_s * 1000));
  return admin;
}

} // namespace

result<operations::cluster_status> look_at_cluster(session& connected, const std::optional<config::address>& admin) {
  auto status = operations::read_cluster_status(connected.admin());
  if (!status)
    return status;
  if (admin)
    status->admin = ask_admin(*admin, status->cluster_id, connected.credentials());
  return status;
}

std::string ask_quorum_problem(session& connected, const config::address& admin) {
  return ask_admin(admin, {}, connected.credentials()).value_or(operations::admin_status{}).quorum_problem;
}

} // namespace troupe::command
