#include "actors/admin/cluster_security.hpp"

#include "runtime/metadata/commands.hpp"

#include <algorithm>

namespace troupe::admin {

namespace {

bool has_kafka_listener(const metadata::broker& broker) {
  return std::ranges::any_of(broker.endpoints, [](const auto& one) { return one.listener != metadata::peer_listener; });
}

void tighten(access_policy& policy, const config::client_rules& broker) {
  policy.requires_login = policy.requires_login || config::admin_requires_login(policy.listener, broker);
  if (!broker.enforces_acls)
    return;
  auto super_users = security::parse_super_users(broker.super_users);
  policy.broker_acls.emplace_back(super_users.value_or(std::set<std::string>{}), broker.allows_if_no_acl);
}

void inherit_rules(access_policy& policy, const metadata::metadata_image& image) {
  if (!policy.follower_rules)
    return;
  const auto rules = metadata::inherited_acl_rules(image, *policy.follower_rules);
  if (!rules)
    return;
  policy.own.enforces_acls = true;
  policy.own.allows_if_no_acl = rules->allows_if_no_acl;
  policy.own.super_users = rules->super_users;
}

} // namespace

void cluster_security::learn(const security_reports& reports) {
  for (const auto& [node, report] : reports)
    reports_.insert_or_assign(node, report);
}

broker_epochs cluster_security::unreported(const metadata::metadata_image& image) const {
  broker_epochs missing;
  image.for_each_broker([&](const metadata::broker& broker) {
    auto report = reports_.find(broker.node);
    if (has_kafka_listener(broker) && (report == reports_.end() || report->second.epoch != broker.epoch))
      missing[broker.node] = broker.epoch;
  });
  return missing;
}

access_policy cluster_security::policy(access_policy own, const metadata::metadata_image& image) const {
  inherit_rules(own, image);
  if (!own.follows_brokers)
    return own;
  std::vector<config::client_rules> distinct{own.own};
  auto has_report = false;
  image.for_each_broker([&](const metadata::broker& broker) {
    auto report = reports_.find(broker.node);
    if (report == reports_.end() || !has_kafka_listener(broker))
      return;
    has_report = true;
    if (std::ranges::count(distinct, report->second.rules) == 0)
      tighten(own, distinct.emplace_back(report->second.rules));
  });
  auto missing = unreported(image);
  auto may_be_left_out = [&](const auto& entry) { return has_report && image.find_broker(entry.first)->fenced; };
  own.is_known = image.broker_count() > 0 && std::ranges::all_of(missing, may_be_left_out);
  return own;
}

} // namespace troupe::admin
