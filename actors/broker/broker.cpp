#include "actors/broker/broker.hpp"

#include "actors/coordinator/transaction/transaction_router.hpp"
#include "actors/interface/own_thread.hpp"
#include "actors/kafka/handlers/producer_ids.hpp"
#include "actors/kafka/share/share_sessions.hpp"
#include "actors/partition/features/caching/cached_topics.hpp"
#include "actors/share/share_manager.hpp"
#include "actors/supervision/stable_address.hpp"
#include "actors/supervision/supervisor.hpp"
#include "actors/supervision/tree.hpp"
#include "actors/tier/tier_reader.hpp"
#include "runtime/base/cluster_lineage.hpp"
#include "runtime/storage/fs/file_system.hpp"

#include <utility>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

namespace tree = supervision::tree;
using supervision::restart_policy;
using supervision::untyped;

constexpr auto cache_sync_poll_interval = std::chrono::milliseconds{5};

class broker_state {
public:
  static inline const char* name = "broker";

  // The /v1 pages and metric labels promise the root's name as the supervisor of these children.
  explicit broker_state(broker_actor::pointer self)
      : self_(self), children_(self, tree::node.name, std::bind_front(&broker_state::escalate, this)) {}

  broker_actor::behavior_type start(broker_parent parent, broker_plan plan) {
    parent_ = std::move(parent);
    plan_ = std::move(plan);
    awaits_vote_ = plan_.has_peers;
    children_.log_to(plan_.supervision);
    self_->set_down_handler([this](caf::down_msg& down) { children_.on_down(down); });
    plan_.registration.owner = self_;
    registration_ =
        children_.adopt(tree::broker_registration, spawn_on_thread(*self_, plan_.registration.own_thread,
                                                                   broker_registration, plan_.registration));
    self_->send(plan_.registration.cache, metadata_subscription{self_});
    return {
        [this](const metadata_update& m) {
          level_ = m.image->level();
          follow_level();
        },
        [this](const broker_registered& m) { on_registered(m); },
        [this](const broker_refused& m) { escalate(restart_policy::exit, m.why); },
        [this](broker_released) { sync_and_stop(); },
        [this](const view_update& m) { on_view(m); },
        [this](const quorum_leader& m) {
          awaits_vote_ = m.awaits_vote;
          serve_when_ready();
        },
        [this](stop_broker m) { stop(m.controlled); },
        [this](const find_child& m) { return children_.find(m.name); },
    };
  }

private:
  enum class phase : std::uint8_t { starting, serving, leaving, syncing, stopping };

  bool is_ending() const { return phase_ >= phase::leaving; }

  void on_registered(const broker_registered& message) {
    if (is_ending())
      return;
    if (auto stored = plan_.store_registration(message); !stored) {
      escalate(policy_for(stored.error()), stored.error().message());
      return;
    }
    stored_ = message;
    is_registered_ = true;
    follow_level();
    if (phase_ == phase::serving)
      self_->send(registration_, broker_can_serve{stored_.epoch});
  }

  /// The level is stored before any actor writes its formats, so that older releases refuse the directory.
  void follow_level() {
    if (is_ending() || !is_registered_ || level_ < metadata::metadata_level::lowest_served)
      return;
    plan_.store_level(level_);
    if (!manager_)
      start_storage();
  }

  void start_storage() {
    auto settings = std::move(plan_.partitions);
    auto& shared = settings.environment;
    shared.transactions = plan_.transactions.router = transaction_router_.as<transaction_router_actor>();
    gate_ = shared.gate;
    cached_ = shared.cached;
    auto first = spawn_directory_actors(self_->system(), plan_, plan_.supervision);
    shared.disk = children_.adopt(tree::disk, first.disk);
    shared.reader = children_.adopt(tree::reader_keeper, first.reader);
    shared.flusher = children_.adopt(tree::flusher, first.flusher);
    shared.watched = first.watched;
    if (plan_.spawn_spool_writer)
      children_.adopt(tree::spool_writer, plan_.spawn_spool_writer());
    if (plan_.tier.resources)
      shared.tier = start_tier();
    auto& directories = settings.directories;
    directories.actors = {first};
    for (const auto& extra : plan_.extra_directories)
      directories.actors.push_back(start_extra_directory(extra, directories.board, directories.actors.size()));
    settings.plays_from = stored_.version;
    manager_ = children_.adopt(tree::partition_manager,
                               spawn_partition_manager(self_->system(), std::move(settings), plan_.recovered));
    self_->send(plan_.registration.cache, metadata_subscription{manager_});
    self_->send(manager_, view_subscription{self_});
  }

  std::shared_ptr<const tier_service> start_tier() {
    auto& settings = plan_.tier;
    settings.plays_from = stored_.version;
    auto reader =
        children_.adopt(tree::tier_reader, spawn_tier_reader(self_->system(), settings.resources, *settings.clock));
    supervision::stable_address commits{self_->system()};
    auto spawn = [commits, this]() mutable {
      return commits.point_to(spawn_tier_manager(self_->system(), plan_.tier));
    };
    children_.add(tree::tier_manager, {.start = spawn});
    return std::make_shared<tier_service>(tier_service{settings.resources,
                                                       cluster_lineage::parse(stored_.cluster_id).cluster_id, reader,
                                                       commits.as<tier_commit_sink>()});
  }

