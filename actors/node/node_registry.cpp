#include "actors/node/node_registry.hpp"

#include "actors/node/node_listeners.hpp"
#include "actors/partition/features/schemas/schema_verifier.hpp"
#include "actors/registry/router.hpp"
#include "actors/registry_listener/registry_listener.hpp"
#include "actors/supervision/tree.hpp"
#include "actors/tier/actor_store.hpp"
#include "actors/tier/tier_service.hpp"
#include "config/node/registry_listener.hpp"
#include "runtime/base/random.hpp"
#include "runtime/tier/id_mark.hpp"

namespace troupe {

namespace {

constexpr std::size_t schema_threads = 4;

/// An id_mark whose completions run in the shard.
struct shard_mark {
  shard_mark(const tier_resources& node, const shard_context& shard, caf::actor_addr self,
             std::function<void()> on_progress)
      : store(*node.store, std::move(self), std::move(on_progress)), ports{store, *shard.clock, node.options,
                                                                           *node.board},
        core(ports, shard.image->cluster_id()) {}

  actor_store store;
  tier::tier_ports ports;
  tier::id_mark core;
};

registry::mark_opener mark_opener_of(const std::shared_ptr<tier_resources>& node) {
  if (!node)
    return {};
  return [node](const shard_context& shard, caf::actor_addr self, std::function<void()> on_progress) {
    auto mark = std::make_shared<shard_mark>(*node, shard, std::move(self), std::move(on_progress));
    return [node, mark](std::int32_t committed_id) {
      mark->core.advance(committed_id, mark->ports.now_ms() < node->may_remove_until_ms);
      return registry::mark_status{mark->core.stored_id(), mark->core.is_awaited(), mark->core.due_ms()};
    };
  };
}

void start_registry_listener(node_supervisor_actor::pointer root, supervision::supervisor& children,
                             const node_parts& parts, const metadata_actors& cluster,
                             const config::admin_address& where, const std::function<void(const std::string&)>& fail) {
  const auto& options = parts.options;
  registry::listener_settings settings{where,
                                       admin_tls_of(where, options),
                                       parts.ports.descriptors.registry_connections,
                                       options.admin_allowed_hosts,
                                       config::admin_requires_login(where, config::client_rules_of(options)),
                                       cluster.cache};
  parts.ports.certificates->follow("schema_registry", settings.tls);
  auto on_error = [fail, address = config::written_address(where.host, where.port)](const caf::error& why) {
    if (why != caf::sec::request_receiver_down) // otherwise it is restarted
      fail("schema_registry_listener cannot listen at " + address
           + ": the port is in use or the address is not this machine's");
  };
  auto start = [root, settings, environment = parts.watch, on_error] {
    auto listener = registry::spawn_registry_listener(root->system(), settings, environment);
    if (listener)
      root->request(*listener, caf::infinite, registry::open_listener{}).then([](std::uint16_t) {}, on_error);
    return listener;
  };
  children.add(supervision::tree::registry_listener, {.start = start});
}

} // namespace

std::function<void(const node_access&)> start_registry(node_supervisor_actor::pointer root,
                                                       supervision::supervisor& children, const node_parts& parts,
                                                       const node_shared& shared, const metadata_actors& cluster,
                                                       const std::function<void(const std::string&)>& fail) {
  auto where = config::registry_address(parts.options);
  if (!where)
    return nullptr;
  auto& system = root->system();
  auto gateway = parts.watch.schemas;
  parts.watch.registry->add([gateway](metrics::sink& to) { gateway->collect(to); });
  // Calls also come from the console and from other nodes, so this listener's TLS says nothing about them.
  auto requires_login =
      config::admin_requires_login({.insecure = where->insecure}, config::client_rules_of(parts.options));
  const registry::router_settings routing{
      node_id{parts.options.node_id},
      cluster.gate,
      cluster.cache,
      cluster.controller,
      std::make_shared<shard_directory>(),
      {parts.ports.security, requires_login,
       std::make_shared<registry::job_queue>(system, parts.ports.own_threads ? schema_threads : 0)}};
  auto start_router = [&system, gateway, routing] {
    auto router = registry::spawn_registry_router(system, routing);
    gateway->connect([to = router.address()](registry::pending_ptr pending) {
      caf::anon_send(caf::actor_cast<caf::actor>(to), registry::call_message{std::move(pending)});
    });
    return router;
  };
  children.add(supervision::tree::registry_router, {.start = start_router});
  if (parts.ports.open_listeners)
    start_registry_listener(root, children, parts, cluster, *where, fail);
  shard_host_settings host;
  host.topic_replicas = parts.options.offsets_topic_replication_factor;
  host.directory = routing.directory;
  host.controller = cluster.controller;
  host.cache = cluster.cache;
  host.seed = parts.ports.seed + cluster.incarnation.value();
  host.clock = parts.ports.clock;
  host.lease = cluster.gate ? shared.lease : nullptr;
  host.supervision = parts.watch.supervision;
  return [&system, &children, host, rules = routing.rules, metrics = gateway->shard,
          open_mark = mark_opener_of(parts.ports.tier)](const node_access& access) mutable {
    host.partitions = access.partitions;
    auto start = [&system, host, rules, metrics, open_mark]() mutable {
      host.seed = random_source{host.seed}.next();
      return registry::spawn_registry_host(system, host, rules, metrics, open_mark);
    };
    children.add(supervision::tree::registry_host, {.start = start});
  };
}

std::shared_ptr<schema_id_source> schema_id_source_of(const node_parts& parts) {
  auto gateway = parts.watch.schemas;
  if (!gateway)
    return nullptr;
  return std::make_shared<schema_id_source>(schema_id_source{[gateway](registry::request what, auto done) {
    gateway->submit(std::move(what), security::principal::internal(), std::move(done));
  }});
}

} // namespace troupe
