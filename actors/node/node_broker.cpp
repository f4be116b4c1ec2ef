// The settings of a broker's actors, from the node's options.
#include "actors/node/dynamic_configs.hpp"
#include "actors/node/node_directories.hpp"
#include "actors/node/node_listeners.hpp"
#include "actors/node/node_memory.hpp"
#include "actors/node/node_peers.hpp"
#include "actors/node/node_registry.hpp"
#include "actors/node/node_scan.hpp"
#include "actors/node/node_wiring.hpp"
#include "actors/partition/features/caching/cached_topics.hpp"
#include "actors/security/audit_log.hpp"
#include "actors/storage/disk.hpp"
#include "actors/storage/flusher.hpp"
#include "actors/storage/reader.hpp"
#include "actors/storage/spool_writer.hpp"
#include "config/node/listener_security.hpp"
#include "config/node/registry_listener.hpp"
#include "runtime/security/acl.hpp"
#include "runtime/storage/directories/directory_space.hpp"

#include <mutex>
#include <set>

namespace troupe {

namespace {

/// group_settings is a literal type, and its copies may outlive the node's options.
std::string_view static_copy(const std::string& text) {
  static std::mutex mutex;
  static auto* const texts = new std::set<std::string>;
  const std::lock_guard lock{mutex};
  return *texts->insert(text).first;
}

coordinator::group_settings group_settings_of(const config::node_options& options) {
  coordinator::group_settings settings;
  settings.initial_rebalance_delay_ms = options.group_initial_rebalance_delay_ms;
  settings.min_session_timeout_ms = options.group_min_session_timeout_ms;
  settings.max_session_timeout_ms = options.group_max_session_timeout_ms;
  settings.max_size = static_cast<std::size_t>(options.group_max_size);
  settings.offset_metadata_max_bytes = static_cast<std::size_t>(options.offset_metadata_max_bytes);
  settings.offsets_retention_ms = options.offsets_retention_minutes * std::int64_t{60'000};
  settings.offsets_retention_check_interval_ms = options.offsets_retention_check_interval_ms;
  settings.consumer_session_timeout_ms = options.group_consumer_session_timeout_ms;
  settings.consumer_heartbeat_interval_ms = options.group_consumer_heartbeat_interval_ms;
  settings.consumer_max_size = static_cast<std::size_t>(options.group_consumer_max_size);
  settings.consumer_assignors = coordinator::assignors_named(options.group_consumer_assignors);
  const auto& policy = options.group_consumer_migration_policy;
  settings.upgrades_live_groups = policy == "bidirectional" || policy == "upgrade";
  settings.downgrades_live_groups = policy == "bidirectional" || policy == "downgrade";
  settings.share_session_timeout_ms = options.group_share_session_timeout_ms;
  settings.share_heartbeat_interval_ms = options.group_share_heartbeat_interval_ms;
  settings.share_max_size = static_cast<std::size_t>(options.group_share_max_size);
  settings.streams = {options.group_streams_session_timeout_ms,
                      options.group_streams_heartbeat_interval_ms,
                      options.group_streams_initial_rebalance_delay_ms,
                      options.group_streams_num_standby_replicas,
                      static_copy(options.group_streams_rack_aware_assignment_tags),
                      static_cast<std::size_t>(options.group_streams_max_size)};
  return settings;
}

coordinator_host_settings coordinator_settings_of(const node_parts& parts, const node_shared& shared,
                                                  const metadata_actors& cluster) {
  auto& options = parts.options;
  coordinator_host_settings settings;
  settings.controller = cluster.controller;
  settings.cache = cluster.cache;
  settings.groups = group_settings_of(options);
  settings.topic_partitions = options.offsets_topic_num_partitions;
  settings.topic_replicas = options.offsets_topic_replication_factor;
  settings.requires_all_replicas = options.offsets_topic_replication_factor_is_set
                                   || settings.topic_replicas != config::replicas_by_default; // by a program
  settings.seed = parts.ports.seed ^ cluster.incarnation.value();
  settings.clock = parts.ports.clock;
  if (cluster.gate)
    settings.lease = shared.lease;
  settings.metrics = shared.group_metrics;
  settings.supervision = parts.watch.supervision;
  return settings;
}

/// After `plan.coordinators`, whose connections to the node it shares.
void plan_transactions(broker_plan& plan, const config::node_options& options, const node_shared& shared) {
  auto& host = plan.transaction_host;
  host.controller = plan.coordinators.controller;
  host.cache = plan.coordinators.cache;
  host.seed = ~plan.coordinators.seed;
  host.clock = plan.coordinators.clock;
  host.lease = plan.coordinators.lease;
  host.supervision = plan.supervision;
  host.topic_partitions = options.transaction_state_log_num_partitions;
  host.topic_replicas = options.transaction_state_log_replication_factor;
  host.requires_all_replicas =
      options.transaction_state_log_replication_factor_is_set || host.topic_replicas != config::replicas_by_default;
  plan.transactions.limits = {options.transaction_max_timeout_ms, options.transactional_id_expiration_ms};
  plan.transactions.metrics = shared.transactions;
}

broker_registration_settings registration_settings_of(const node_parts& parts, const node_shared& shared,
                                                      const metadata_actors& cluster) {
  broker_registration_settings settings;
  settings.controller = cluster.controller;
  settings.cache = cluster.cache;
  settings.clock = parts.ports.clock;
  settings.broker.node = node_id{parts.options.node_id};
  settings.broker.incarnation = metadata::broker_incarnation{cluster.incarnation.value()};
  settings.broker.last_epoch = parts.last_epoch;
  settings.broker.endpoints = endpoints_of(parts.options);
  if (!parts.options.rack.empty())
    settings.broker.rack = parts.options.rack;
  settings.broker.cluster_id = parts.cluster_id;
  settings.broker.storage_kept = !cluster.gate || parts.storage_kept; // who is alone has nobody to turn to
  if (parts.cached)
    settings.unsynced_topics = parts.cached->left_unsynced();
  if (cluster.gate)
    settings.heartbeat_interval = std::chrono::milliseconds{parts.options.broker_heartbeat_interval_ms};
  settings.own_thread = parts.ports.own_threads && cluster.gate;
  settings.lease = shared.lease;
  settings.health = parts.watch.health;
  // The next controller may count from a sign of life that is a little older than the last heartbeat, and the one of
  // before may have answered that for a moment without leading any more.
  settings.lease_time = std::chrono::milliseconds{parts.options.broker_session_timeout_ms / 2};
  return settings;
}

partition_manager_settings partition_settings_of(const node_parts& parts, const node_shared& shared,
                                                 const metadata_actors& cluster) {
  partition_manager_settings settings;
  auto& environment = settings.environment;
  environment.clock = parts.ports.clock;
  environment.cache = parts.cache;
  environment.catching_up = parts.ports.pools->catching_up;
  environment.catching_up_slowly = parts.ports.pools->catching_up_slowly;
  environment.streaming = parts.ports.pools->streaming;
  environment.producers = shared.budget->producers;
  environment.self = node_id{parts.options.node_id};
  environment.gate = cluster.gate;
  environment.cached = parts.cached;
  environment.corruption = parts.watch.corruption;
  environment.schemas = schema_id_source_of(parts);
  environment.lag_max_ms = parts.options.replica_lag_time_max_ms;
  environment.log = parts.sizes.log;
  environment.log.producer_expiration_ms = parts.options.producer_id_expiration_ms;
  if (cluster.gate) {
    settings.controller = cluster.controller;
    environment.lease = shared.lease;
    environment.lost = shared.lost;
  }
  settings.defaults = parts.defaults;
  settings.retention_check_interval_ms = parts.options.log_retention_check_interval_ms;
  settings.health = parts.watch.health;
  settings.table = parts.watch.partitions;
  settings.supervision = parts.watch.supervision;
  return settings;
}

load_reporter_settings load_reporter_settings_of(const node_parts& parts, const metadata_actors& cluster) {
  auto measure = [files = parts.ports.files, lock = parts.lock,
                  board = parts.directories](metadata::report_load& load) {
    for (const auto& directory : board->summaries()) {
      auto capacity_bytes = directory.responds() ? files->capacity_bytes(directory.path) : 0;
      if (auto free_bytes = capacity_bytes > 0 ? files->free_bytes(directory.path) : 0; free_bytes) {
        load.capacity_bytes += static_cast<std::int64_t>(capacity_bytes);
        load.available_bytes += static_cast<std::int64_t>(std::min(*free_bytes, capacity_bytes));
      }
    }
  };
  auto measure_room = [files = parts.ports.files, lock = parts.lock, board = parts.directories,
                       reserve_bytes = parts.journal->options().disk_reserve_bytes] {
    auto spaces = storage::measure_room(*files, *board, reserve_bytes);
    std::vector<std::int64_t> rooms;
    auto all = board->lock();
    for (std::size_t i = 0; i < spaces.size(); ++i)
      if (all->is_open(i))
        rooms.push_back(all->condition(i).is_sick
                            ? 0
                            : static_cast<std::int64_t>(std::min<std::uint64_t>(spaces[i].size_bytes, INT64_MAX)));
    return rooms;
  };
  return {
      node_id{parts.options.node_id}, cluster.controller, cluster.cache, parts.watch.partitions, measure, measure_room};
}

void audit_link_acl(const std::shared_ptr<const security::node_security>& services, const std::string& link,
                    const metadata::acl_binding& acl, bool is_added) {
  auto text = [](auto value) { return std::string{security::acl_name(value)}; };
  if (auto* log = services ? services->audit() : nullptr)
    log->record(is_added ? "link_acl_added" : "link_acl_removed", security::principal::internal(),
                {{"link", link},
                 {"acl_principal", acl.principal},
                 {"acl_host", acl.host},
                 {"permission", text(acl.permission)},
                 {"operation", text(acl.operation)},
                 {"resource", text(acl.resource)},
                 {"pattern", text(acl.pattern)},
                 {"name", acl.name}});
}

mirror::link_environment link_environment_of(const node_parts& parts, const metadata_actors& cluster) {
  return {.self = node_id{parts.options.node_id},
          .clock = parts.ports.clock,
          .controller = cluster.controller,
          .native_listener = cluster.native_listener,
          .defaults = parts.defaults,
          .config_directory = parts.options.link_config_directory,
          .open_source = parts.ports.open_link_source,
          .memory_bytes = parts.ports.pools->plan.replication_bytes / 4,
          .board = parts.watch.links,
          .supervision = parts.watch.supervision,
          .audit_acl = std::bind_front(audit_link_acl, parts.ports.security),
          .offset_metadata_max_bytes = parts.options.offset_metadata_max_bytes};
}

kafka::session_environment session_environment_of(const node_parts& parts, const node_shared& shared,
                                                  const metadata_actors& cluster) {
  auto options = std::make_shared<kafka::session_options>();
  options->self = node_id{parts.options.node_id};
  if (!parts.options.listeners.empty())
    options->listener_name = config::effective_listeners(parts.options).front().name;
  options->data_directory = parts.options.data_directory;
  options->directories = parts.directories;
  options->object_store = parts.options.object_store;
  options->schema_registry_url = config::advertised_registry_url(parts.options);
  options->has_schema_registry = parts.options.has_schema_registry();
  options->auto_create_topics = parts.options.auto_create_topics_enable;
  options->request_max_bytes = parts.options.socket_request_max_bytes;
  options->fetch_max_bytes = parts.options.fetch_max_bytes;
  options->idle_max_ms = parts.options.connections_max_idle_ms;
  options->defaults = parts.defaults;
  add_automatic_configs(parts, *options);
  options->peers = configured_peers_of(parts.options);
  kafka::fetch_session_limits sessions;
  sessions.sessions_max = static_cast<std::size_t>(parts.options.max_incremental_fetch_session_cache_slots);
  auto budget_bytes = static_cast<std::size_t>(parts.ports.pools->plan.budget_bytes);
  sessions.partitions_max = std::min(sessions.partitions_max, budget_bytes / (4 * limits::kib));
  sessions.names_max_bytes = std::min(sessions.names_max_bytes, budget_bytes / 64);
  kafka::session_environment environment;
  environment.clock = parts.ports.clock;
  environment.controller = cluster.controller;
  environment.security = parts.ports.security;
  environment.health = parts.watch.health;
  if (parts.ports.tier) {
    environment.tiers = parts.ports.tier->board;
    environment.store = parts.ports.tier->store;
  }
  environment.links = parts.watch.links;
  environment.budget = shared.budget;
  environment.workers = shared.workers;
  environment.metrics = shared.kafka_metrics;
  environment.fetch_sessions = std::make_shared<kafka::fetch_session_cache>(parts.ports.seed, sessions);
  environment.options = std::move(options);
  if (cluster.gate) {
    environment.lease = shared.lease;
    environment.lost = shared.lost;
  }
  return environment;
}

/// Each function holds its own reference to the lock, so the node does not restart while one can still be called.
directory_plan directory_plan_of(caf::actor_system& system, const node_parts& parts, const extra_directory& one) {
  if (!one.journal)
    return {};
  auto spawn = [&system, own_thread = parts.ports.own_threads, lock = parts.lock,
                metrics = one.metrics](auto behavior, const auto&... arguments) {
    return spawn_for_disk(system, own_thread, lock, behavior, arguments..., metrics);
  };
  auto* files = parts.ports.files;
  directory_plan plan;
  plan.spawn_disk = [&system, files, own_thread = parts.ports.own_threads, lock = parts.lock, journal = one.journal,
                     directory = one.path, metrics = one.metrics]() -> disk_actor {
    return with_lock(lock, own_thread ? system.spawn<threaded_disk, caf::detached>(journal, files, directory, metrics)
                                      : system.spawn(disk, journal, files, directory, metrics));
  };
  plan.spawn_flusher = [spawn, segments = one.segments](const disk_actor& journal, const reader_actor& reads) {
    return spawn(flusher, segments, journal, reads);
  };
  auto reading = one.sizes.reading;
  reading.directory = one.path;
  plan.readers = divide_among_readers(reading);
  plan.spawn_reader = [=](const reader_keeper_actor& keeper) { return spawn(reader, files, reading, keeper); };
  plan.scheduler = one.sizes.segments.scheduler;
  return plan;
}

void plan_storage(broker_plan& plan, caf::actor_system& system, const node_parts& parts,
                  const std::shared_ptr<cleaner_limits>& cleaning) {
  static_cast<directory_plan&>(plan) = directory_plan_of(
      system, parts, {parts.options.data_directory, parts.sizes, parts.journal, parts.segments, parts.storage_metrics});
  for (const auto& extra : parts.extra_directories)
    plan.extra_directories.push_back(directory_plan_of(system, parts, extra));
  for (std::size_t i = 0; i < parts.ports.disks.size() && i <= plan.extra_directories.size(); ++i)
    (i == 0 ? plan.watched : plan.extra_directories[i - 1].watched) = parts.ports.disks[i];
  auto* files = parts.ports.files;
  auto compaction = parts.sizes.compaction;
  compaction.directory = parts.options.data_directory;
  compaction.seed = parts.ports.seed;
  plan.spawn_spool_writer = [&system, own_thread = parts.ports.own_threads, lock = parts.lock, cached = parts.cached] {
    auto owners = std::make_shared<std::pair<decltype(lock), decltype(cached)>>(lock, cached);
    return spawn_spool_writer(system, {owners, &cached->spool()}, own_thread);
  };
  plan.partitions.make_cleaner = [&system, own_thread = parts.ports.own_threads, lock = parts.lock, files, compaction,
                                  cleaning, metrics = parts.storage_metrics](const caf::actor_addr& owner) {
    return spawn_for_disk(system, own_thread, lock, limited_log_cleaner, owner, files, compaction, cleaning, metrics);
  };
  auto& directories = plan.partitions.directories;
  directories.board = parts.directories;
  directories.files = files;
  directories.cordoned = parts.options.cordoned_log_dirs;
  directories.controller = plan.registration.controller;
  directories.disk_reserve_bytes = parts.journal->options().disk_reserve_bytes;
  directories.make_mover = [&system, own_thread = parts.ports.own_threads, lock = parts.lock, files] {
    return with_lock(lock, spawn_replica_mover(system, own_thread, files));
  };
}

} // namespace

broker_plan broker_plan_of(caf::actor_system& system, const std::shared_ptr<const node_parts>& parts,
                           const node_shared& shared, const metadata_actors& cluster) {
  const auto& options = parts->options;
  broker_plan plan;
  plan.has_peers = has_peers(options);
  plan.stage_timeout = stage_timeout_of(options);
  plan.supervision = parts->watch.supervision;
  plan.registration = registration_settings_of(*parts, shared, cluster);
  auto meta = std::make_shared<meta_file_writer>(parts, cluster.gate);
  plan.store_registration = [meta, parts](const broker_registered& registered) {
    auto joined = meta->join(registered.cluster_id, registered.epoch);
    return joined.and_then([&] { return storage::forget_damage(*parts->ports.files, parts->options.data_directory); })
        .and_then([&] { return register_extra_directories(*parts, registered.cluster_id, registered.epoch.value()); });
  };
  plan.store_level = [meta](metadata::metadata_level level) { meta->store_level(level); };
  plan.partitions = partition_settings_of(*parts, shared, cluster);
  plan.load_reports = load_reporter_settings_of(*parts, cluster);
  plan.tier = {parts->ports.tier, node_id{options.node_id},         parts->ports.clock, cluster.controller,
               cluster.cache,     plan.partitions.environment.lease};
  plan.links = link_environment_of(*parts, cluster);
  plan.recovered = parts->recovered;
  auto configs = std::make_shared<dynamic_configs>(system, options, shared.connection_limits);
  plan.apply_configs = [configs](const auto& image, auto* network) { configs->apply(image, network); };
  plan_storage(plan, system, *parts, configs->cleaner);
  plan.scanner = scanner_settings_of(system, *parts);
  plan.coordinators = coordinator_settings_of(*parts, shared, cluster);
  plan_transactions(plan, options, shared);
  plan.shares = shared.shares;
  plan.warnings = parts->watch.warnings;
  plan.share_sessions_max = static_cast<std::size_t>(options.group_share_max_share_sessions);
  plan.sessions = session_environment_of(*parts, shared, cluster);
  plan.sessions.system = &system;
  if (parts->ports.open_listeners) {
    plan.client_threads = client_threads_of(options);
    for (const auto& listener : config::effective_listeners(options)) {
      plan.listeners.push_back({listener.name, listener_settings_of(listener, options)});
      parts->ports.certificates->follow(listener.name, plan.listeners.back().settings.tls);
      plan.listeners.back().settings.descriptors_max = parts->ports.descriptors.client_connections;
      plan.listeners.back().settings.shared_limits = configs->connections;
    }
  }
  return plan;
}

} // namespace troupe