  directory_actors start_extra_directory(const directory_plan& plan, const std::shared_ptr<directory_board>& board,
                                         std::size_t index) {
    if (!board->lock()->is_online(index))
      return {};
    auto actors = spawn_directory_actors(self_->system(), plan, plan_.supervision);
    auto path = board->lock()->directories()[index].path;
    children_.adopt(tree::data_directory,
                    supervise_extra_directory(self_->system(), path, actors, plan_.supervision, plan_.stage_timeout),
                    {.instance = path,
                     .on_failure = [board, index](const std::string& why) { fail_directory(*board, index, why); }});
    return actors;
  }

  void on_view(const view_update& update) {
    self_->send(registration_, roles_applied{update.view->image->version()});
    if (is_ending() || update.view->image->version() < stored_.version)
      return;
    self_->send(parent_, update);
    if (std::exchange(view_, update.view))
      return apply_configs();
    if (plan_.scanner.options.interval_ms > 0)
      children_.add(tree::log_scanner,
                    {.start = [this] { return spawn_log_scanner(self_->system(), plan_.scanner, manager_); }});
    plan_.coordinators.partitions = manager_;
    if (plan_.has_peers)
      children_.add(tree::load_reporter,
                    {.start = [this] { return spawn_load_reporter(self_->system(), plan_.load_reports); }});
    plan_.sessions.producer_ids = start_service(tree::producer_ids, kafka::producer_ids, plan_.sessions.controller);
    plan_.coordinators.directory = std::make_shared<shard_directory>();
    plan_.sessions.groups = group_router(self_->system(), plan_.coordinators.directory);
    start_service(tree::coordinator_host, coordinator_host, plan_.coordinators);
    start_links();
    start_listeners();
    apply_configs();
    serve_when_ready();
  }

  void apply_configs() {
    plan_.apply_configs(*view_->image,
                        plan_.listeners.empty() ? nullptr : plan_.listeners.front().settings.network.get());
  }

  void start_listeners() {
    start_transactions();
    start_shares();
    opening_ = plan_.listeners.size();
    if (opening_ == 0)
      return;
    auto network = kafka::client_network::start(self_->system(), plan_.client_threads);
    if (!network) {
      escalate(restart_policy::exit, network.error().message());
      return;
    }
    for (auto& listener : plan_.listeners) {
      listener.settings.network = *network;
      children_.add(tree::kafka_listener, {.start = [this, &listener] { return open_listener(listener); }});
    }
  }

  void start_links() {
    plan_.links.views = manager_;
    supervision::stable_address address{self_->system()};
    auto spawn = [address, this]() mutable {
      return address.point_to(mirror::spawn_link_manager(self_->system(), plan_.links));
    };
    children_.add(tree::link_manager, {.start = spawn});
    plan_.sessions.link_manager = address.as<controller_actor>();
  }

  void start_transactions() {
    auto& host = plan_.transaction_host;
    host.partitions = manager_;
    plan_.sessions.transactions = host_transactions(self_->system(), host, plan_.transactions);
    transaction_router_settings routing{plan_.sessions.options->self, manager_, plan_.sessions.transactions, gate_,
                                        host.clock};
    auto spawn = [=, this] { return transaction_router_.point_to(spawn_transaction_router(self_->system(), routing)); };
    children_.add(tree::transaction_router, {.start = spawn});
    start_service(tree::transaction_host, run_shard_host<tree::transaction_host>, host);
  }

  void start_shares() {
    auto& sessions = plan_.sessions;
    share_manager_settings settings{sessions.options->self, manager_,
                                    sessions.groups,        gate_,
                                    sessions.clock,         sessions.options->defaults.node(),
                                    plan_.shares,           plan_.supervision};
    settings.controller = sessions.controller;
    settings.warnings = plan_.warnings;
    supervision::stable_address address{self_->system()};
    auto spawn = [=, this]() mutable { return address.point_to(spawn_share_manager(self_->system(), settings)); };
    children_.add(tree::share_manager, {.start = spawn});
    sessions.shares =
        std::make_shared<kafka::share_sessions>(address.as<share_actor>(), plan_.share_sessions_max,
                                                std::shared_ptr<metrics::gauge>{plan_.shares, &plan_.shares->sessions});
  }

  /// Starts a child whose handle sessions keep across its restarts.
  template <class Behavior, class Settings>
  caf::infer_handle_from_fun_t<Behavior> start_service(const supervision::child_spec& spec, Behavior behavior,
                                                       const Settings& settings) {
    supervision::stable_address address{self_->system()};
    auto spawn = [=, this]() mutable { return address.point_to(untyped(self_->spawn(behavior, Settings{settings}))); };
    children_.add(spec, {.start = spawn});
    return address.as<caf::infer_handle_from_fun_t<Behavior>>();
  }

