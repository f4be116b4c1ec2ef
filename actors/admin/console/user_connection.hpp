// In-process Kafka connections of one user, for one request. Unlike connect_in_node(), it polls no metadata.
#pragma once

#include "actors/admin/console/relay.hpp"
#include "actors/remote/native_link.hpp"
#include "actors/remote/request_router.hpp"

namespace troupe::admin {

constexpr auto console_client_id = "troupe-console";

class user_connection {
public:
  user_connection(const console_backend& backend, security::principal user) {
    user.is_console = true;
    access_.views = caf::actor_cast<view_source>(backend.relay);
    access_.requests =
        remote::spawn_request_router(access_.system(), {{.client_id = console_client_id},
                                                        {remote::any_native_broker()},
                                                        remote::native_links(backend.native_listener, std::move(user)),
                                                        access_.views});
  }
  ~user_connection() { caf::anon_send_exit(access_.requests, caf::exit_reason::user_shutdown); }
  user_connection(const user_connection&) = delete;
  user_connection& operator=(const user_connection&) = delete;

  const cluster_access& access() const { return access_; }

private:
  cluster_access access_;
};

} // namespace troupe::admin
