#include "actors/admin/console/security_probe.hpp"

#include "actors/admin/console/cluster_stats.hpp"
#include "actors/admin/console/relay.hpp"

#include <nlohmann/json.hpp>

namespace troupe::admin {

namespace {

std::optional<config::client_rules> rules_of_page(const result<std::string>& page) {
  if (!page)
    return std::nullopt;
  try {
    const auto stats = nlohmann::json::parse(*page);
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
          {"super_users", rules.super_users}};
}

security_reports probe_brokers(const console_backend& backend, const broker_epochs& brokers) {
  auto only = brokers.size() == 1 ? std::optional{brokers.begin()->first} : std::nullopt;
  security_reports reports;
  for (const auto& [node, page] : fetch_pages(backend.relay, std::string{node_stats_target}, only))
    if (brokers.contains(node))
      if (auto rules = rules_of_page(page))
        reports[node] = {brokers.at(node), std::move(*rules)};
  return reports;
}

} // namespace troupe::admin
