#include "actors/worker/placement/worker.hpp"

#include "actors/supervision/supervisor.hpp"
#include "actors/supervision/tree.hpp"
#include "actors/worker/any_thread/state_actor.hpp"
#include "actors/worker/any_thread/topology_view.hpp"
#include "actors/worker/instance/instance.hpp"
#include "actors/worker/placement/history_recorder.hpp"
#include "actors/worker/placement/member_evictor.hpp"
#include "actors/worker/placement/ownership.hpp"
#include "actors/worker/placement/placed_actor.hpp"
#include "actors/worker/placement/read_router.hpp"
#include "actors/worker/placement/topic_adopter.hpp"
#include "actors/worker/placement/type_resolver.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/metadata/metadata_version.hpp"
#include "runtime/metadata/restore_holds.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/worker/progress/actor_graph.hpp"

#include <troupe/blocking.hpp>

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

constexpr std::chrono::milliseconds report_interval{250};
constexpr std::chrono::minutes state_sweep_interval{5};
/// An actor that has run this long since its last restart has recovered. Its failures until then are in a row.
constexpr std::chrono::seconds recovery_time{15};
/// After this many, its status keeps the error while it tries again, so that a report does not miss it.
constexpr std::uint64_t repeated_failures = 3;
/// Reading the definitions takes time for each actor, so a pause of a millisecond for each so many actors follows it.
/// That bounds its share of the CPU while actors are defined one after another.
constexpr std::size_t definitions_per_pause_ms = 8;

class node_worker {
public:
  static constexpr const char* name = "worker";

  node_worker(caf::event_based_actor* self, worker_settings settings)
      : self_(self), settings_(std::move(settings)),
        children_(self, name), report_{settings_.node.value(), settings_.name} {
    for (const auto& [type, code] : settings_.types.types()) {
      report_.types.push_back(type);
      if (code.traits().is_keyed())
        report_.keyed_types.push_back(type);
      for (const auto message : code.traits().message_types)
        report_.messages[type].emplace_back(message);
      report_.has_tasks |= !code.tasks().empty();
    }
    report_.own_types = settings_.own_types;
    report_.traits = traits_to_report(settings_);
    report_.program_version = settings_.program_version;
    report_.level = static_cast<std::int16_t>(metadata::metadata_level::latest);
  }

  caf::behavior start() {
    children_.log_to(settings_.log);
    self_->set_down_handler([this](const caf::down_msg& down) { children_.on_down(down); });
    types_.emplace(self_, settings_, [this] {
      read_definitions();
      reconcile();
    });
    settings_.board->clear();
    settings_.board->set(report_);
    if (settings_.gate)
      self_->send(settings_.gate, peer_subscription{peer_service::worker, caf::actor_cast<peer_client>(self_)});
    sweep_later();
    self_->send(settings_.cache, metadata_subscription{caf::actor_cast<metadata_subscriber>(self_)});
    return {
        [this](const metadata_update& update) { on_metadata(update); },
        [this](const peer_status& status) { on_peer_status(status); },
        [this](const peer_received& received) { on_peer_message(received); },
        [this](state_read& asked) {
          const auto is_paused = paused_.contains(asked.read->request.actor);
          reads_.route(std::move(asked.read), is_paused);
        },
        [this](finish_work) {
          is_finishing_ = true;
          children_.stop(std::chrono::milliseconds{settings_.stop_timeout_ms}, [this] { self_->quit(); });
        },
    };
  }

private:
  struct hosted_actor {
    metadata::actor_definition definition;
    supervision::child_id id = 0;
    caf::actor running{};
    status_entry status{};      ///< while it is paused or waits for its restart
    std::uint64_t failures = 0; ///< in a row
  };

  // --- actors ---

  void on_metadata(const metadata_update& update) {
    image_ = update.image;
    if (settings_.topic_defaults)
      directory_->set_topics(std::make_shared<const topic_catalog>(
          topic_catalog{image_, settings_.topic_defaults, settings_.node, settings_.is_broker}));
    const auto& delta = *update.delta;
    if (settings_.is_broker) {
      adopter_.follow(image_, delta);
      history_.follow(image_, delta);
    }
    has_unread_definitions_ |= delta.everything || delta.actors || delta.cluster;
    if (!is_pausing_ || delta.everything || delta.cluster)
      follow_definitions();
    const auto* offsets = image_->find_topic(metadata::offsets_topic_name);
    if (offsets && (delta.everything || std::ranges::count(delta.topics, offsets->id, &metadata::topic_change::id) > 0))
      evict_disconnected();
  }

