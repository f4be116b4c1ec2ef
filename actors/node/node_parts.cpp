#include "actors/node/node_parts.hpp"

#include "actors/node/node_health_checks.hpp"
#include "actors/node/node_memory.hpp"
#include "actors/node/node_peers.hpp"
#include "actors/storage/disk_scheduler.hpp"
#include "config/node/admin_listener.hpp"
#include "config/node/broker_settings.hpp"
#include "runtime/base/random.hpp"
#include "runtime/raft/membership.hpp"
#include "runtime/recovery/markers.hpp"

#include <algorithm>
#include <future>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

std::array<std::uint8_t, 16> random_id(random_source& random) {
  std::array<std::uint8_t, 16> id;
  for (auto& byte : id)
    byte = static_cast<std::uint8_t>(random.next());
  id[0] |= 1; // never all zeros
  return id;
}

storage::data_directory_options directory_options(const config::node_options& options, const node_ports& ports) {
  random_source random{ports.seed};
  storage::data_directory_options wanted;
  wanted.path = options.data_directory;
  wanted.node = node_id{options.node_id};
  wanted.fresh_directory_id = random_id(random);
  if (!has_peers(options)) // with peers it is theirs to know
    wanted.fresh_cluster_id = topic_id{random_id(random)}.to_string();
  wanted.journal.file_size_bytes = static_cast<std::uint64_t>(options.journal_file_bytes);
  wanted.journal.files_max = static_cast<std::size_t>(options.journal_files);
  wanted.journal.group_max_bytes = ports.sizes.journal_group_max_bytes;
  wanted.segments = ports.sizes.segments;
  // Records never fill the disk: what deletes them is written before it frees anything.
  wanted.journal.disk_reserve_bytes = wanted.segments.disk_reserve_bytes = wanted.journal.file_size_bytes / 2;
  return wanted;
}

void share_disk(node_sizes& sizes, const clock_port& clock) {
  auto scheduler = make_disk_scheduler(clock);
  sizes.segments.scheduler = sizes.reading.scheduler = sizes.compaction.scheduler = scheduler;
  sizes.log.prefers_bypass = [scheduler] { return scheduler->prefers_bypass(); };
  // These syncs run concurrently, whereas syncfs also waits for the dirty pages of other processes.
  sizes.segments.sync_each_max = std::min<std::size_t>(64, sizes.segments.open_files_max);
}

void log_report(const std::string& path, const storage::recovery_report& report) {
  for (auto& damage : report.damage)
    spdlog::error("storage: {}", damage);
  if (report.rebuilt)
    spdlog::warn("storage: the checkpoint of {} was damaged; it was rebuilt from the segments", path);
  if (!report.direct)
    spdlog::warn("storage: the file system of {} has no direct I/O: writes go through the page cache, synced", path);
  spdlog::info("storage: {}: {} batches from {} MiB of journal", path, report.replayed_batches,
               report.journal_bytes / limits::mib);
}

storage_metrics_ptr first_metrics(const storage::recovery_report& report, std::int64_t duration_ns) {
  auto metrics = std::make_shared<storage_metrics>();
  metrics->recovery_replayed_batches.set(static_cast<std::int64_t>(report.replayed_batches));
  metrics->recovery_replayed_bytes.set(static_cast<std::int64_t>(report.journal_bytes));
  metrics->recovery_duration_ns.set(duration_ns);
  return metrics;
}

/// A node without peers would wait forever for the other voters that its metadata log names.
result<void> check_voters_reachable(const config::node_options& options, const raft::restored& stored) {
  if (has_peers(options))
    return {};
  auto members = stored.snap.members;
  for (const auto& entry : stored.entries)
    if (entry.kind == raft::entry_kind::members && entry.at.index > stored.snap.at.index)
      members = raft::decode_membership(entry.payload.view()).value_or(members);
  std::string others;
  for (const auto& voter : members.voters)
    if (voter.node != node_id{options.node_id})
      others += (others.empty() ? "" : ", ") + std::to_string(voter.node.value());
  if (others.empty())
    return {};
  return fail(errc::invalid_argument, options.data_directory + " belongs to a cluster with other controllers (nodes "
                                          + others + "), but this node has no peer listener: set peer_listener");
}

} // namespace

result<void> open_security(const config::node_options& options, node_ports& ports) {
  if (ports.security)
    return {};
  return security::node_security::create(options, *ports.clock).map([&](auto made) {
    ports.security = std::move(made);
  });
}

