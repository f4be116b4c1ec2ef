#include "actors/node/node_monitoring.hpp"

#include "actors/monitoring/metrics_sampler.hpp"
#include "actors/node/node_directories.hpp"
#include "actors/supervision/tree.hpp"
#include "config/node/admin_listener.hpp"

namespace troupe {

void start_monitoring(caf::actor_system& system, supervision::supervisor& root, const node_parts& parts,
                      const node_shared& shared, const metadata_actors& cluster) {
  const auto& options = parts.options;
  if (!parts.ports.open_listeners || options.admin_listener == config::admin_listener_off)
    return;
  monitoring::sampler_settings settings;
  settings.self = node_id{options.node_id};
  settings.clock = parts.ports.clock;
  settings.cache = cluster.cache;
  settings.native_listener = cluster.native_listener;
  settings.interval = std::chrono::milliseconds{options.metrics_group_interval_ms};
  settings.groups_max = static_cast<std::size_t>(options.metrics_groups_max);
  settings.is_ready = [phase = parts.watch.phase] { return phase->load() == admin::node_phase::ready; };
  settings.has_groups = [all = shared.group_metrics] { return all->groups.value() > 0; };
  if (options.is_broker())
    settings.groups = {shared.group_metrics, &shared.group_metrics->by_group};
  auto& registry = *parts.watch.registry;
  registry.add([board = parts.directories](metrics::sink& to) { collect_directories(*board, to); });
  registry.add([isr = settings.isr](metrics::sink& to) { isr->collect(to); });
  registry.add([actors = settings.actors, board = shared.workers, self = options.node_id](metrics::sink& to) {
    for (const auto& report : board->reports())
      if (report.node == self) {
        actors->update(report.instances);
        actors->update_standbys(report.standbys);
      }
    actors->collect(to);
  });
  root.add(supervision::tree::metrics_sampler, {.start = [&system, settings]() -> result<caf::actor> {
             return monitoring::spawn_metrics_sampler(system, settings);
           }});
}

} // namespace troupe
