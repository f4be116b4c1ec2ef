// Serves health, metrics, JSON and the console over HTTP on one address.
#pragma once

#include "actors/admin/pages.hpp"
#include "actors/http/server.hpp"

namespace troupe::admin {

struct admin_settings {
  std::string host = "127.0.0.1";
  std::uint16_t port = 9644;        ///< 0: the system chooses
  std::size_t connections_max = 64; ///< health probes have half as many more
  std::string allowed_hosts{};      ///< besides `host`: see is_own_host
  std::optional<net::tls_settings> tls{};
};

/// Starts to listen. The answer is the port, or an error.
struct open_admin_listener {};

struct admin_site;

class admin_listener_state {
public:
  admin_listener_state(caf::event_based_actor* self, loop_ptr loop, const admin_settings& settings,
                       const admin_environment& environment);
  ~admin_listener_state();

  caf::behavior start();
  const http::server& server() const noexcept { return server_; }

private:
  caf::result<std::uint16_t> open();

  caf::event_based_actor* self_;
  std::shared_ptr<admin_site> site_;
  http::server server_;
};

using admin_listener_actor = http::loop_actor<admin_listener_state>;

/// Starts the listener on a thread of its own. It handles open_admin_listener (answers uint16_t), view_update and
/// environment_update, and ends if admin_pages does. Errors: io_error if the thread cannot start.
result<caf::actor> spawn_admin_listener(caf::actor_system& system, const admin_settings& settings,
                                        const admin_environment& environment);

} // namespace troupe::admin

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::admin::open_admin_listener)
