#include "actors/node/node_directories.hpp"

#include "actors/broker/data_directory.hpp"
#include "actors/node/node_peers.hpp"
#include "actors/storage/disk_scheduler.hpp"
#include "config/node/data_directories.hpp"
#include "runtime/base/cluster_lineage.hpp"
#include "runtime/base/random.hpp"

#include <future>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

/// The locks of all directories, which the node passes from incarnation to incarnation as one.
struct directory_locks final : storage::file_lock {
  std::shared_ptr<storage::file_lock> first;
  std::map<std::string, std::shared_ptr<storage::file_lock>> extra; ///< by path
};

std::array<std::uint8_t, 16> random_id(random_source& random) {
  std::array<std::uint8_t, 16> id;
  for (auto& byte : id)
    byte = static_cast<std::uint8_t>(random.next());
  id[0] |= 1; // never all zeros
  return id;
}

/// An extra directory has it without the lineage, because `troupe recover` changes only the first directory.
std::string plain_cluster_id(const std::string& lineage) { return cluster_lineage::parse(lineage).cluster_id; }

directory_locks& locks_of(node_parts& parts) {
  if (auto* all = dynamic_cast<directory_locks*>(parts.lock.get()))
    return *all;
  auto all = std::make_shared<directory_locks>();
  all->first = std::exchange(parts.lock, all);
  return *all;
}

using opened_directories = std::vector<std::optional<storage::data_directory>>;

/// Recovers the online ones at the same time. Marks those that fail in `listed`.
result<opened_directories> recover_extras(node_parts& parts, const std::string& cluster_id,
                                          std::vector<directories::directory>& listed) {
  const auto& ports = parts.ports;
  auto begin_ns = ports.clock->monotonic_ns();
  std::vector<std::future<result<storage::data_directory>>> recoveries(listed.size());
  for (std::size_t i = 1; i < listed.size(); ++i) {
    auto& extra = parts.extra_directories.emplace_back(extra_directory{listed[i].path});
    if (!listed[i].is_online())
      continue;
    extra.sizes =
        directory_share_of(ports.sizes, parts.options, ports.own_threads ? make_disk_scheduler(*ports.clock) : nullptr);
    auto wanted = directory_options(parts, i, extra.sizes);
    wanted.cluster_id = plain_cluster_id(cluster_id);
    wanted.lock = locks_of(parts).extra[extra.path];
    recoveries[i] = std::async(ports.own_threads ? std::launch::async | std::launch::deferred : std::launch::deferred,
                               [files = ports.files, wanted] { return storage::open_data_directory(*files, wanted); });
  }
  opened_directories opened(listed.size());
  for (std::size_t i = 1; i < listed.size(); ++i) {
    if (!recoveries[i].valid())
      continue;
    auto one = recoveries[i].get();
    if (!one && (one.error() == errc::in_use || one.error() == errc::busy))
      return fail(std::move(one));
    if (!one) {
      listed[i].state = directories::directory_state::failed;
      listed[i].failure = one.error().message();
      continue;
    }
    auto& extra = parts.extra_directories[i - 1];
    extra.metrics = report_recovery(*one, extra.sizes, ports.clock->monotonic_ns() - begin_ns);
    extra.journal = std::move(one->journal);
    extra.segments = std::move(one->segments);
    locks_of(parts).extra[extra.path] = std::move(one->lock);
    parts.storage_kept &= one->report.damage.empty() && !one->report.damage_untold;
    opened[i] = std::move(*one);
  }
  return opened;
}

/// Fills `parts.recovered` with the log of each replica from its home.
directories::replica_locations locate_replicas(node_parts& parts, storage::directory_survey survey,
                                               const std::vector<storage::data_directory*>& opened) {
  std::vector<std::map<topic_partition, offset>> ends(opened.size());
  for (std::size_t i = 0; i < opened.size(); ++i) {
    if (!opened[i])
      continue;
    survey.directories[i].id = topic_id{opened[i]->meta.directory_id};
    survey.directories[i].retired = std::move(opened[i]->removed);
    for (const auto& [name, log] : opened[i]->partitions)
      ends[i][name] = log.tail.empty() ? log.checkpoint.flushed_end : log.tail.back().facts.end();
  }
  directories::replica_locations locations{std::move(survey.directories)};
  locations.restore(survey.catalog, ends);
  parts.recovered = std::make_shared<recovered_partitions>();
  for (std::size_t i = 0; i < opened.size(); ++i) {
    if (!opened[i])
      continue;
    std::erase_if(opened[i]->partitions, [&](const auto& log) { return locations.find(log.first).home != i; });
    parts.recovered->merge(opened[i]->partitions);
  }
  return locations;
}

} // namespace

