#include "actors/node/node_parts.hpp"

#include "actors/node/node_directories.hpp"
#include "actors/node/node_health_checks.hpp"
#include "actors/node/node_memory.hpp"
#include "actors/node/node_peers.hpp"
#include "actors/node/node_tier.hpp"
#include "actors/partition/features/caching/cached_topics.hpp"
#include "actors/registry/gateway.hpp"
#include "actors/storage/disk_scheduler.hpp"
#include "actors/tier/tier_service.hpp"
#include "config/node/admin_listener.hpp"
#include "config/node/broker_settings.hpp"
#include "config/node/data_directories.hpp"
#include "runtime/mirror/link_board.hpp"
#include "runtime/monitoring/checked_clock.hpp"
#include "runtime/raft/membership.hpp"
#include "runtime/recovery/markers.hpp"

#include <algorithm>
#include <deque>
#include <future>
#include <span>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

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

/// Of a log that cannot be decoded, the maximum: the node reports that when it replays the log.
std::int64_t last_broker_epoch_in(const raft::restored& stored) {
  auto image = stored.snap.state.empty() ? metadata::metadata_image::empty()
                                         : metadata::decode_snapshot(stored.snap.state.view());
  if (!image)
    return INT64_MAX;
  auto last = (*image)->last_broker_epoch();
  for (const auto& entry : stored.entries) {
    if (entry.kind == raft::entry_kind::members || entry.payload.empty())
      continue;
    auto records = metadata::decode(entry.payload.view());
    if (!records)
      return INT64_MAX;
    for (const auto& one : *records)
      if (const auto* registered = std::get_if<metadata::register_broker_record>(&one))
        last = std::max(last, registered->epoch);
  }
  return last.value();
}

/// A node removes the replicas of topics that its metadata lack. Without peers, nothing else has those metadata.
result<void> check_metadata_cover_data(const node_parts& parts, const storage::data_directory& first,
                                       const raft::restored& stored) {
  if (has_peers(parts.options))
    return {};
  if (!first.partitions.empty() && stored.entries.empty() && stored.snap.state.empty())
    return fail(errc::invalid_argument, first.path
                                            + " holds replicas, but its metadata log is missing: restore the whole "
                                              "directory from a backup, or empty it");
  for (const auto paths = config::data_directories_of(parts.options); const auto& path : std::span{paths}.subspan(1)) {
    auto meta = storage::read_meta(*parts.ports.files, path);
    if (meta && meta->broker_epoch > last_broker_epoch_in(stored))
      return fail(errc::invalid_argument, path + " is newer than the metadata log in " + first.path
                                              + ": restore all data directories from the same backup, or empty "
                                              + path);
  }
  return {};
}

bool is_copied(const storage::file_system& files, const storage::data_directory& directory) {
  const auto noted = directory.meta.lock_inode;
  return noted != 0 && noted != files.identity(directory.path + "/lock").inode;
}

/// A directory knows its cluster only since its broker was registered: whoever had lost everything, and died before
/// that, has still to say so.
void note_history(node_parts& parts, const storage::data_directory& directory, bool knew_cluster) {
  parts.cluster_id = directory.meta.cluster_id;
  parts.storage_kept = knew_cluster && directory.report.damage.empty() && !directory.report.damage_untold;
  parts.last_epoch = metadata::broker_epoch{directory.meta.broker_epoch};
  parts.stored_level = std::max(parts.stored_level, metadata::metadata_level{directory.meta.metadata_level});
  parts.is_copy = is_copied(*parts.ports.files, directory);
}