admin::admin_environment watch_of(const node_parts& parts) {
  admin::admin_environment watch;
  watch.clock = parts.ports.clock;
  watch.self = node_id{parts.options.node_id};
  watch.version = TROUPE_VERSION;
  watch.cluster->set(cluster_lineage::parse(parts.cluster_id).cluster_id);
  watch.data_directory = parts.options.data_directory;
  watch.own_thread = parts.ports.own_threads;
  watch.supervision = std::make_shared<supervision_log>(*parts.ports.clock);
  watch.security = parts.ports.security;
  // A broker reports its rules to the other nodes even if its own admin listener is off.
  auto listener = config::parse_admin_listener(parts.options.admin_listener, {}).value_or(std::nullopt);
  watch.access = admin::access_policy::of(listener.value_or(config::admin_address{}), parts.options);
  watch.failed_login_delay_ms = parts.options.connection_failed_authentication_delay_ms;
  return watch;
}

result<node_parts> open_node(const config::node_options& options, const node_ports& machine,
                             std::shared_ptr<storage::file_lock> lock) {
  const auto ports = with_watched_disks(machine, options);
  node_parts parts;
  parts.options = options;
  parts.ports = ports;
  auto& pools = parts.ports.pools;
  if (!pools)
    pools = std::make_shared<node_memory>(options, *ports.clock);
  pools->limit(parts.ports.sizes);
  if (auto opened = open_security(options, parts.ports); !opened)
    return fail(std::move(opened));
  auto defaults = metadata::topic_defaults::make(broker_settings_of(options));
  if (!defaults)
    return fail(std::move(defaults));
  parts.defaults = std::move(*defaults);
  if (auto may = recovery::check_may_start(*ports.files, options.data_directory); !may)
    return fail(std::move(may));
  auto begin_ns = ports.clock->monotonic_ns();
  auto before = storage::read_meta(*ports.files, options.data_directory);
  if (!before && before.error() != errc::not_found) // once more: a disk that fails once has lost nothing
    before = storage::read_meta(*ports.files, options.data_directory);
  if (before && before->metadata_level != 0)
    if (auto mismatch =
            metadata::feature_mismatch(node_id{options.node_id}, metadata::supported_features(),
                                       {{std::string{metadata::metadata_version_feature}, before->metadata_level}}))
      return fail(errc::wrong_format, options.data_directory + ": " + *mismatch);
  // The disk takes its time for each of them, but not longer for both at once.
  std::future<result<raft_start>> opened_raft;
  if (ports.own_threads)
    share_disk(parts.ports.sizes, *ports.clock);
  auto wanted = directory_options(options, parts.ports);
  wanted.lock = std::move(lock);
  wanted.when_owned = [&] {
    opened_raft =
        std::async(ports.own_threads ? std::launch::async | std::launch::deferred : std::launch::deferred, [&] {
          return open_raft(*ports.files, options.data_directory + "/metadata", quorum_of(options, ports.seed));
        });
  };
  auto directory = storage::open_data_directory(*ports.files, std::move(wanted));
  if (!directory)
    return fail(std::move(directory));
  log_report(options.data_directory, directory->report);
  parts.storage_metrics = first_metrics(directory->report, ports.clock->monotonic_ns() - begin_ns);
  parts.storage_metrics->scheduler = parts.ports.sizes.segments.scheduler;
  auto raft = opened_raft.get();
  if (!raft)
    return fail(std::move(raft));
  if (auto reachable = check_voters_reachable(options, raft->restored); !reachable)
    return fail(std::move(reachable));
  parts.cluster_id = directory->meta.cluster_id;
  // A directory knows its cluster only since its broker was registered: whoever had lost everything, and died before
  // that, has still to say so.
  parts.storage_kept = before.has_value() && !before->cluster_id.empty() && directory->report.damage.empty()
                       && !directory->report.damage_untold;
  parts.last_epoch = metadata::broker_epoch{directory->meta.broker_epoch};
  parts.watch = watch_of(parts);
  parts.raft = std::make_shared<raft_start>(std::move(*raft));
  parts.lock = std::move(directory->lock);
  parts.journal = std::move(directory->journal);
  parts.segments = std::move(directory->segments);
  parts.recovered = std::make_shared<recovered_partitions>(std::move(directory->partitions));
  parts.cache = pools->cache;
  pools->disk->full_since_ns = 0; // of an earlier incarnation
  parts.storage_metrics->wait = pools->disk;
  return parts;
}

} // namespace troupe
