// In-process Kafka connections of one user, for one request. It polls no metadata, unless a consumer needs that.
#pragma once

#include "actors/admin/console/relay.hpp"
#include "actors/remote/cluster_connection.hpp"
#include "actors/remote/native_link.hpp"
#include "actors/remote/request_router.hpp"

namespace troupe::admin {

constexpr auto console_client_id = "troupe-console";

class user_connection {
public:
  user_connection(const console_backend& backend, security::principal user, bool may_consume = false) {
    user.is_console = true;
    access_.views = caf::actor_cast<view_source>(backend.relay);
    access_.requests =
        remote::spawn_request_router(access_.system(), {{.client_id = console_client_id},
                                                        {remote::any_native_broker()},
                                                        remote::native_links(backend.native_listener, user),
                                                        access_.views});
    if (may_consume)
      access_.views = consumer_views_ = access_.system().spawn(views_on_demand, backend.native_listener, user);
  }
  ~user_connection() {
    caf::anon_send_exit(access_.requests, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(consumer_views_, caf::exit_reason::user_shutdown);
  }
  user_connection(const user_connection&) = delete;
  user_connection& operator=(const user_connection&) = delete;

  const cluster_access& access() const { return access_; }

private:
  /// The relay's views have no routes to partitions, and those of a gateway cost an actor for each partition.
  static view_source::behavior_type
  views_on_demand(view_source::stateful_pointer<std::optional<remote::cluster_connection>> self,
                  const caf::actor& listener, const security::principal& user) {
    return {[=](const view_subscription& subscription) {
      if (!self->state)
        self->state = remote::connect_in_node(self->system(), listener, user, console_client_id);
      self->send(self->state->access().views, subscription);
    }};
  }

  cluster_access access_;
  view_source consumer_views_;
};

} // namespace troupe::admin