  void follow_definitions() {
    if (!std::exchange(has_unread_definitions_, false))
      return;
    read_definitions();
    reconcile();
    const std::chrono::milliseconds pause{image_->actors().size() / definitions_per_pause_ms};
    if (pause.count() == 0 || is_pausing_)
      return;
    is_pausing_ = true;
    supervision::run_after(self_, pause, [this] {
      is_pausing_ = false;
      follow_definitions();
    });
  }

  void read_definitions() {
    wanted_.clear();
    paused_.clear();
    actor_directory::inputs_by_actor inputs;
    const auto graph = std::make_shared<actor_graph>();
    for (const auto& [actor, configs] : image_->actors()) {
      auto definition = metadata::parse_actor(actor, configs);
      if (!definition) {
        spdlog::error("actor {}: cannot run here: {}", actor, definition.error().message());
        continue;
      }
      if (!definition->inputs.empty())
        inputs[actor] = definition->inputs.front();
      graph->add(graph_actor_of(*definition, types_->traits_of(*definition)));
      definition->paused |= metadata::is_held_by_restore(*image_, *definition);
      if (definition->paused)
        paused_.insert(actor);
      if (types_->resolves_here(*definition))
        wanted_.emplace(actor, std::move(*definition));
    }
    directory_->set(std::move(inputs));
    directory_->set_graph(graph);
  }

  caf::actor running_actor(const std::string& actor) const {
    auto found = hosted_.find(actor);
    return found == hosted_.end() ? caf::actor{} : found->second.running;
  }

  bool is_current(const hosted_actor& one) const {
    auto found = wanted_.find(one.definition.name);
    return found != wanted_.end() && found->second == one.definition;
  }

  /// An actor whose definition has changed finishes before its successor starts.
  void reconcile() {
    if (is_finishing_)
      return;
    std::erase_if(hosted_, [this](const auto& entry) {
      const auto& one = entry.second;
      if (is_current(one))
        return false;
      if (one.running)
        ask_to_finish(one.running);
      else
        children_.remove(one.id);
      return !one.running;
    });
    for (const auto& [actor, definition] : wanted_)
      if (!hosted_.contains(actor))
        host(hosted_[actor] = {definition});
    if (!std::exchange(is_reporting_, true))
      report();
  }

  void host(hosted_actor& one) {
    const auto& actor = one.definition.name;
    if (one.definition.paused && !one.definition.retiring) {
      one.status = statuses_->add({actor, no_instance, instance_state::paused});
      return;
    }
    if (auto mismatch = types_->mismatch(one.definition); !mismatch.empty()) {
      one.status = statuses_->add({.actor = actor, .last_error = std::move(mismatch), .needs_operator = true});
      return;
    }
    const auto cause = std::make_shared<std::string>(); // the placed actor writes it before it terminates
    auto spawn = [this, &one, cause]() -> result<caf::actor> {
      const auto& definition = one.definition;
      if (one.failures < repeated_failures)
        one.status = nullptr;
      if (!registry_links_.contains(definition.principal))
        registry_links_[definition.principal] = settings_.schemas(definition.principal);
      one.running = spawn_placed_actor({.definition = definition,
                                        .type = settings_.types.types().at(definition.type),
                                        .cluster = settings_.connect(definition.principal),
                                        .statuses = statuses_,
                                        .has_own_threads = settings_.has_own_threads,
                                        .node = settings_.node,
                                        .log = settings_.log,
                                        .session_timeout_ms = settings_.session_timeout_ms,
                                        .stop_timeout_ms = settings_.stop_timeout_ms * 2 / 3,
                                        .trials = trials_,
                                        .actors = directory_,
                                        .standby_statuses = standby_statuses_,
                                        .backends = settings_.backends,
                                        .schemas = registry_links_[definition.principal],
                                        .connect_as_node = connect_as_node_},
                                       [cause](const error& why) { *cause = why.detail; });
      if (one.failures > 0)
        await_recovery(one);
      return one.running;
    };
    auto on_end = [this, &one, cause](const std::string& why) {
      one.running = nullptr;
      ++one.failures;
      one.status = statuses_->add({.actor = one.definition.name,
                                   .state = instance_state::restarting,
                                   .restarts = one.failures,
                                   .last_error = cause->empty() ? why : printable(std::exchange(*cause, {}))});
      reconcile();
    };
    one.id = children_.add(supervision::tree::placed_actor, {actor, spawn, on_end, ask_to_finish});
  }

