// What the admin listener requires of its clients.
#pragma once

#include "config/node/admin_listener.hpp"
#include "runtime/security/authorizer.hpp"

#include <vector>

namespace troupe::admin {

struct access_policy {
  config::admin_address listener{};
  config::client_rules own{}; ///< from this node's options
  bool is_read_only = false;
  bool requires_login = false;
  /// The node has no Kafka listener, so cluster_security adds the rules of the brokers.
  bool follows_brokers = false;
  bool is_known = true;                            ///< false until it has
  std::vector<security::authorizer> broker_acls{}; ///< each must allow a request, besides the node's own
  bool allows_anonymous_changes = false;
  std::optional<metadata::acl_rules> follower_rules{}; ///< by config::rules_of_follower()

  static access_policy of(const config::admin_address& listener, const config::node_options& options) {
    auto own = config::client_rules_of(options);
    auto follows_brokers = !options.is_broker() || options.listeners.empty();
    return {listener,
            own,
            options.admin_read_only,
            config::admin_requires_login(listener, own),
            follows_brokers,
            !follows_brokers,
            {},
            options.allow_insecure_console,
            config::rules_of_follower(options)};
  }

  bool enforces_acls() const { return own.enforces_acls || !broker_acls.empty(); }
};

} // namespace troupe::admin
