// Serves Confluent's REST API on one address: authenticates clients as the admin listener does, and passes their
// requests to the gateway.
#pragma once

#include "actors/admin/admin_environment.hpp"
#include "actors/http/server.hpp"
#include "actors/interface/metadata_messages.hpp"

namespace troupe::registry {

struct listener_settings {
  config::admin_address address;
  std::optional<net::tls_settings> tls;
  std::size_t connections_max = 0;
  std::string allowed_hosts; ///< as for admin::is_own_host
  bool requires_login = false;
  metadata_cache_actor cache;
};

/// Starts to listen. The response is the port, or an error whose context is the reason.
struct open_listener {};

/// Starts the listener on a thread of its own. Errors: io_error if the thread cannot start.
result<caf::actor> spawn_registry_listener(caf::actor_system& system, const listener_settings& settings,
                                           const admin::admin_environment& environment);

} // namespace troupe::registry

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::registry::open_listener)