result<void> open_directories(node_parts& parts, std::shared_ptr<storage::file_lock> lock) {
  const auto& options = parts.options;
  const auto& ports = parts.ports;
  auto begin_ns = ports.clock->monotonic_ns();
  auto before = storage::read_meta(*ports.files, options.data_directory);
  if (!before && before.error() != errc::not_found) // once more: a disk that fails once has lost nothing
    before = storage::read_meta(*ports.files, options.data_directory);
  if (before && before->metadata_level != 0)
    if (auto mismatch =
            metadata::feature_mismatch(node_id{options.node_id}, metadata::supported_features(),
                                       {{std::string{metadata::metadata_version_feature}, before->metadata_level}}))
      return fail(errc::wrong_format, options.data_directory + ": " + *mismatch);
  auto survey_with = [&](const storage::directory_meta* first) {
    return storage::survey_directories(*ports.files, config::data_directories_of(options), first,
                                       node_id{options.node_id}, has_peers(options));
  };
  auto is_readable = before || before.error() == errc::not_found; // if not, opening it says why
  if (auto checked = check_cluster_id(options, before ? before->cluster_id : ""); is_readable && !checked)
    return checked;
  auto survey = is_readable ? survey_with(before ? &*before : nullptr) : storage::directory_survey{};
  if (!survey)
    return fail(std::move(survey));
  // The disk takes its time for each of them, but not longer for both at once.
  std::future<result<raft_start>> opened_raft;
  parts.sizes =
      directory_share_of(ports.sizes, options, ports.own_threads ? make_disk_scheduler(*ports.clock) : nullptr);
  auto wanted = directory_options(parts, 0, parts.sizes);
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
  parts.storage_metrics = report_recovery(*directory, parts.sizes, ports.clock->monotonic_ns() - begin_ns);
  auto raft = opened_raft.get();
  if (!raft)
    return fail(std::move(raft));
  if (auto reachable = check_voters_reachable(options, raft->restored); !reachable)
    return fail(std::move(reachable));
  if (auto covered = check_metadata_cover_data(parts, *directory, raft->restored); !covered)
    return covered;
  note_history(parts, *directory, before && !before->cluster_id.empty());
  auto spool = ports.sizes.spool;
  spool.disk_reserve_bytes = directory->journal->options().disk_reserve_bytes;
  auto cached = cached_topics::open(*ports.files, options.data_directory, spool);
  if (!cached)
    return fail(std::move(cached));
  parts.cached = std::move(*cached);
  if (parts.cached->left_unsynced())
    spdlog::warn("node: the last stop was unclean, and the page cache did not survive it: replicas with write.caching "
                 "may lack their last records, and do not count as in sync");
  parts.raft = std::make_shared<raft_start>(std::move(*raft));
  parts.lock = std::move(directory->lock);
  parts.journal = std::move(directory->journal);
  parts.segments = std::move(directory->segments);
  if (!is_readable)
    survey = survey_with(&directory->meta);
  return survey ? open_extra_directories(parts, *directory, std::move(*survey)) : fail(std::move(survey));
}

/// It is never freed, because actors that read it may outlive their node.
monitoring::checked_clock& new_checked_clock(const clock_port& machine) {
  static std::mutex mutex;
  static auto* const all = new std::deque<monitoring::checked_clock>;
  const std::lock_guard lock{mutex};
  return all->emplace_back(machine);
}

} // namespace

result<void> open_security(const config::node_options& options, node_ports& ports) {
  if (ports.security)
    return {};
  return security::node_security::create(options, *ports.clock, ports.declared_acls).transform([&](auto made) {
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
  watch.directories = parts.directories;
  watch.own_thread = parts.ports.own_threads;
  watch.supervision = std::make_shared<supervision_log>(*parts.ports.clock);
  watch.security = parts.ports.security;
  watch.links = std::make_shared<mirror::link_board>();
  if (parts.ports.tier)
    watch.tier = parts.ports.tier->board;
  // A broker reports its rules to the other nodes even if its own admin listener is off.
  auto listener = config::parse_admin_listener(parts.options.admin_listener, {}).value_or(std::nullopt);
  watch.access = admin::access_policy::of(listener.value_or(config::admin_address{}), parts.options);
  watch.failed_login_delay_ms = parts.options.connection_failed_authentication_delay_ms;
  if (parts.options.has_schema_registry())
    watch.schemas = std::make_shared<registry::gateway>(*parts.ports.clock);
  watch.schema_registry_url = parts.options.schema_registry_url;
  watch.schema_registry_properties_file = parts.options.schema_registry_properties_file;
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
  parts.ports.sizes.log.reports_changes = true;
  if (auto opened = open_security(options, parts.ports); !opened)
    return fail(std::move(opened));
  if (!ports.checked_clock)
    parts.ports.checked_clock = &new_checked_clock(*ports.clock);
  parts.ports.clock = parts.ports.checked_clock;
  auto defaults = metadata::topic_defaults::make(broker_settings_of(options));
  if (!defaults)
    return fail(std::move(defaults));
  parts.defaults = std::move(*defaults);
  if (auto may = recovery::check_may_start(*ports.files, options.data_directory); !may)
    return fail(std::move(may));
  if (auto opened = open_directories(parts, std::move(lock)); !opened)
    return fail(std::move(opened));
  if (auto opened = open_tier(parts); !opened)
    return fail(std::move(opened));
  parts.watch = watch_of(parts);
  parts.cache = pools->cache;
  pools->disk->full_since_ns = 0; // of an earlier incarnation
  parts.storage_metrics->wait = pools->disk;
  return parts;
}

} // namespace troupe
