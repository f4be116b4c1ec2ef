#include "actors/node/node_watch.hpp"

#include "actors/node/node_memory.hpp"
#include "actors/node/node_peers.hpp"
#include "actors/node/node_tier.hpp"

#include "runtime/metrics/process.hpp"
#include "runtime/mirror/link_metrics.hpp"

namespace troupe {

namespace {

void collect_node(const admin::admin_environment& watch, metrics::sink& to) {
  if (to.family("troupe_node_info", metrics::family_kind::gauge, "Always 1; its labels say which node this is."))
    to.sample(
        {{"node", std::to_string(watch.self.value())}, {"version", watch.version}, {"cluster", watch.cluster->get()}},
        1);
  to.gauge("troupe_ready", "Whether clients are served.", watch.phase->load() == admin::node_phase::ready ? 1 : 0);
  to.gauge("troupe_quorum_has_leader", "Whether this node knows a leader of the metadata quorum.",
           watch.has_quorum->load() ? 1 : 0);
}

void collect_supervision(const supervision_log& log, metrics::sink& to) {
  auto totals = log.count();
  to.gauge("troupe_actors_waiting_for_restart", "Actors that failed and are waiting for their restart.",
           static_cast<double>(totals.waiting));
  if (to.family("troupe_actor_restarts_total", metrics::family_kind::counter, "Actors that failed and were restarted."))
    for (auto& [who, restarts] : log.restarts_by_kind())
      to.sample({{"supervisor", who.first}, {"actor", who.second}}, static_cast<double>(restarts));
}

} // namespace

void watch_process(admin::admin_environment watch) {
  auto registry = std::exchange(watch.registry, nullptr); // which keeps this alive, and not the other way round
  registry->add([watch = std::move(watch)](metrics::sink& to) {
    collect_node(watch, to);
    collect_supervision(*watch.supervision, to);
    watch.partitions->collect_topics(to);
    watch.corruption->collect(to);
  });
  registry->add(metrics::collect_process);
}

void watch_node(const node_parts& parts, std::shared_ptr<kafka::kafka_metrics> kafka,
                std::shared_ptr<const kafka::byte_budget> budget, coordinator_metrics_ptr coordinators,
                peer::peer_metrics_ptr peers) {
  auto& registry = *parts.watch.registry;
  watch_process(parts.watch);
  registry.add([board = parts.watch.links, self = parts.watch.self, clock = parts.ports.clock](metrics::sink& to) {
    mirror::collect_link_metrics(*board, self, clock->monotonic_ns() / ns_per_ms, to);
  });
  registry.add([certificates = parts.ports.certificates](metrics::sink& to) { certificates->collect(to); });
  registry.add(
      [pools = parts.ports.pools, tier = parts.ports.tier](metrics::sink& to) { pools->collect(tier.get(), to); });
  watch_tier(parts);
  registry.add(
      [kafka = std::move(kafka), budget = std::move(budget)](metrics::sink& to) { kafka->collect(*budget, to); });
  registry.add(
      [storage = parts.storage_metrics, cache = parts.cache](metrics::sink& to) { storage->collect(*cache, to); });
  registry.add([coordinators = std::move(coordinators)](metrics::sink& to) { coordinators->collect(to); });
  if (has_peers(parts.options))
    registry.add([peers = std::move(peers)](metrics::sink& to) { peers->collect(to); });
}

} // namespace troupe
