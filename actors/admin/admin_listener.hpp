// Serves health, metrics, JSON and the console over HTTP on one address.
#pragma once

#include "actors/admin/admin_connection.hpp"
#include "actors/interface/accept_pause.hpp"

#include <optional>
#include <set>

namespace troupe::admin {

struct admin_settings {
  std::string host = "127.0.0.1";
  std::uint16_t port = 9644; ///< 0: the system chooses
  std::size_t connections_max = 64;
  std::string allowed_hosts{}; ///< besides `host`: see is_own_host
  std::optional<net::tls_settings> tls{};
};

/// Starts to listen. The answer is the port, or an error.
struct open_admin_listener {};

struct admin_listener_state {
  static inline const char* name = "admin_listener";

  admin_listener_state() = default; // no aggregate: CAF would pass itself as the first member

  admin_settings settings;
  admin_environment environment;
  pages_actor pages;
  std::set<caf::actor> connections;
  std::optional<caf::io::accept_handle> doorman;
  accept_pause pause;
  std::optional<caf::error> ends_with; ///< set: it ends once its connections have
  net::tls_context_ptr tls;
  bool is_full = false; ///< a refusal has been logged since the listener was last uncrowded
};

using admin_listener_actor = caf::stateful_actor<admin_listener_state, io_actor>;

/// Handles open_admin_listener (answers uint16_t), view_update, environment_update. If whoever makes its pages ends, so
/// does it.
caf::behavior admin_listener(admin_listener_actor* self, admin_settings settings, admin_environment environment);

} // namespace troupe::admin

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::admin::open_admin_listener)
