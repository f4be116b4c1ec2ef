// Options of one node that are each valid, but cannot work together.
#include "config/cluster/topology_derivation.hpp"
#include "config/node/listener.hpp"
#include "config/node/listener_security.hpp"
#include "config/text/quantity.hpp"

namespace troupe::config {

namespace {

/// The first option should not exceed the second, unless that is 0.
struct ordered_options {
  std::string_view lower;
  std::string_view upper;
  std::string_view consequence;
};

constexpr ordered_options option_orders[] = {
    {"cache_bytes", "memory_bytes", "the cache cannot grow beyond the node's memory budget"},
    {"log_roll_jitter_ms", "log_roll_ms", "segments may be rolled as soon as they are created"},
    {"min_insync_replicas", "default_replication_factor",
     "topics with the default replication factor acknowledge writes with fewer replicas than that"},
    {"group_share_heartbeat_interval_ms", "group_share_session_timeout_ms",
     "members time out between their heartbeats"},
    {"group_streams_heartbeat_interval_ms", "group_streams_session_timeout_ms",
     "members time out between their heartbeats"},
};

void warn_of_ranges(const node_reading& node, mistakes& found) {
  auto compare = [&](const ordered_options& order) {
    auto number = [&](auto name) {
      return std::get<std::int64_t>(value_in(*find_node_option(name), node.options).content);
    };
    if (number(order.upper) > 0 && number(order.lower) > number(order.upper))
      found.push_back({node.where(node.said(order.lower) ? order.lower : order.upper),
                       "'" + std::string{order.lower} + "' is larger than '" + std::string{order.upper} + "'",
                       std::string{order.consequence}});
  };
  std::ranges::for_each(option_orders, compare);
  for (const auto& row : node_option_table())
    for (const std::string prefix : {"group_consumer_", "group_share_", "group_streams_"})
      if (row.name.starts_with(prefix + "min_"))
        compare({row.name, std::string{row.name}.replace(prefix.size(), 3, "max"), "no group can set this config"});
  if (auto ms = node.options.log_retention_ms; ms > 0 && ms < 1000)
    found.push_back({node.where("log_retention_ms"), "records are kept for only " + format_duration(ms),
                     "a plain number is milliseconds; add a unit, as in \"7d\""});
}

void warn_of_replication(const node_reading& node, mistakes& found) {
  const auto& options = node.options;
  if (node.said("default_replication_factor") && options.default_replication_factor == 2
      && options.min_insync_replicas == 0)
    found.push_back({node.where("default_replication_factor"),
                     "with 2 replicas, writes with acks=all stop when one is down",
                     "min_insync_replicas defaults to a majority; use 3 replicas, or set it to 1"});
  if (node.has("controller_quorum_voters") && options.voters.size() > 1 && !node.said("default_replication_factor"))
    found.push_back({node.where("controller_quorum_voters"), "new topics of this cluster get one replica, as in Kafka",
                     "set default.replication.factor"});
}

void warn_of_access(const node_reading& node, mistakes& found) {
  const auto& options = node.options;
  auto warn = [&](std::string_view option, std::string what, std::string hint) {
    found.push_back({node.where(option), std::move(what), std::move(hint)});
  };
  if (options.authorizer_enable && options.super_users.empty() && !options.allow_everyone_if_no_acl_found)
    warn("authorizer_enable", "the authorizer is enabled without 'super_users'", "no client can create the first ACL");
  if (!options.authorizer_enable && !options.super_users.empty())
    warn("super_users", "'super_users' is set, but ACLs are not enforced", "set authorizer_enable");
  if (!options.sasl_oauthbearer_jwks_endpoint_url.empty() && options.sasl_oauthbearer_expected_audience.empty())
    warn("sasl_oauthbearer_jwks_endpoint_url", "'sasl_oauthbearer_expected_audience' is not set",
         "any token of the issuer without an aud claim logs in, whatever service it was issued for");
  if (options.allow_insecure_peers && !options.has_tls())
    warn("allow_insecure_peers", "any host that reaches the peer listener controls the cluster",
         "use it only for development");
  if (options.allow_insecure_console)
    warn("allow_insecure_console", "any host that reaches the admin listener can change the cluster",
         "use it only for development");
  if (options.max_connections_per_ip == 0 && options.max_connections_per_ip_overrides.empty())
    warn("max_connections_per_ip", "'max_connections_per_ip' is 0 without overrides", "no client can connect");
  for (const auto& listener : options.listeners)
    if (is_loopback(listener.host) && !listener.advertised_host.empty() && !is_loopback(listener.advertised_host))
      warn("listeners", "listener " + to_string(listener) + " is advertised as " + listener.advertised_host,
           "other machines cannot reach a loopback address without a proxy");
}

} // namespace

mistakes warnings_for(const node_reading& node, const std::vector<node_options>& nodes) {
  mistakes found;
  auto& options = node.options;
  auto brokers = std::count_if(nodes.begin(), nodes.end(), [](auto& one) { return one.is_broker(); });
  auto check_factor = [&](const std::string& name, std::int32_t factor, const std::string& consequence) {
    if (node.said(name) && factor > brokers && !has_undeclared_peers(options, nodes))
      found.push_back({node.where(name),
                       "'" + name + "' is " + std::to_string(factor) + " with only " + std::to_string(brokers)
                           + (brokers == 1 ? " broker" : " brokers"),
                       consequence + " until there are enough brokers; lower or remove it"});
  };
  check_factor("default_replication_factor", options.default_replication_factor,
               "topics that use it cannot be created");
  check_factor("offsets_topic_replication_factor", options.offsets_topic_replication_factor,
               "the topic for consumer groups cannot be created");
  check_factor("transaction_state_log_replication_factor", options.transaction_state_log_replication_factor,
               "the topic for transactions cannot be created");
  if (options.message_max_bytes > options.socket_request_max_bytes)
    found.push_back({node.where("message_max_bytes"), "'message_max_bytes' exceeds the maximum request size",
                     "batches are also limited by 'socket_request_max_bytes', which is "
                         + format_size(options.socket_request_max_bytes)});
  if (options.group_min_session_timeout_ms > options.group_max_session_timeout_ms)
    found.push_back({node.where("group_min_session_timeout_ms"),
                     "'group_min_session_timeout_ms' is larger than 'group_max_session_timeout_ms'",
                     "no consumer can join a group"});
  if (options.group_consumer_heartbeat_interval_ms >= options.group_consumer_session_timeout_ms)
    found.push_back({node.where("group_consumer_session_timeout_ms"),
                     "'group_consumer_session_timeout_ms' is not larger than 'group_consumer_heartbeat_interval_ms'",
                     "members time out between their heartbeats"});
  if (options.is_broker() && !options.authorizer_enable && options.authorizer_enable_is_set
      && std::ranges::any_of(nodes, [](auto& other) { return other.is_broker() && other.authorizer_enable; }))
    found.push_back({node.where("authorizer_enable"), "broker " + options.name + " enforces no ACLs, but others do",
                     "its clients may do everything; remove authorizer_enable = false"});
  warn_of_ranges(node, found);
  warn_of_replication(node, found);
  warn_of_access(node, found);
  return found;
}

} // namespace troupe::config
