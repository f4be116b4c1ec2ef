#include "actors/remote/cluster_connection.hpp"

#include "actors/interface/metadata_watch.hpp"
#include "actors/remote/gateway.hpp"
#include "actors/remote/native_link.hpp"
#include "actors/remote/request_router.hpp"

namespace troupe::remote {

cluster_connection::cluster_connection(caf::actor_system& system, gateway_settings settings) {
  auto root = system.spawn(gateway, settings);
  auto router = spawn_request_router(system, {settings.options, settings.servers, settings.open, root});
  access_.reset(new cluster_access{root, root, root, nullptr, router}, [](const cluster_access* owned) {
    caf::anon_send_exit(owned->requests, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(owned->views, caf::exit_reason::user_shutdown);
    delete owned;
  });
}

cluster_connection connect_in_node(caf::actor_system& system, const caf::actor& listener,
                                   const security::principal& principal) {
  return connect_in_node(system, listener, principal, remote_options{}.client_id);
}

cluster_connection connect_in_node(caf::actor_system& system, const caf::actor& listener,
                                   const security::principal& principal, std::string client_id) {
  gateway_settings settings;
  settings.options.client_id = std::move(client_id);
  settings.servers = {any_native_broker()};
  settings.open = native_links(listener, principal);
  settings.options.reconnect_backoff_max_ms = 200;
  // The node tells it of each change, including a broker that hangs.
  settings.watch = std::make_shared<metadata_watch>();
  settings.options.metadata_max_age_ms = 30'000;
  settings.options.fetch_max_wait_ms = 5'000;
  return {system, std::move(settings)};
}

} // namespace troupe::remote
