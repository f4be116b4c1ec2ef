#include "actors/node/node_supervisor.hpp"

#include "actors/kafka/native/native_listener.hpp"
#include "actors/node/node_health_checks.hpp"
#include "actors/node/node_http.hpp"
#include "actors/node/node_memory.hpp"
#include "actors/node/node_monitoring.hpp"
#include "actors/node/node_registry.hpp"
#include "actors/node/node_watch.hpp"
#include "actors/node/peer_monitor.hpp"
#include "actors/supervision/tree.hpp"
#include "runtime/base/random.hpp"
#include "runtime/metrics/warning_board.hpp"

#include <chrono>

#include <spdlog/spdlog.h>

namespace troupe {

node_supervisor_state::node_supervisor_state(node_supervisor_actor::pointer self)
    : self_(self), children_(self, name, std::bind_front(&node_supervisor_state::escalate, this)),
      admin_(self, children_, parts_, std::bind_front(&node_supervisor_state::fail, this)) {}

void node_supervisor_state::start(std::shared_ptr<node_parts> parts, node_events events) {
  parts_ = std::move(parts);
  events_ = std::move(events);
  shared_.budget = parts_->ports.pools->clients;
  children_.log_to(parts_->watch.supervision);
  start_children();
}

void node_supervisor_state::start_children() {
  phase_ = phase::starting;
  image_ = metadata::metadata_image::empty();
  log_awaited_migration(*parts_);
  parts_->watch.connections = shared_.kafka_metrics->connections;
  parts_->watch.warnings = std::make_shared<metrics::warning_board>();
  watch_node(*parts_, shared_.kafka_metrics, shared_.budget, shared_.group_metrics, shared_.peer_metrics);
  parts_->watch.registry->add([all = shared_.shares](metrics::sink& to) { all->collect(to); });
  parts_->watch.registry->add([all = shared_.transactions, clock = parts_->ports.clock](metrics::sink& to) {
    all->collect(to, clock->wall());
  });
  admin_.start();
  auto& system = self_->system();
  auto cluster = start_metadata_actors(system, children_, *parts_, shared_);
  if (!cluster) {
    fail(cluster.error().message());
    return;
  }
  native_listener_ = cluster->native_listener;
  admin_.connect(*cluster);
  host_registry_ =
      start_registry(self_, children_, *parts_, shared_, *cluster, std::bind_front(&node_supervisor_state::fail, this));
  worker_ = worker_child_of(system, *parts_, shared_, *cluster);
  http_ = http_child_of(self_, *parts_, shared_, *cluster, std::bind_front(&node_supervisor_state::fail, this));
  start_peer_monitor(system, children_, *parts_, shared_, *cluster);
  start_health_checks(system, children_, *parts_, shared_, *cluster);
  start_monitoring(system, children_, *parts_, shared_, *cluster);
  parts_->watch.has_quorum->store(!cluster->gate); // a single node is its own quorum
  if (cluster->gate)
    self_->send(cluster->driver, quorum_subscription{self_});
  if (cluster->gate && !parts_->ports.open_peers) {
    quorum_.emplace(cluster->driver);
    migration_.emplace(cluster->controller, self_);
    watch_quorum_later();
  }
  self_->send(cluster->cache, metadata_subscription{self_});
  if (parts_->options.is_broker()) {
    broker_ = spawn_broker(system, self_, broker_plan_of(system, parts_, shared_, *cluster));
    auto ask_to_stop = [this](const caf::actor&) { self_->send(broker_, stop_broker{phase_ == phase::stopping}); };
    children_.adopt(supervision::tree::broker, broker_, {.stop = ask_to_stop});
    return;
  }
  meta_.emplace(parts_, cluster->gate);
  if (!cluster->gate)
    on_ready({});
}

void node_supervisor_state::watch_quorum_later() {
  supervision::run_after(self_, quorum_watch::interval, [this, restarts = backoff_.restarts()] {
    if (is_ending() || restarts != backoff_.restarts())
      return;
    migration_->check(*image_);
    if (auto why = quorum_->check(*parts_, *shared_.welcome, phase_ == phase::starting); !why.empty())
      fail(why);
    else
      watch_quorum_later();
  });
}

void node_supervisor_state::on_ready(const node_access& access) {
  if (phase_ != phase::starting)
    return;
  phase_ = phase::ready;
  if (broker_ || parts_->watch.has_quorum->load()) // else a controller that waits for its peers: see on_quorum
    parts_->watch.phase->store(admin::node_phase::ready);
  if (access.partitions)
    caf::anon_send(native_listener_, kafka::serve_streams{access.sessions, access.partitions, access.view});
  if (access.partitions && host_registry_)
    host_registry_(access);
  if (broker_ || parts_->options.is_worker_only())
    children_.add(supervision::tree::worker, worker_);
  if (http_.start)
    children_.add(supervision::tree::http_listener, http_);
  auto complete = access;
  complete.sessions.workers = shared_.workers;
  complete.native_listener = native_listener_;
  events_.ready(complete);
}

void node_supervisor_state::on_quorum(const quorum_leader& message) {
  auto has_leader = message.leader != raft::no_node;
  parts_->watch.quorum_problem->set(message.problem);
  parts_->watch.has_quorum->store(has_leader && phase_ != phase::restarting);
  if (has_leader && phase_ == phase::ready)
    parts_->watch.phase->store(admin::node_phase::ready);
  if (broker_)
    self_->send(broker_, message);
  else if (parts_->options.is_worker_only())
    start_worker_when_ready();
  else if (!message.awaits_vote)
    on_ready({});
}

void node_supervisor_state::start_worker_when_ready() {
  if (parts_->watch.has_quorum->load() && image_->level() >= metadata::metadata_level::lowest_served)
    on_ready({});
}

void node_supervisor_state::on_migration_reply(const controller_reply& reply) {
  if (is_ending() || !migration_)
    return;
  auto refusal = migration_->on_reply(reply, *image_);
  auto now_ms = parts_->ports.clock->monotonic_ns() / ns_per_ms;
  if (!refusal.empty() && parts_->watch.warnings->post("metadata.version", refusal, now_ms))
    spdlog::warn("node: {}", refusal);
}

void node_supervisor_state::on_view(const view_update& update) {
  if (!is_ending())
    admin_.show(update.view);
}

void node_supervisor_state::on_metadata(const metadata_update& update) {
  if (is_ending())
    return;
  image_ = update.image;
  if (!meta_)
    return;
  if (parts_->watch.cluster->get().empty() && !update.image->cluster_id().empty())
    if (auto joined = meta_->join(update.image->lineage()); !joined) {
      escalate(policy_for(joined.error()), joined.error().message());
      return;
    }
  meta_->store_level(update.image->level());
  auto view = std::make_shared<broker_view>();
  view->image = update.image;
  admin_.show(std::move(view));
  if (parts_->options.is_worker_only())
    start_worker_when_ready();
}

caf::typed_response_promise<caf::strong_actor_ptr> node_supervisor_state::find(const find_child& wanted) {
  auto promise = self_->make_response_promise<caf::strong_actor_ptr>();
  if (auto found = children_.find(wanted.name); found || !broker_)
    promise.deliver(std::move(found));
  else
    self_->request(broker_, caf::infinite, wanted)
        .then([promise](caf::strong_actor_ptr& below) mutable { promise.deliver(std::move(below)); },
              [promise](const caf::error&) mutable { promise.deliver(caf::strong_actor_ptr{}); });
  return promise;
}

// --- restart_all, exit and stop ---

void node_supervisor_state::escalate(supervision::restart_policy policy, const std::string& why) {
  if (policy == supervision::restart_policy::exit && phase_ == phase::stopping)
    stop_failure_ = why;
  else if (policy == supervision::restart_policy::exit)
    fail(why);
  if (is_ending())
    return;
  phase_ = phase::restarting;
  parts_->watch.phase->store(admin::node_phase::starting);
  parts_->watch.has_quorum->store(false);
  admin_.show(std::make_shared<broker_view>());
  events_.restarting(why);
  recover_later(why);
}

void node_supervisor_state::recover_later(const std::string& why) {
  const std::chrono::milliseconds delay{backoff_.died(parts_->ports.clock->monotonic_ns() / ns_per_ms)};
  spdlog::error("node: {}: restarting all actors from disk in {} ms", why, delay.count());
  auto when_stopped = [this, delay] { supervision::run_after(self_, delay, [this] { recover(); }); };
  children_.stop(stage_timeout_of(parts_->options), when_stopped, supervision::tree::restart_all_stage);
}

void node_supervisor_state::recover() {
  if (phase_ != phase::restarting)
    return;
  broker_ = nullptr;
  meta_.reset();
  quorum_.reset();
  migration_.reset();
  // The stop does not wait for the reader, the log cleaner or a dead broker's children.
  if (parts_->lock.use_count() > 1 || parts_->cached.use_count() > 1) {
    auto now_ms = parts_->ports.clock->monotonic_ns() / ns_per_ms;
    if (locked_since_ms_ == 0)
      locked_since_ms_ = now_ms;
    if (now_ms - locked_since_ms_ < parts_->options.shutdown_timeout_ms)
      recover_later("a storage actor still holds the data directory");
    else
      fail("restart aborted: a storage actor still holds the data directory after shutdown_timeout_ms");
    return;
  }
  locked_since_ms_ = 0;
  auto bare = std::make_shared<node_parts>();
  bare->options = parts_->options;
  bare->ports = parts_->ports;
  bare->ports.seed = random_source{parts_->ports.seed}.next(); // ids must not come again, of deleted topics either
  bare->watch = parts_->watch;
  bare->lock = parts_->lock; // nobody else gets the directory meanwhile
  parts_ = std::move(bare);
  auto parts = open_node(parts_->options, parts_->ports, parts_->lock);
  if (parts) {
    parts->watch.supervision = parts_->watch.supervision;
    parts->watch.schemas = parts_->watch.schemas; // the new router connects to it
    parts_ = std::make_shared<node_parts>(std::move(*parts));
    start_children();
  } else if (storage::may_pass(parts.error())) {
    recover_later(parts.error().message());
  } else {
    fail(parts.error().message());
  }
}

void node_supervisor_state::fail(const std::string& why) {
  if (std::exchange(phase_, phase::stopping) == phase::stopping)
    return;
  children_.abandon(); // the process may go on: nobody in it may answer for this node any more
  events_.ended(why);
  self_->quit(caf::exit_reason::user_shutdown);
}

void node_supervisor_state::stop() {
  if (std::exchange(phase_, phase::stopping) == phase::stopping)
    return;
  spdlog::info("node: stopping");
  parts_->watch.phase->store(admin::node_phase::stopping);
  children_.stop(stage_timeout_of(parts_->options), [this] {
    events_.ended(stop_failure_);
    self_->quit();
  });
}

node_supervisor_actor::behavior_type
node_supervisor(node_supervisor_actor::stateful_pointer<node_supervisor_state> self, std::shared_ptr<node_parts> parts,
                node_events events) {
  auto* state = &self->state;
  self->set_down_handler([state](caf::down_msg& down) { state->on_down(down); });
  self->set_exit_handler([self](caf::exit_msg& message) { self->quit(message.reason); });
  state->start(std::move(parts), std::move(events));
  return {
      [state](const broker_ready& m) { state->on_ready(m.access); },
      [state](const broker_failed& m) { state->escalate(m.policy, m.why); },
      [state](const view_update& m) { state->on_view(m); },
      [state](const metadata_update& m) { state->on_metadata(m); },
      [state](const quorum_leader& m) { state->on_quorum(m); },
      [state](const controller_reply& m) { state->on_migration_reply(m); },
      [state](stop_node) { state->stop(); },
      [state](const find_child& m) { return state->find(m); },
  };
}

} // namespace troupe
