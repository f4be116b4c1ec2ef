// The first half of a node's start: its peers, its part of the metadata quorum, and its broker's place in the cluster.
#include "actors/controller/controller.hpp"
#include "actors/controller/metadata_cache.hpp"
#include "actors/node/node_peers.hpp"
#include "actors/node/node_supervisor.hpp"
#include "actors/node/peer_directory.hpp"
#include "runtime/base/random.hpp"
#include "runtime/metadata/topic_name.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

constexpr auto look_interval = std::chrono::milliseconds{500};
constexpr int looks_between_words = 20;

metadata::controller_config controller_config_of(const node_parts& parts) {
  metadata::controller_config config;
  config.default_partitions = parts.options.num_partitions;
  config.default_replication_factor = static_cast<std::int16_t>(parts.options.default_replication_factor);
  config.may_have_fewer_replicas = parts.options.joins();
  config.defaults = parts.defaults;
  config.self = node_id{parts.options.node_id};
  config.seed = parts.ports.seed;
  config.session_timeout_ms = parts.options.broker_session_timeout_ms;
  config.auto_leader_rebalance_enable = parts.options.auto_leader_rebalance_enable;
  config.internal_topics.emplace(metadata::offsets_topic_name, parts.options.offsets_topic_replication_factor);
  return config;
}

} // namespace

bool node_supervisor_state::start_peers() {
  random_source random{parts_->ports.seed ^ static_cast<std::uint64_t>(parts_->ports.clock->monotonic_ns())};
  incarnation_ = peer_incarnation{random.next()};
  if (!has_peers(parts_->options))
    return true;
  stages_.emplace_back();
  if (parts_->ports.open_peers) {
    gate_ = adopt("peer_gate", parts_->ports.open_peers(self_->system(), incarnation_));
  } else {
    auto settings = peer_settings_of(parts_->options, incarnation_, parts_->cluster_id);
    settings.handshakes_max = parts_->ports.descriptors.peer_handshakes;
    settings.welcome = welcome_;
    settings.metrics = peer_metrics_;
    auto started = peer::start_peers(self_->system(), std::move(settings));
    if (!started) {
      fail(started.error().message());
      return false;
    }
    gate_ = adopt("peer_gate", peer_gate_actor{started->gate});
    look_for_welcome();
  }
  return true;
}

void node_supervisor_state::look_for_welcome() {
  if (!welcome_->is_let_in() || !announced_)
    self_->delayed_send(self_, look_interval, welcome_due{life_});
}

/// Whoever starts the first machine of three wonders.
void node_supervisor_state::say_what_is_awaited() {
  if (announced_ || ++looks_ % looks_between_words != 0)
    return;
  std::string voters;
  for (auto& voter : parts_->options.voters)
    voters += (voters.empty() ? "" : ", ") + std::to_string(voter.node_id);
  if (voters.empty())
    spdlog::info("node: not ready yet: it waits for a node of the cluster that it is to join");
  else if (parts_->cluster_id.empty() && voters == std::to_string(parts_->options.node_id))
    spdlog::warn(
        "node: not ready yet: its data directory is new, and other nodes know a cluster that it is in: it waits for "
        "who leads that; to begin a new one, stop all nodes and empty all their data directories, this one's too");
  else
    spdlog::info(
        "node: not ready yet: it waits for other controllers of the cluster (nodes {}), the first time for all "
        "of them, later for more than half",
        voters);
}

/// Two sessions may pass before all others have noticed the death of an earlier process of this node.
void node_supervisor_state::on_welcome_due(welcome_due message) {
  if (message.life != life_ || stopping_)
    return;
  say_what_is_awaited();
  auto others = book_of(parts_->options).wanted();
  auto verdict =
      welcome_->verdict(others.peers.size() + others.seeds.size(), 2 * parts_->options.broker_session_timeout_ms,
                        parts_->ports.clock->monotonic_ns() / ns_per_ms);
  if (!verdict.empty())
    fail(verdict
         + "; a data directory stays with its cluster and its node: start with an empty one, or correct the "
           "node's id or the addresses of the others");
  else
    look_for_welcome();
}

void node_supervisor_state::start_metadata() {
  stages_.emplace_back();
  cache_ = adopt("metadata_cache", self_->spawn(metadata_cache));
  if (gate_)
    adopt("peer_directory",
          self_->spawn(peer_directory, peer_directory_settings{gate_, cache_, book_of(parts_->options)}));
  auto driver = adopt("raft_driver", spawn_for_disk(raft_driver, parts_->raft, gate_));
  auto core =
      adopt("controller", self_->spawn(controller, controller_settings{controller_config_of(*parts_), driver, cache_,
                                                                       parts_->ports.clock, gate_ != nullptr}));
  controller_access_settings access{core, gate_, node_id{parts_->options.node_id}, parts_->ports.clock};
  auto found = adopt("controller_access", self_->spawn(controller_access, std::move(access)));
  self_->send(driver, quorum_subscription{found});
  awaits_vote_ = gate_ != nullptr;         // until the driver says otherwise
  parts_->watch.has_quorum->store(!gate_); // a single node is its own quorum
  if (gate_)
    self_->send(driver, quorum_subscription{self_});
  controller_ = found;
}

