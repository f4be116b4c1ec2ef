// The first half of a node's start: its peers and its part of the metadata quorum.
#include "actors/controller/controller.hpp"
#include "actors/controller/controller_access.hpp"
#include "actors/controller/metadata_cache.hpp"
#include "actors/controller/quorum_metrics.hpp"
#include "actors/kafka/native/native_listener.hpp"
#include "actors/node/dynamic_configs.hpp"
#include "actors/node/node_peers.hpp"
#include "actors/node/node_wiring.hpp"
#include "actors/node/peer_directory.hpp"
#include "actors/security/declared_acls.hpp"
#include "actors/supervision/tree.hpp"
#include "runtime/base/random.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/metrics/warning_board.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

metadata::controller_config controller_config_of(const node_parts& parts) {
  metadata::controller_config config;
  config.default_partitions = parts.options.num_partitions;
  config.default_replication_factor = static_cast<std::int16_t>(parts.options.default_replication_factor);
  config.may_have_fewer_replicas = parts.options.joins();
  if (parts.options.default_replication_factor_grows)
    config.default_replication_factor_max = config::replicas_by_default;
  config.defaults = parts.defaults;
  config.self = node_id{parts.options.node_id};
  config.bootstrap_credentials = parts.ports.security->bootstrap_credentials();
  config.check_broker_config = check_dynamic_config;
  config.seed = parts.ports.seed;
  config.may_lack_schemas =
      parts.options.is_broker() && (parts.is_copy || (!has_peers(parts.options) && !parts.storage_kept));
  config.cluster_id_prefix = parts.options.cluster_id_prefix;
  config.started_at = parts.ports.clock->wall();
  config.session_timeout_ms = parts.options.broker_session_timeout_ms;
  config.unclean_recovery_timeout_ms = parts.options.unclean_recovery_timeout_ms;
  config.session_timeout_max_ms = parts.options.broker_session_timeout_max_ms;
  config.auto_leader_rebalance_enable = parts.options.auto_leader_rebalance_enable;
  config.internal_topics.emplace(metadata::offsets_topic_name, parts.options.offsets_topic_replication_factor);
  config.internal_topics.emplace(metadata::transaction_topic_name,
                                 parts.options.transaction_state_log_replication_factor);
  config.internal_topics.emplace(metadata::actor_history_topic_name, parts.options.offsets_topic_replication_factor);
  if (parts.options.has_schema_registry())
    config.internal_topics.emplace(metadata::schemas_topic_name, parts.options.offsets_topic_replication_factor);
  return config;
}

/// Stretches a timeout that suits the default broker_session_timeout_ms in proportion to a longer one.
template <class Timeout>
void follow_session_timeout(Timeout& timeout, const config::node_options& options) {
  static const config::node_options defaults;
  auto stretched = timeout * options.broker_session_timeout_ms / defaults.broker_session_timeout_ms;
  timeout = std::max(timeout, static_cast<Timeout>(stretched));
}

result<peer_gate_actor> open_gate(caf::actor_system& system, const node_parts& parts, const node_shared& shared,
                                  peer_incarnation incarnation) {
  if (parts.ports.open_peers)
    return parts.ports.open_peers(system, incarnation);
  auto settings = peer_settings_of(parts.options, incarnation, parts.cluster_id);
  settings.handshakes_max = parts.ports.descriptors.peer_handshakes;
  for (auto* timeout_ms :
       {&settings.timeouts.silence_ms, &settings.timeouts.connect_ms, &settings.timeouts.greeting_ms})
    follow_session_timeout(*timeout_ms, parts.options);
  settings.warnings = parts.watch.warnings;
  settings.welcome = shared.welcome;
  settings.metrics = shared.peer_metrics;
  settings.supervision = parts.watch.supervision;
  auto started = peer::start_peers(system, std::move(settings));
  if (!started)
    return fail(std::move(started));
  return peer_gate_actor{started->gate};
}

} // namespace