  void await_recovery(const hosted_actor& restarted) {
    supervision::run_after(self_, recovery_time,
                           [this, actor = restarted.definition.name, run = restarted.running.id()] {
                             if (auto found = hosted_.find(actor);
                                 found != hosted_.end() && found->second.running && found->second.running.id() == run) {
                               found->second.failures = 0;
                               found->second.status = nullptr;
                             }
                           });
  }

  /// Removes the local state that was unused at two sweeps in a row, unless its instance is paused or has failed.
  void sweep_later() {
    supervision::run_after(self_, state_sweep_interval, [this] {
      const auto before = std::exchange(unused_states_, {});
      for (const auto& name : settings_.backends->list_closed())
        if (!is_waiting_for_operator(name))
          unused_states_.insert(name);
      for (const auto& name : unused_states_)
        if (before.contains(name))
          remove_state(name);
      sweep_later();
    });
  }

  bool is_waiting_for_operator(const instance_name& name) const {
    auto found = wanted_.find(name.actor);
    if (found == wanted_.end() || found->second.store == metadata::actor_store::memory)
      return false;
    return found->second.paused || std::ranges::any_of(report_.instances, [&](const auto& one) {
             return one.actor == name.actor && (one.instance == name.instance || one.instance == no_instance);
           });
  }

  void remove_state(const instance_name& name) {
    spdlog::info("actor {}: instance {}: removing the unused local copy of its state", name.actor, name.instance);
    auto remove = [backends = settings_.backends, name] { backends->remove(name); };
    if (settings_.has_own_threads)
      run_blocking(self_->system(), remove);
    else
      remove();
  }

  void evict_disconnected() {
    if (!settings_.is_broker || !settings_.gate || image_->actors().empty())
      return;
    if (!evictor_)
      evictor_.emplace(self_, settings_.node, connected_, settings_.connect(std::nullopt));
    std::vector<std::string> groups;
    for (const auto& [actor, configs] : image_->actors())
      if (auto definition = metadata::parse_actor(actor, configs))
        groups.push_back(ownership_group(*definition));
    evictor_->check(std::move(groups));
  }

  // --- reports: a message that is not a read is a report, or empty to ask for one ---

  void report() {
    node_report now{report_.node, report_.name, report_.types, statuses_->list()};
    now.trial = trials_->update({report_.node, claims_, nodes_down()}, client::monotonic_ms(self_->system()));
    now.keyed_types = report_.keyed_types;
    now.own_types = report_.own_types;
    now.level = report_.level;
    now.traits = report_.traits;
    now.program_version = report_.program_version;
    now.messages = report_.messages;
    now.has_tasks = report_.has_tasks;
    now.crashed = trials_->crashed();
    now.standbys = standby_statuses_->list();
    if (now != report_) {
      report_ = std::move(now);
      settings_.board->set(report_);
      announce_activity(report_);
      broadcast_report();
    }
    is_reporting_ = !hosted_.empty() || !report_.instances.empty();
    if (is_reporting_)
      supervision::run_after(self_, report_interval, [this] { report(); });
  }

  void broadcast_report() {
    const auto& nodes = connected_.nodes();
    if (nodes.empty())
      return;
    const auto text = bytes::copy_of(encode_report(report_));
    for (auto node : nodes)
      send_to(node, text);
  }

  void announce_activity(const node_report& of) {
    std::map<std::string, std::uint64_t> sums;
    for (const auto& one : of.instances)
      if (one.watermark_ms >= 0)
        sums[one.actor] += one.handled + static_cast<std::uint64_t>(one.watermark_ms);
    for (auto before = std::exchange(activity_[of.node], sums); const auto& [actor, sum] : sums)
      if (before[actor] != sum)
        self_->send(running_actor(actor), event_time_active{});
  }

