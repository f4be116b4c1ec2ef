#include "actors/node/node_monitoring.hpp"

#include "actors/monitoring/metrics_sampler.hpp"
#include "actors/node/node_directories.hpp"
#include "actors/supervision/tree.hpp"
#include "config/node/admin_listener.hpp"

#include <filesystem>

namespace troupe {

namespace {

void collect_disk_space(const std::string& directory, metrics::sink& to) {
  std::error_code failed;
  auto space = std::filesystem::space(directory, failed);
  if (failed)
    return;
  to.gauge("troupe_disk_size_bytes", "Size of the data directory's file system.", static_cast<double>(space.capacity));
  to.gauge("troupe_disk_available_bytes", "Free space on the data directory's file system.",
           static_cast<double>(space.available));
}

void collect_journal_space(const std::string& volume, metrics::sink& to) {
  if (!to.family("troupe_journal_volume_available_bytes", metrics::family_kind::gauge,
                 "Free space on the file system of journal_directory, if that is set."))
    return;
  std::error_code failed;
  if (const auto space = std::filesystem::space(volume, failed); !failed)
    to.sample({}, static_cast<double>(space.available));
}

} // namespace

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
  registry.add(std::bind_front(collect_disk_space, options.data_directory));
  registry.add(std::bind_front(collect_journal_space, options.journal_directory));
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
