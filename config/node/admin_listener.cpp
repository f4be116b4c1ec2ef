#include "config/node/admin_listener.hpp"

#include "config/node/listener_security.hpp"

#include <algorithm>

namespace troupe::config {

checked<std::optional<admin_address>> parse_admin_listener(std::string_view text, const place& where) {
  if (text == admin_listener_auto)
    return admin_address{};
  if (text == admin_listener_off)
    return std::nullopt;
  return parse_http_listener(text, where, {"admin_listener", "auto, off,", "127.0.0.1:9644", "read access"});
}

checked<std::optional<admin_address>> parse_http_listener(std::string_view text, const place& where,
                                                          const http_listener_option& option) {
  auto comma = text.find(',');
  auto address = parse_address(text.substr(0, comma));
  auto flags = comma == text.npos ? std::string_view{} : text.substr(comma);
  auto both = flags == ",tls,insecure" || flags == ",insecure,tls";
  auto insecure = both || flags == ",insecure";
  auto tls = both || flags == ",tls";
  if (!address || (!flags.empty() && !insecure && !tls))
    return refuse({where, "'" + option.name + "' is '" + std::string{text} + "'",
                   "write " + option.words + " or HOST:PORT, such as " + option.example});
  if (!insecure && !tls && !is_loopback(address->host))
    return refuse(
        {where,
         "'" + option.name + "' " + std::string{text} + " is reachable from other machines without authentication",
         "append ',insecure' to allow unauthenticated " + option.access
             + ", ',tls' to require TLS and a login, or listen on 127.0.0.1"});
  return admin_address{address->host, address->port, false, tls, insecure};
}

listener_options admin_security(const admin_address& admin, const node_options& node) {
  listener_options listener;
  listener.protocol = admin.tls ? "SSL" : "PLAINTEXT";
  return with_node_defaults(std::move(listener), node);
}

client_rules client_rules_of(const node_options& node) {
  auto listeners = effective_listeners(node);
  if (listeners.empty())
    listeners.push_back(with_node_defaults({}, node));
  return {std::ranges::all_of(listeners, authenticates_clients), node.authorizer_enable,
          node.allow_everyone_if_no_acl_found, node.super_users};
}

std::optional<metadata::acl_rules> rules_of_follower(const node_options& node) {
  if (node.authorizer_enable || node.authorizer_enable_is_set)
    return std::nullopt;
  return metadata::acl_rules{node.super_users, node.allow_everyone_if_no_acl_found};
}

bool admin_requires_login(const admin_address& admin, const client_rules& rules) {
  if (!admin.insecure)
    return admin.tls || rules.authenticates;
  // Unless ACLs deny by default, anonymous clients would read here what no Kafka listener gives them.
  return rules.authenticates && (!rules.enforces_acls || rules.allows_if_no_acl);
}

} // namespace troupe::config