node_sizes directory_share_of(node_sizes sizes, const config::node_options& options,
                              const storage::io_scheduler_ptr& scheduler) {
  auto count = config::data_directories_of(options).size();
  sizes.reading.cache_bytes /= count;
  sizes.segments.last_blocks_bytes /= count;
  for (auto* files : {&sizes.reading.open_segments_max, &sizes.segments.open_files_max})
    *files = std::max<std::size_t>(*files / count, 1);
  if (!scheduler)
    return sizes;
  sizes.segments.scheduler = sizes.reading.scheduler = sizes.compaction.scheduler = scheduler;
  if (options.journal_directory.empty()) // on two volumes, the second write costs no bandwidth
    sizes.log.prefers_bypass = [scheduler] { return scheduler->prefers_bypass(); };
  // These syncs run concurrently, whereas syncfs also waits for the dirty pages of other processes.
  sizes.segments.sync_each_max = std::min<std::size_t>(64, sizes.segments.open_files_max);
  return sizes;
}

storage::data_directory_options directory_options(const node_parts& parts, std::size_t index, const node_sizes& sizes) {
  const auto& options = parts.options;
  random_source random{parts.ports.seed ^ (index << 48)};
  storage::data_directory_options wanted;
  wanted.path = config::data_directories_of(options).at(index);
  wanted.node = node_id{options.node_id};
  wanted.fresh_directory_id = random_id(random);
  if (!has_peers(options)) // with peers it is theirs to know
    wanted.fresh_cluster_id = new_cluster_id(options.cluster_id_prefix, topic_id{random_id(random)});
  wanted.journal.file_size_bytes = static_cast<std::uint64_t>(options.journal_file_bytes);
  wanted.journal.files_max = static_cast<std::size_t>(options.journal_files);
  // A small file gets smaller groups: a quarter of its size, in whole MiB.
  auto group_mib = std::max<std::size_t>(wanted.journal.file_size_bytes / 4 / limits::mib, 1);
  wanted.journal.group_max_bytes = std::min(sizes.journal_group_max_bytes, group_mib * limits::mib);
  wanted.segments = sizes.segments;
  // Records never fill the disk: what deletes them is written before it frees anything.
  wanted.journal.disk_reserve_bytes = wanted.segments.disk_reserve_bytes = wanted.journal.file_size_bytes / 2;
  if (options.is_broker()) // no other node writes to its journal, or moves it back when it stops
    wanted.journal_volume = options.journal_directory;
  if (index < parts.ports.disks.size())
    wanted.when_journal_placed = [disk = parts.ports.disks[index]](const auto& folder) { disk->watch_journal(folder); };
  wanted.is_extra = index > 0;
  if (wanted.is_extra) // older releases must refuse it
    wanted.metadata_level = metadata::lowest_served_level;
  return wanted;
}

storage_metrics_ptr report_recovery(const storage::data_directory& directory, const node_sizes& sizes,
                                    std::int64_t duration_ns) {
  const auto& path = directory.path;
  const auto& report = directory.report;
  for (auto& damage : report.damage)
    spdlog::error("storage: {}", damage);
  if (report.rebuilt)
    spdlog::warn("storage: the checkpoint of {} was damaged; it was rebuilt from the segments", path);
  if (!report.damaged_checkpoint.empty())
    spdlog::warn("storage: {}; the checkpoint is restored from its copy", report.damaged_checkpoint);
  if (!report.direct)
    spdlog::warn("storage: the file system of {} has no direct I/O: writes go through the page cache, synced", path);
  if (const auto& journal = directory.journal->options(); journal.anchor)
    spdlog::info("storage: the journal of {} is in {}", path, journal.directory);
  spdlog::info("storage: {}: {} batches from {} MiB of journal", path, report.replayed_batches,
               report.journal_bytes / limits::mib);
  auto metrics = std::make_shared<storage_metrics>();
  metrics->recovery_replayed_batches.set(static_cast<std::int64_t>(report.replayed_batches));
  metrics->recovery_replayed_bytes.set(static_cast<std::int64_t>(report.journal_bytes));
  metrics->recovery_duration_ns.set(duration_ns);
  metrics->scheduler = sizes.segments.scheduler;
  return metrics;
}

