#include "actors/node/node_http.hpp"

#include "actors/http_listener/http_listener.hpp"
#include "actors/node/declared_names.hpp"
#include "actors/node/node_listeners.hpp"
#include "actors/node/node_memory.hpp"
#include "config/node/http_listener.hpp"

namespace troupe {

namespace {

/// Of each of the listener's pools. The record cache gives way when they are used.
std::size_t http_pool_bytes(const memory::memory_plan& plan) {
  return std::clamp(static_cast<std::size_t>(plan.budget_bytes) / 32, 8 * limits::mib, 128 * limits::mib);
}

http_listener::listener_settings http_settings_of(const node_parts& parts, const config::admin_address& where) {
  const auto& options = parts.options;
  http_listener::listener_settings settings;
  settings.address = {host_to_bind({where.host, where.port}, options), where.port};
  settings.tls = admin_tls_of(where, options);
  if (settings.tls)
    settings.tls->owner = "http_listener";
  parts.ports.certificates->follow("http", settings.tls);
  settings.requires_login = config::admin_requires_login(where, config::client_rules_of(options));
  settings.allowed_hosts = where.host + ',' + options.admin_allowed_hosts;
  for (const auto& listener : options.listeners)
    settings.allowed_hosts += ',' + (listener.advertised_host.empty() ? listener.host : listener.advertised_host);
  settings.allowed_origins = config::http_origins(options).value_or(std::vector<std::string>{});
  settings.connections_max = parts.ports.descriptors.http_connections;
  settings.spare_connections = parts.ports.descriptors.http_spare_connections;
  settings.pool_bytes = http_pool_bytes(parts.ports.pools->plan);
  settings.drain_time = stage_timeout_of(options) / 2;
  settings.node = parts.watch;
  if (const auto& declared = parts.ports.declared) {
    settings.declared_topics = declared->topics;
    settings.declared_actors = declared->actors;
  }
  return settings;
}

} // namespace

supervision::child_options http_child_of(node_supervisor_actor::pointer root, const node_parts& parts,
                                         const node_shared& shared, const metadata_actors& cluster,
                                         const std::function<void(const std::string&)>& fail) {
  auto where = config::http_address(parts.options);
  if (!where || !parts.ports.open_listeners)
    return {};
  auto settings = http_settings_of(parts, *where);
  settings.connections_max_from = [limits = shared.connection_limits](const auto& host) {
    return limits->most_from(host);
  };
  settings.cache = cluster.cache;
  settings.native_listener = cluster.native_listener;
  parts.watch.registry->add([all = settings.metrics](metrics::sink& to) { all->collect(to); });
  auto on_error = [fail, address = config::written_address(where->host, where->port)](const caf::error& why) {
    if (why != caf::sec::request_receiver_down) // otherwise it is restarted
      fail("http_listener cannot listen at " + address + ": the port is in use or the address is not this machine's");
  };
  auto start = [root, settings, on_error] {
    auto listener = http_listener::spawn_http_listener(root->system(), settings);
    if (listener)
      root->request(*listener, caf::infinite, http_listener::open_listener{}).then([](std::uint16_t) {}, on_error);
    return listener;
  };
  return {.start = start,
          .stop = [](const caf::actor& listener) { caf::anon_send(listener, http_listener::drain_listener{}); }};
}

} // namespace troupe
