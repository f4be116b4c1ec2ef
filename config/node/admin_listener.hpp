// Where the admin pages (health, metrics, dashboard) are served: the option `admin_listener`.
#pragma once

#include "config/node/listener.hpp"
#include "runtime/metadata/acl_rules.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace troupe::config {

constexpr std::string_view admin_listener_auto = "auto";
constexpr std::string_view admin_listener_off = "off";

struct admin_address {
  std::string host = "127.0.0.1";
  std::uint16_t port = 9644; ///< 0: the system chooses
  /// Nobody asked for this address: when it is taken, the node goes on without.
  bool may_fail = true;
  bool tls = false;
  bool insecure = false; ///< admits anonymous clients
};

/// "auto" (the address above, if it is free), "off" (nothing), or "HOST:PORT[,tls][,insecure]". Refuses an address
/// beyond loopback that has neither flag. The place is filled in by the caller.
checked<std::optional<admin_address>> parse_admin_listener(std::string_view text, const place& where);

/// The parts of an error message that depend on the option.
struct http_listener_option {
  std::string name;
  std::string words; ///< its values that are not addresses
  std::string example;
  std::string access; ///< what `insecure` allows
};

/// "HOST:PORT[,tls][,insecure]".
checked<std::optional<admin_address>> parse_http_listener(std::string_view text, const place& where,
                                                          const http_listener_option& option);

/// The admin listener's TLS settings, in the form of a Kafka listener's.
listener_options admin_security(const admin_address& admin, const node_options& node);

/// What a node requires of Kafka clients.
struct client_rules {
  bool authenticates = false; ///< on every listener
  bool enforces_acls = false;
  bool allows_if_no_acl = false;
  std::string super_users{}; ///< as in the option

  bool operator==(const client_rules&) const = default;
};

client_rules client_rules_of(const node_options& node);

/// Of a node without authorizer_enable, for metadata::inherited_acl_rules(). Nothing if it has the option.
std::optional<metadata::acl_rules> rules_of_follower(const node_options& node);

/// Unless it is marked insecure, it requires a login if it uses TLS or if every Kafka listener requires one.
bool admin_requires_login(const admin_address& admin, const client_rules& rules);

} // namespace troupe::config