result<void> open_extra_directories(node_parts& parts, storage::data_directory& first,
                                    storage::directory_survey survey) {
  auto extras = recover_extras(parts, first.meta.cluster_id, survey.directories);
  if (!extras)
    return fail(std::move(extras));
  std::vector<storage::data_directory*> opened{&first};
  for (std::size_t i = 1; i < extras->size(); ++i)
    opened.push_back((*extras)[i] ? &*(*extras)[i] : nullptr);
  if (survey.has_older_copy)
    spdlog::warn("storage: an extra data directory is an older copy than the one that this node last used");
  parts.storage_kept &= !survey.has_older_copy;
  // What these leave behind when they fail is harmless, and removed at the next start.
  for (auto* one : opened)
    if (one && !survey.catalog.empty())
      static_cast<void>(parts.ports.files->remove_all(storage::staging_root(one->path)));
  if (opened.size() == 1 && !survey.catalog.empty())
    static_cast<void>(parts.ports.files->remove(directories::catalog_path(first.path)));
  parts.directories = std::make_shared<directory_board>(locate_replicas(parts, std::move(survey), opened));
  for (std::size_t i = 1; i < opened.size(); ++i) {
    auto one = parts.directories->lock()->directories()[i];
    if (!opened[i]) {
      spdlog::error("storage: the data directory {} has failed: {}; its {} replica(s) are offline", one.path,
                    one.failure, one.replicas);
      continue;
    }
    auto& extra = parts.extra_directories[i - 1];
    extra.metrics->large_read = parts.storage_metrics->large_read;
    extra.metrics->on_fatal_error = [board = parts.directories, i](const error& why) {
      fail_directory(*board, i, why.message());
    };
    parts.storage_metrics->others.push_back(extra.metrics);
  }
  return {};
}

result<void> register_extra_directories(const node_parts& parts, const std::string& cluster_id,
                                        std::int64_t broker_epoch) {
  for (std::size_t i = 1; i <= parts.extra_directories.size(); ++i) {
    if (!parts.directories->lock()->is_online(i))
      continue;
    const auto& path = parts.extra_directories[i - 1].path;
    auto joined =
        storage::join_cluster(*parts.ports.files, path, plain_cluster_id(cluster_id), broker_epoch).and_then([&] {
          // Without peers, an older copy of this directory is the best that there is.
          parts.directories->lock()->set_broker_epoch(i, has_peers(parts.options) ? broker_epoch : 0);
          return storage::forget_damage(*parts.ports.files, path);
        });
    if (!joined && joined.error() == errc::wrong_format)
      return joined;
    if (!joined && !storage::may_pass(joined.error()))
      fail_directory(*parts.directories, i, joined.error().message());
  }
  return {};
}

void collect_directories(const directory_board& board, metrics::sink& to) {
  auto all = board.summaries();
  std::set<std::string> paths;
  std::erase_if(all, [&](const auto& one) { return !paths.insert(one.path).second; });
  auto family = [&](std::string_view name, std::string_view help, auto value_of) {
    if (to.family(name, metrics::family_kind::gauge, help))
      for (const auto& one : all)
        if (const std::optional<std::uintmax_t> value = value_of(one))
          to.sample({{"directory", one.path}}, static_cast<double>(*value));
  };
  auto space = [](std::optional<std::uint64_t> directories::directory_condition::*part) {
    return [part](const directory_board::summary& one) { return one.responds() ? one.condition.*part : std::nullopt; };
  };
  family("troupe_data_directory_online", "1 while the data directory works, 0 once it has failed.",
         [](const auto& one) { return one.is_online ? 1u : 0u; });
  family("troupe_data_directory_cordoned", "1 while cordoned.log.dirs keeps new replicas out of the data directory.",
         [](const auto& one) { return one.condition.is_cordoned ? 1u : 0u; });
  family("troupe_data_directory_set_aside_bytes",
         "Bytes of records that the node has set aside, and deletes after a day.",
         [](const auto& one) { return one.condition.set_aside_bytes; });
  family("troupe_data_directory_replicas", "Replicas in the data directory; in a failed one they are offline.",
         [](const auto& one) { return one.replicas; });
  family("troupe_data_directory_future_replicas", "Replicas that are moving into the data directory.",
         [](const auto& one) { return one.futures; });
  family("troupe_data_directory_size_bytes", "Size of each data directory's file system.",
         space(&directories::directory_condition::size_bytes));
  family("troupe_data_directory_available_bytes", "Free space on each data directory's file system.",
         space(&directories::directory_condition::available_bytes));
  const auto& first = all.front().condition;
  if (first.size_bytes && first.available_bytes) {
    to.gauge("troupe_disk_size_bytes", "Size of the data directory's file system.",
             static_cast<double>(*first.size_bytes));
    to.gauge("troupe_disk_available_bytes", "Free space on the data directory's file system.",
             static_cast<double>(*first.available_bytes));
  }
  if (to.family("troupe_journal_volume_available_bytes", metrics::family_kind::gauge,
                "Free space on the file system of journal_directory, if that is set.")
      && first.journal_available_bytes)
    to.sample({}, static_cast<double>(*first.journal_available_bytes));
}

} // namespace troupe