  caf::actor open_listener(const broker_plan::listener& which) {
    auto options = std::make_shared<kafka::session_options>(*plan_.sessions.options);
    options->listener_name = which.name;
    auto sessions = plan_.sessions;
    sessions.options = std::move(options);
    auto listener = self_->spawn(kafka::kafka_listener, which.settings, std::move(sessions));
    // The first connection must already see every topic.
    self_->send(caf::actor_cast<view_subscriber>(listener), view_update{view_});
    self_->send(manager_, view_subscription{caf::actor_cast<view_subscriber>(listener)});
    auto address = which.settings.host + ":" + std::to_string(which.settings.port);
    self_->request(listener, caf::infinite, kafka::open_listener{})
        .then(
            [this, address](std::uint16_t) {
              spdlog::info("kafka_listener: Kafka clients are served at {}", address);
              if (opening_ > 0 && --opening_ == 0)
                serve_when_ready();
            },
            [this, listener, address](const caf::error& cause) {
              auto why = cause.context().match_elements<std::string>() ? cause.context().get_as<std::string>(0)
                                                                       : "cannot listen at " + address;
              if (opening_ > 0) {
                escalate(restart_policy::exit, why);
              } else if (cause != caf::sec::request_receiver_down) {
                spdlog::error("kafka_listener: {}", why);
                self_->send_exit(listener, caf::sec::cannot_open_port);
              }
            });
    return listener;
  }

  void serve_when_ready() {
    if (phase_ != phase::starting || !view_ || opening_ > 0 || awaits_vote_)
      return;
    phase_ = phase::serving;
    self_->send(registration_, broker_can_serve{stored_.epoch});
    self_->send(parent_, broker_ready{{manager_, view_, plan_.sessions}});
  }

  void escalate(restart_policy policy, const std::string& why) {
    if (is_ending())
      return;
    self_->send(parent_, broker_failed{policy, why});
    if (policy == restart_policy::exit)
      self_->quit(caf::exit_reason::user_shutdown);
    else
      sync_and_stop();
  }

  void stop(bool controlled) {
    if (is_ending() || !controlled || !plan_.has_peers) {
      sync_and_stop();
      return;
    }
    phase_ = phase::leaving;
    self_->send(registration_, leave_cluster{});
    supervision::run_after(self_, plan_.stage_timeout, [this] {
      if (phase_ == phase::leaving)
        spdlog::warn("broker: controlled shutdown timed out after {} ms: stopping anyway", plan_.stage_timeout.count());
      sync_and_stop();
    });
  }

  /// Partitions end write caching while their disks still run.
  void sync_and_stop() {
    if (phase_ >= phase::syncing)
      return;
    phase_ = phase::syncing;
    for (const auto& address : cached_ ? cached_->close() : std::vector<caf::actor_addr>{})
      if (auto holder = caf::actor_cast<partition_internal>(address))
        self_->send(holder, housekeep{});
    stop_when_synced(self_->clock().now() + plan_.stage_timeout);
  }

  void stop_when_synced(caf::actor_clock::time_point deadline) {
    if (cached_ && cached_->has_running_holders()) {
      if (self_->clock().now() < deadline)
        return supervision::run_after(self_, cache_sync_poll_interval,
                                      [this, deadline] { stop_when_synced(deadline); });
      spdlog::warn(
          "broker: cached records did not reach their logs within {} ms: the spool keeps them for the next start",
          plan_.stage_timeout.count());
    }
    phase_ = phase::stopping;
    children_.stop(plan_.stage_timeout, [this] {
      if (auto sealed = cached_ ? cached_->seal() : result<void>{}; !sealed)
        self_->send(parent_, broker_failed{restart_policy::exit,
                                           "acknowledged records of topics with write.caching could not be synced, and "
                                           "may be lost: "
                                               + sealed.error().message()});
      self_->quit();
    });
  }

  broker_actor::pointer self_;
  broker_parent parent_;
  broker_plan plan_;
  supervision::supervisor children_;
  phase phase_ = phase::starting;
  broker_registration_actor registration_;
  partition_manager_actor manager_;
  peer_gate_actor gate_;
  std::shared_ptr<cached_topics> cached_; ///< null until the broker is registered
  supervision::stable_address transaction_router_{self_->system()};
  metadata::metadata_level level_ = metadata::metadata_level::initial;
  bool is_registered_ = false;
  broker_registered stored_; ///< the last registration that is on disk
  view_ptr view_;            ///< the newest; the first one has every partition that the node had when it started
  std::size_t opening_ = 0;  ///< listeners that have not opened their port yet
  bool awaits_vote_ = false; ///< an operator who replaces disks one by one must not take the next one yet
};

broker_actor::behavior_type broker_behavior(broker_actor::stateful_pointer<broker_state> self, broker_parent parent,
                                            broker_plan plan) {
  return self->state.start(std::move(parent), std::move(plan));
}

} // namespace

restart_policy policy_for(const error& storage_error) {
  return storage::may_pass(storage_error) ? restart_policy::restart_all : restart_policy::exit;
}

broker_actor spawn_broker(caf::actor_system& system, broker_parent parent, broker_plan plan) {
  return system.spawn(broker_behavior, std::move(parent), std::move(plan));
}

} // namespace troupe