  /// The nodes that must return before this one may risk a crash: the other brokers, and a voter's other voters.
  std::vector<std::int32_t> nodes_down() const {
    std::vector<std::int32_t> down;
    auto check = [&](node_id node, bool is_fenced) {
      if (node != settings_.node && (is_fenced || !connected_.contains(node)))
        down.push_back(node.value());
    };
    if (settings_.is_broker)
      image_->for_each_broker([&](const metadata::broker& one) { check(one.node, one.fenced); });
    if (std::ranges::count(settings_.voters, settings_.node) > 0)
      for (auto voter : settings_.voters)
        check(voter, false);
    return down;
  }

  void send_to(node_id node, bytes text) {
    self_->send(settings_.gate, peer_send{node, peer_service::worker, std::move(text), {}});
  }

  void on_peer_status(const peer_status& status) {
    reads_.on(status);
    types_->on_peer_status(status);
    auto is_lost = connected_.update(status);
    if (connected_.contains(status.node)) {
      send_to(status.node, bytes::copy_of(encode_report(report_)));
      send_to(status.node, {}); // its first report may have arrived before this worker started
    } else if (is_lost) {
      settings_.board->erase(status.node.value());
      claims_.erase(status.node.value());
      directory_->note_lost(status.node.value(), client::monotonic_ms(self_->system()));
      evict_disconnected();
    }
  }

  void on_peer_message(const peer_received& received) {
    if (received.head.empty())
      return send_to(received.from, bytes::copy_of(encode_report(report_)));
    if (is_read_message(received.head.view()))
      return reads_.on(received);
    auto theirs = decode_report(received.head.view());
    if (!theirs)
      spdlog::warn("worker: node {} sent a malformed message: {}", received.from.value(), theirs.error().detail);
    else if (theirs->node == received.from.value() && connected_.contains(received.from))
      take_report(std::move(*theirs));
  }

  void take_report(node_report theirs) {
    types_->on_report(theirs);
    announce_activity(theirs);
    claims_[theirs.node] = theirs.trial;
    trials_->remember(theirs.crashed);
    directory_->set_messages(theirs.node, theirs.messages);
    settings_.board->set(std::move(theirs));
  }

  caf::event_based_actor* self_;
  worker_settings settings_;
  /// By principal. They keep their cached schemas through restarts of the actors.
  std::map<std::string, std::shared_ptr<troupe::detail::registry_link>> registry_links_;
  supervision::supervisor children_;
  node_report report_;
  std::shared_ptr<status_table> statuses_ = std::make_shared<status_table>();
  std::shared_ptr<status_table> standby_statuses_ = std::make_shared<status_table>();
  std::set<instance_name> unused_states_; ///< at the last sweep
  metadata::image_ptr image_ = metadata::metadata_image::empty();
  std::map<std::string, metadata::actor_definition> wanted_;
  std::map<std::string, hosted_actor> hosted_;
  connected_peers connected_;
  std::shared_ptr<trial_gate> trials_ = std::make_shared<trial_gate>(settings_.gate != nullptr);
  std::map<std::int32_t, trial_claim> claims_;                            ///< of the connected nodes
  std::map<std::int32_t, std::map<std::string, std::uint64_t>> activity_; ///< by node and actor
  std::set<std::string> paused_;                                          ///< including the actors that cannot run here
  std::optional<type_resolver> types_;
  std::optional<member_evictor> evictor_;
  std::function<std::shared_ptr<const cluster_access>()> connect_as_node_ = [connect = settings_.connect] {
    return connect(std::nullopt);
  };
  topic_adopter adopter_{self_, connect_as_node_};
  history_recorder history_{self_, {settings_.node, settings_.history_replicas, connect_as_node_}};
  std::shared_ptr<actor_directory> directory_ = std::make_shared<actor_directory>();
  read_router reads_{self_, settings_.node, settings_.gate, settings_.board,
                     [this](const std::string& actor) { return running_actor(actor); }};
  bool has_unread_definitions_ = false;
  bool is_pausing_ = false; ///< after it has read the definitions
  bool is_reporting_ = false;
  bool is_finishing_ = false;
};

} // namespace

caf::actor spawn_worker(caf::actor_system& system, worker_settings settings) {
  return spawn_state<node_worker>(system, std::move(settings));
}

} // namespace troupe::worker
