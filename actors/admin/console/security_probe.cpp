#include "actors/admin/console/security_probe.hpp"

#include "actors/admin/console/cluster_stats.hpp"
#include "actors/admin/console/relay.hpp"
#include "actors/admin/console/user_connection.hpp"
#include "runtime/metadata/configs/config_option.hpp"
#include "runtime/wire/acls.hpp"
#include "runtime/wire/error_code.hpp"

#include <nlohmann/json.hpp>
#include <troupe/admin.hpp>
#include <troupe/kafka_request.hpp>

namespace troupe::admin {

namespace {

constexpr std::int64_t probe_request_timeout_ms = 1'000;
constexpr std::chrono::seconds probe_timeout{3};

/// A broker of 0.2.0 does not report its rules, but the Kafka protocol shows most of them. What it does not show is
/// taken in the way that requires a login: an SSL listener asks for certificates, and the authorizer stops nobody.
std::optional<config::client_rules> rules_by_kafka_requests(const console_backend& backend, node_id broker) {
  const user_connection connection{backend, security::principal::internal()};
  admin_client admin{connection.access(), {.timeout_ms = probe_request_timeout_ms}};
  auto configs = admin.describe_configs({admin_client::resource_type::broker, std::to_string(broker.value())});
  if (!configs)
    return std::nullopt;
  // The filter is invalid, so that no ACL is sent. Without an authorizer, the error is SECURITY_DISABLED instead.
  auto acls = client::call<wire::describe_acls_response>(connection.access(), client::destination::broker(broker),
                                                         wire::describe_acls_request{},
                                                         {.timeout_ms = probe_request_timeout_ms});
  auto protocols = std::ranges::find(*configs, "listener.security.protocol.map", &admin_client::config_entry::name);
  if (!acls || protocols == configs->end() || !protocols->value)
    return std::nullopt;
  auto is_open = [](std::string_view listener) { return listener.ends_with(":PLAINTEXT"); };
  return config::client_rules{.authenticates = std::ranges::none_of(metadata::split_list(*protocols->value), is_open),
                              .enforces_acls =
                                  acls->error_code != static_cast<std::int16_t>(wire::error_code::security_disabled),
                              .allows_if_no_acl = true,
                              .super_users = std::nullopt};
}

std::optional<config::client_rules> rules_of_page(const console_backend& backend, node_id broker,
                                                  const result<std::string>& page) {
  if (!page) // 0.1.0 sends no statistics, and has neither logins nor ACLs
    return page.error() == errc::unsupported_version ? std::optional{config::client_rules{}} : std::nullopt;
  try {
    const auto stats = nlohmann::json::parse(*page);
    if (!stats.contains("client_rules"))
      return rules_by_kafka_requests(backend, broker);
    const auto& rules = stats.at("client_rules");
    return config::client_rules{rules.at("authenticates").get<bool>(), rules.at("enforces_acls").get<bool>(),
                                rules.at("allows_if_no_acl").get<bool>(), rules.at("super_users").get<std::string>()};
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

} // namespace

nlohmann::json client_rules_json(const config::client_rules& rules) {
  return {{"authenticates", rules.authenticates},
          {"enforces_acls", rules.enforces_acls},
          {"allows_if_no_acl", rules.allows_if_no_acl},
          {"super_users", rules.super_users.value_or("")}};
}

security_reports probe_brokers(const console_backend& backend, const broker_epochs& brokers) {
  auto deadline = std::chrono::steady_clock::now() + probe_timeout;
  auto only = brokers.size() == 1 ? std::optional{brokers.begin()->first} : std::nullopt;
  security_reports reports;
  for (const auto& [node, page] : fetch_pages(backend.relay, std::string{node_stats_target}, only))
    if (brokers.contains(node) && std::chrono::steady_clock::now() < deadline)
      if (auto rules = rules_of_page(backend, node, page))
        reports[node] = {brokers.at(node), std::move(*rules)};
  return reports;
}

} // namespace troupe::admin