void node_supervisor_state::register_broker() {
  broker_registration_settings settings;
  settings.controller = controller_;
  settings.cache = cache_;
  settings.owner = self_;
  settings.clock = parts_->ports.clock;
  settings.broker.node = node_id{parts_->options.node_id};
  settings.broker.incarnation = metadata::broker_incarnation{incarnation_.value()};
  settings.broker.last_epoch = parts_->last_epoch;
  settings.broker.endpoints = endpoints_of(parts_->options);
  if (!parts_->options.rack.empty())
    settings.broker.rack = parts_->options.rack;
  settings.broker.cluster_id = parts_->cluster_id;
  settings.broker.storage_kept = !gate_ || parts_->storage_kept; // who is alone has nobody to turn to
  if (gate_)
    settings.heartbeat_interval = std::chrono::milliseconds{parts_->options.broker_heartbeat_interval_ms};
  settings.lease = lease_;
  settings.disk = parts_->storage_metrics->wait;
  // The next controller may count from a sign of life that is a little older than the last heartbeat, and the one of
  // before may have answered that for a moment without leading any more.
  settings.lease_time = std::chrono::milliseconds{parts_->options.broker_session_timeout_ms / 2};
  registration_ = adopt("broker_registration", self_->spawn(broker_registration, std::move(settings)));
}

void node_supervisor_state::on_registered(const broker_registered& message) {
  if (stopping_ || !join(message.cluster_id, message.epoch))
    return;
  if (auto told = storage::forget_damage(*parts_->ports.files, parts_->options.data_directory); !told) {
    fail(told.error().message());
    return;
  }
  registered_at_ = message.version;
  stored_epoch_ = message.epoch;
  if (!manager_)
    start_storage();
  else if (announced_)
    self_->send(registration_, broker_can_serve{stored_epoch_});
}

void node_supervisor_state::on_refused(const broker_refused& message) { fail(message.why); }

/// The node belongs to this cluster from now on, whatever it is told later. By the epoch its controller tells an older
/// copy of the directory; that of a node which is alone would be as old.
bool node_supervisor_state::join(const std::string& cluster_id, metadata::broker_epoch epoch) {
  auto joined = storage::join_cluster(*parts_->ports.files, parts_->options.data_directory, cluster_id,
                                      gate_ ? epoch.value() : 0);
  if (!joined) {
    if (storage::may_pass(joined.error())) // as where there is no room to open the directory
      end_all_and_begin_anew(joined.error().message());
    else
      fail(joined.error().message());
    return false;
  }
  parts_->cluster_id = cluster_id;
  parts_->watch.cluster->set(cluster_id);
  if (gate_ && !parts_->ports.open_peers)
    self_->send(caf::actor_cast<peer::started_gate_actor>(gate_), peer::cluster_known{cluster_id});
  return true;
}

/// From then on older releases refuse the directory. A write that fails is retried at the next metadata change.
void node_supervisor_state::store_level(metadata::metadata_level level) {
  if (level <= stored_level_)
    return;
  auto number = static_cast<std::int16_t>(level);
  if (auto stored = storage::raise_metadata_level(*parts_->ports.files, parts_->options.data_directory, number))
    stored_level_ = level;
  else
    spdlog::warn("node: cannot record metadata.version {} in the data directory: {}", number, stored.error().message());
}

void node_supervisor_state::be_only_a_controller() {
  self_->send(cache_, metadata_subscription{self_});
  view_ = std::make_shared<broker_view>();
  listening_ = true;
  announce_when_ready();
}

void node_supervisor_state::on_quorum(const quorum_leader& message) {
  awaits_vote_ = message.awaits_vote;
  parts_->watch.has_quorum->store(!restarting_ && message.leader != raft::no_node);
  if (announced_ && !stopping_ && message.leader != raft::no_node)
    parts_->watch.phase->store(admin::node_phase::ready);
  announce_when_ready();
}

void node_supervisor_state::on_metadata(const metadata_update& update) {
  if (stopping_)
    return;
  if (parts_->cluster_id.empty() && !update.image->cluster_id().empty())
    join(update.image->cluster_id());
  store_level(update.image->level());
  auto view = std::make_shared<broker_view>();
  view->image = update.image;
  view_ = std::move(view);
  send_view_to_admin();
}

void node_supervisor_state::on_released() {
  if (std::exchange(leaving_, false))
    stop_next_stage();
}

void node_supervisor_state::on_leaving_overdue(leaving_overdue message) {
  if (message.life != life_ || !leaving_)
    return;
  spdlog::warn("node: nobody took the leaderships over in time");
  on_released();
}

} // namespace troupe