result<metadata_actors> start_metadata_actors(caf::actor_system& system, supervision::supervisor& root,
                                              const node_parts& parts, const node_shared& shared) {
  namespace tree = supervision::tree;
  random_source random{parts.ports.seed ^ static_cast<std::uint64_t>(parts.ports.clock->monotonic_ns())};
  const peer_incarnation incarnation{random.next()};
  peer_gate_actor gate;
  if (has_peers(parts.options)) {
    auto opened = open_gate(system, parts, shared, incarnation);
    if (!opened)
      return fail(std::move(opened));
    gate = root.adopt(tree::peer_gate, *opened);
  }
  // Heartbeats pass through these actors, and must not wait behind thousands of partitions.
  auto own_threads = parts.ports.own_threads && gate;
  std::function observe{
      [acls = parts.ports.declared_acls, security = parts.ports.security](const metadata_update& update) {
        if (security)
          security->on_metadata(*update.image);
        if (acls)
          acls->on_metadata(*update.image);
      }};
  auto cache = root.adopt(tree::metadata_cache,
                          spawn_on_thread(system, own_threads, observed_metadata_cache, std::move(observe)));
  if (gate)
    root.adopt(tree::peer_directory,
               system.spawn(peer_directory, peer_directory_settings{gate, cache, book_of(parts.options)}));
  if (parts.options.is_controller() || parts.options.is_spare_controller)
    parts.raft->voter_rack = parts.options.rack;
  follow_session_timeout(parts.raft->config.election_ticks, parts.options);
  parts.raft->warn = [board = parts.watch.warnings, clock = parts.ports.clock](const std::string& text) {
    if (board->post("quorum", text, clock->monotonic_ns() / ns_per_ms))
      spdlog::warn("node: {}", text);
  };
  parts.raft->monitor = std::make_shared<quorum_metrics>();
  parts.watch.registry->add([quorum = parts.raft->monitor](metrics::sink& to) { quorum->collect(to); });
  auto driver = root.adopt(tree::raft_driver,
                           spawn_for_disk(system, parts.ports.own_threads, parts.lock, raft_driver, parts.raft, gate));
  controller_settings settings{controller_config_of(parts), driver, cache, parts.ports.clock, gate != nullptr};
  settings.config.own_incarnation = metadata::broker_incarnation{incarnation.value()};
  if (gate)
    parts.watch.registry->add([sessions = settings.monitor](metrics::sink& to) { sessions->collect(to); });
  parts.watch.registry->add([balancing = settings.balancing](metrics::sink& to) { balancing->collect(to); });
  auto core = root.adopt(tree::controller, spawn_on_thread(system, own_threads, controller, std::move(settings)));
  controller_access_settings access{core, gate, node_id{parts.options.node_id}, parts.ports.clock};
  access.reports_links = !parts.options.is_worker_only();
  auto found =
      root.adopt(tree::controller_access, spawn_on_thread(system, own_threads, controller_access, std::move(access)));
  caf::anon_send(driver, quorum_subscription{found});
  auto listener = root.adopt(tree::native_listener,
                             kafka::spawn_native_listener(system, node_id{parts.options.node_id}, gate, cache));
  return metadata_actors{incarnation, gate, cache, driver, found, listener};
}

void log_awaited_nodes(const node_parts& parts) {
  auto voters = strings::join(parts.options.voters, ", ", [](const auto& voter) { return voter.node_id; });
  if (parts.watch.cluster->get().empty() && !parts.options.existing_cluster_id.empty())
    spdlog::warn("node: not ready yet: waiting for cluster {}; to create a new cluster, remove existing_cluster_id",
                 parts.options.existing_cluster_id);
  else if (voters.empty())
    spdlog::info("node: not ready yet: waiting for a node of the cluster to join");
  else if (parts.watch.cluster->get().empty() && voters == std::to_string(parts.options.node_id))
    spdlog::warn("node: not ready yet: the data directory is new, but other nodes report an existing cluster: waiting "
                 "for its quorum leader; to create a new cluster, stop all nodes and empty all data directories");
  else
    spdlog::info("node: not ready yet: waiting for the controllers (nodes {})", voters);
}

/// Two sessions may pass before all others have noticed the death of an earlier process of this node.
std::string admission_error(const node_parts& parts, const peer::welcome& welcome) {
  auto others = book_of(parts.options).wanted();
  auto verdict = welcome.verdict(others.peers.size() + others.seeds.size(), 2 * parts.options.broker_session_timeout_ms,
                                 parts.ports.clock->monotonic_ns() / ns_per_ms);
  if (!verdict.empty())
    verdict += "; a data directory belongs to one cluster and one node: start with an empty one, or correct the node "
               "id, the peer addresses or the cluster id in its file";
  return verdict;
}

/// The node belongs to this cluster from now on, whatever it is told later. By the epoch its controller tells an older
/// copy of the directory; that of a node which is alone would be as old.
result<void> meta_file_writer::join(const std::string& cluster_id, metadata::broker_epoch epoch) {
  const auto& options = parts_->options;
  if (auto checked = check_cluster_id(options, cluster_id); !checked)
    return checked;
  if (gate_ && options.existing_cluster_id.empty() && options.is_controller() && options.voters.size() < 2)
    spdlog::info(
        "node: with an empty disk, this node could form a second cluster: add existing_cluster_id = \"{}\" to its file",
        cluster_lineage::parse(cluster_id).cluster_id);
  auto joined = storage::join_cluster(*parts_->ports.files, parts_->options.data_directory, cluster_id,
                                      gate_ ? epoch.value() : 0);
  if (!joined)
    return fail(std::move(joined));
  parts_->watch.cluster->set(cluster_lineage::parse(cluster_id).cluster_id);
  if (gate_ && !parts_->ports.open_peers)
    caf::anon_send(caf::actor_cast<peer::started_gate_actor>(gate_), peer::cluster_known{cluster_id});
  return {};
}

/// From then on older releases refuse the directory. A write that fails is retried at the next metadata change.
void meta_file_writer::store_level(metadata::metadata_level level) {
  if (level <= stored_level_)
    return;
  auto number = static_cast<std::int16_t>(level);
  if (auto stored = storage::raise_metadata_level(*parts_->ports.files, parts_->options.data_directory, number))
    stored_level_ = level;
  else
    spdlog::warn("node: cannot record metadata.version {} in the data directory: {}", number, stored.error().message());
}

} // namespace troupe
