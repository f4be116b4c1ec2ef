#include "actors/worker/placement/placed_actor.hpp"

#include "actors/supervision/tree.hpp"
#include "actors/worker/any_thread/state_actor.hpp"
#include "actors/worker/instance/instance.hpp"
#include "actors/worker/instance/instance_reads.hpp"
#include "actors/worker/instance/queue_worker.hpp"
#include "actors/worker/placement/failed_topic.hpp"
#include "actors/worker/placement/ownership.hpp"
#include "actors/worker/placement/stall_watch.hpp"
#include "actors/worker/placement/standbys.hpp"
#include "actors/worker/placement/survey_batcher.hpp"
#include "actors/worker/placement/table_loaders.hpp"
#include "actors/worker/placement/topic_setup.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/worker/state/state_version.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

constexpr std::int64_t instance_backoff_max_ms = 2'000;
/// Each announcement is a rebalance, so those of many standbys are gathered.
constexpr std::chrono::milliseconds standby_announcement_delay{250};
constexpr std::chrono::minutes refusal_memory{10};
constexpr std::int64_t leave_timeout_ms = 1'000;

/// For the instances, which run on other threads.
class shared_image {
public:
  void set(const metadata::image_ptr& image) {
    const std::lock_guard lock{mutex_};
    image_ = image;
  }
  metadata::image_ptr get() {
    const std::lock_guard lock{mutex_};
    return image_;
  }

private:
  std::mutex mutex_;
  metadata::image_ptr image_ = metadata::metadata_image::empty();
};

struct placed_actor_arguments {
  placed_settings settings;
  std::function<void(const error&)> on_error;
};

class placed_actor {
public:
  static constexpr const char* name = "placed_actor";

  placed_actor(caf::event_based_actor* self, placed_actor_arguments arguments)
      : self_(self), actor_(std::make_shared<placed_settings>(std::move(arguments.settings))),
        on_error_(std::move(arguments.on_error)), children_(self, name) {}

  caf::behavior start() {
    children_.log_to(actor_->log);
    const auto& views = actor_->cluster->views;
    self_->monitor(views);
    self_->set_down_handler([this](const caf::down_msg& down) {
      if (!children_.on_down(down) && down.source == actor_->cluster->views)
        self_->quit(down.reason);
    });
    self_->send(views, view_subscription{caf::actor_cast<view_subscriber>(self_), topics_of(*actor_)});
    place_stores();
    actor_->failed_topic = failed_topic_.access();
    topics_.check();
    if (actor_->node && !actor_->definition.is_queue() && !actor_->definition.inputs.empty())
      stalls_.start();
    return {
        [this](const view_update& update) {
          shared_image_->set(update.view->image);
          surveys_.follow(update.view->image);
          topics_.follow(update.view->image);
        },
        [this](const client::partitions_assigned& notice) { on_assigned(notice); },
        [this](const client::partitions_revoked& notice) { on_revoked(notice); },
        [this](const client::group_failed& notice) {
          kill_instances();
          finish({notice.why.code,
                  "cannot join the group '" + ownership_group(actor_->definition) + "': " + notice.why.message()});
        },
        [this](const table_loaded& notice) {
          tables_.on(notice);
          topics_.check();
        },
        [this](const standby_warm& notice) { standbys_.on(notice); },
        [this](state_read& asked) {
          auto found = instances_.find(asked.read->request.instance);
          if (found != instances_.end() && found->second.running && !actor_->definition.is_queue())
            self_->send(found->second.running, std::move(asked));
        },
        [this](caf::update_atom, const std::string& why) { step_aside(why); },
        [this](caf::leave_atom, std::int32_t number) { refuse(number); },
        [this](caf::migrate_atom, std::int32_t number) { restart_on_disk(number); },
        [this](caf::open_atom) { failed_topic_.open(*shared_image_->get()); },
        [this](const survey_query& query) { surveys_.request(query); },
        [this](event_time_active notice) {
          for (const auto& [number, one] : instances_)
            self_->send(one.running, notice);
        },
        [this](calls_drained notice) { on_drained(notice.instance); },
        [this](finish_work) { finish({}); },
    };
  }

private:
  /// Instances that leave together keep working until all have drained their calls, because none of them is replaced
  /// before the last one has stopped.
  enum class stage : std::uint8_t { working, draining, drained, finishing };

  struct owned_instance {
    client::partition_set partitions;
    topic_id changelog;
    std::shared_ptr<instance_history> history;
    supervision::child_id id = 0;
    caf::actor running{};
    restart_backoff backoff{};
    stage now = stage::working;
    shared_tables tables{};
    std::int32_t homes = 0;
  };

  void on_topics_checked() {
    if (topics_.can_start() && !has_joined() && !is_finishing_)
      join();
    reconcile();
  }

  // --- the group ---

  bool has_joined() const { return member_ || !owned_.empty(); }

  void join() {
    if (actor_->is_local) {
      for (std::int32_t number = 0; number < actor_->definition.instances; ++number)
        owned_.insert({{}, partition_id{number}});
      return;
    }
    auto member = client::spawn_group_member(self_->system(), *actor_->cluster, ownership_options(*actor_),
                                             caf::actor_cast<client::group_listener>(self_));
    if (!member)
      return finish(member.error());
    member_ = *member;
    auto leave = [](const caf::actor& to) { caf::anon_send(to, client::close_member{{}, leave_timeout_ms, true}); };
    children_.adopt(supervision::tree::actor_membership, member_, {.stop = leave});
    if (actor_->node)
      supervision::run_after(self_, std::chrono::milliseconds{progress_patience_ms}, [this] { report_slow_join(); });
  }

  /// The member retries for as long as there is no coordinator, and no instance exists that could say so.
  void report_slow_join() {
    if (!has_assignment_)
      slow_join_ = actor_->statuses->add({.actor = actor_->definition.name,
                                          .last_error = "it has tried for over a minute to join the group '"
                                                        + ownership_group(actor_->definition)
                                                        + "', whose coordinator needs topic __consumer_offsets",
                                          .needs_operator = true});
  }

  void on_assigned(const client::partitions_assigned& notice) {
    has_assignment_ = true;
    slow_join_ = nullptr;
    owned_ = notice.owned;
    standby_for_ = parse_standby_list(notice.user_data).cold;
    set_identity(notice.identity);
    self_->send(member_, client::rebalance_done{notice.id});
    // A static member that restarts gets the assignment for its former version, and only a change makes it rebalance.
    if (is_finishing_)
      refuse_new_instances();
    else if (announced_version(notice.user_data) != actor_->version()
             || (!is_outdated_ && announces_outdated(notice.user_data)))
      self_->send(member_, client::request_rebalance{std::to_string(actor_->version()) + " restarted"});
    reconcile();
  }

  /// A node that is stopping starts no instance, so one that it is given would wait until it has left the group.
  void refuse_new_instances() {
    const auto refused_before = refused_.size();
    for (const auto& input : owned_)
      if (const auto number = instance_of(input, actor_->definition.placement); !instances_.contains(number))
        refused_.insert(number);
    if (refused_.size() > refused_before)
      send_announcement();
  }

  /// The instances move to the other nodes. This one takes them again later, because the cause may have ended.
  void step_aside(const std::string& why) {
    if (std::exchange(is_outdated_, true))
      return;
    spdlog::warn("actor {}: {}: moving the instances to any other nodes", actor_->definition.name, why);
    announce();
    supervision::run_after(self_, std::chrono::milliseconds{message_memory_ms}, [this] {
      is_outdated_ = false;
      announce();
    });
  }

  /// One instance moves to a node that has not refused it. This one may get it again later, because the cause may have
  /// ended.
  void refuse(std::int32_t number) {
    if (!refused_.insert(number).second)
      return;
    spdlog::warn("actor {}: instance {} cannot run on this node: moving it to any other", actor_->definition.name,
                 number);
    announce();
    supervision::run_after(self_, refusal_memory, [this, number] {
      refused_.erase(number);
      announce();
    });
  }

  void on_revoked(const client::partitions_revoked& notice) {
    std::erase_if(owned_, [&](const auto& one) { return notice.partitions.contains(one); });
    if (notice.lost)
      kill_instances();
    set_identity(notice.identity);
    revocation_ = notice.id;
    reconcile();
  }

  void set_identity(const client::group_identity& identity) {
    identity_ = identity;
    for (auto& [number, one] : instances_)
      if (one.running)
        self_->send(one.running, identity_changed{identity});
  }

  // --- instances ---

  void place_stores() {
    const auto& definition = actor_->definition;
    actor_->stores = std::make_shared<store_places>(definition, [self = self_->address()](std::int32_t number) {
      caf::anon_send(caf::actor_cast<caf::actor>(self), caf::migrate_atom_v, number);
    });
    if (definition.store != metadata::actor_store::automatic || !actor_->has_changelog())
      return;
    for (const auto& found : actor_->backends->list_closed())
      if (found.actor == definition.name)
        actor_->stores->set(found.instance, store_place::disk_if_large);
  }

  void restart_on_disk(std::int32_t number) {
    spdlog::info("actor {}: instance {}: its state has outgrown store_max_bytes ({}), so it continues on disk",
                 actor_->definition.name, number, actor_->definition.store_max_bytes);
    standbys_.take(number);
    if (instances_.contains(number))
      release(number);
    reconcile();
  }

  /// Stops and starts instances until they match the owned partitions.
  void reconcile() {
    std::map<std::int32_t, client::partition_set> wanted;
    if (!is_finishing_)
      for (const auto& input : owned_)
        wanted[instance_of(input, actor_->definition.placement)].insert(input);
    for (auto next = instances_.begin(); next != instances_.end();) {
      auto& [number, one] = *next++;
      if (topics_.are_complete() && one.changelog != topics_.changelog_id())
        remove_instance(number); // the changelog was deleted, so the stores no longer match it
      else if (auto found = wanted.find(number);
               found == wanted.end() || found->second != one.partitions || has_stale_topics(one))
        release(number);
    }
    for (auto& [number, partitions] : wanted)
      if (topics_.can_start() && !instances_.contains(number))
        add_instance(number, std::move(partitions));
    keep_standbys();
    finish_drained();
    // An instance that stops for another reason may take seconds, and must not hold up those that move to other nodes.
    const auto is_revoked = [this](const auto& one) { return !std::ranges::includes(owned_, one.second.partitions); };
    if (revocation_ && std::ranges::none_of(instances_, is_revoked))
      self_->send(member_, client::rebalance_done{*std::exchange(revocation_, {})});
    if (is_finishing_ && instances_.empty())
      children_.stop(std::chrono::milliseconds{2 * leave_timeout_ms}, [this] { self_->quit(exit_reason_); });
  }

  bool has_stale_topics(const owned_instance& one) const {
    return one.tables != tables_.tables() || tables_.obstacle() != errc::none || topics_.needs_rescale()
           || (topics_.are_complete() && one.homes != topics_.homes());
  }

  void keep_standbys() {
    if (!actor_->definition.moves_warm())
      return;
    auto wanted = topics_.are_complete() && !is_finishing_ ? standby_for_ : std::set<std::int32_t>{};
    std::erase_if(wanted, [this](auto number) { return instances_.contains(number); });
    if (actor_->has_changelog())
      standbys_.keep(wanted, topics_.changelog_id());
    announce();
  }

  void announce() {
    if (!member_ || std::exchange(is_announcing_, true))
      return;
    supervision::run_after(self_, standby_announcement_delay, [this] {
      is_announcing_ = false;
      if (!is_finishing_)
        send_announcement();
    });
  }

  void send_announcement() {
    const auto list = actor_->has_changelog() ? standbys_.list() : standby_list{.warm = standby_for_};
    const auto version = announce_version(actor_->version()).append(is_outdated_ ? outdated_word : "");
    self_->send(member_, client::request_rebalance{version + to_words(list) + refusal_words(refused_)});
  }

  void add_instance(std::int32_t number, client::partition_set partitions) {
    const auto& definition = actor_->definition;
    instance_status status{.actor = definition.name, .instance = number, .version = actor_->version()};
    status.quoted_topics = definition.inputs;
    for (const auto role : metadata::topic_roles) // these record their own sources
      std::erase(status.quoted_topics, metadata::owned_topic(definition.name, role));
    status.quoted_topics.append_range(definition.tables);
    if (definition.retiring)
      status.retiring_epoch = definition.restart_epoch;
    auto history = make_history(definition, actor_->statuses->add(status));
    auto& one = instances_[number] = {std::move(partitions), topics_.changelog_id(), history};
    one.tables = tables_.tables();
    one.homes = topics_.homes();
    auto spawn = [this, number, &one, standby = standbys_.take(number)]() -> result<caf::actor> {
      const auto deleted = topics_.deleted_changelog();
      auto* spawn_one = actor_->definition.is_queue() ? spawn_queue_worker : spawn_instance;
      one.running =
          spawn_one(self_->system(), {actor_, number, one.partitions, one.changelog, member_, identity_, one.history,
                                      deleted == one.changelog ? topic_id{} : deleted, standby, one.tables, one.homes,
                                      [image = shared_image_] { return image->get(); },
                                      [parent = self_->address()](const std::string& why) {
                                        caf::anon_send(caf::actor_cast<caf::actor>(parent), caf::update_atom_v, why);
                                      },
                                      self_->address()});
      return one.running;
    };
    one.id = children_.add(supervision::tree::actor_instance,
                           {.instance = definition.name + "-" + std::to_string(number),
                            .start = spawn,
                            .on_failure = [this, number](const std::string& why) { on_instance_ended(number, why); },
                            .backoff_ms = [history] { return history->restart_delay_ms; }});
  }

  void release(std::int32_t number) {
    auto& one = instances_.at(number);
    if (!one.running)
      return remove_instance(number);
    if (one.now == stage::working)
      begin_stop(number, one);
    if (one.now != stage::finishing && has_stale_topics(one))
      self_->send(one.running, freeze_input{});
  }

  /// The calls get half of the stop timeout, which leaves the other half for the last commit.
  void begin_stop(std::int32_t number, owned_instance& one) {
    unless_stopped_within(actor_->stop_timeout_ms, number, [this, number] {
      spdlog::warn("actor {}: instance {} did not commit within {} ms: stopping it", actor_->definition.name, number,
                   actor_->stop_timeout_ms);
      fail_stopping_job(
          {errc::timed_out, "instance " + std::to_string(number) + " did not commit before it was stopped"});
      remove_instance(number);
    });
    if (!actor_->has_changelog() || actor_->type.tasks().empty())
      return finish_instance(one);
    one.now = stage::draining;
    self_->send(one.running, drain_calls{});
    unless_stopped_within(actor_->stop_timeout_ms / 2, number, [this, &one] { finish_instance(one); });
  }

  void unless_stopped_within(std::int64_t time_ms, std::int32_t number, const std::function<void()>& action) {
    supervision::run_after(self_, std::chrono::milliseconds{time_ms}, [=, this, id = instances_.at(number).id] {
      if (auto found = instances_.find(number); found != instances_.end() && found->second.id == id) {
        action();
        reconcile();
      }
    });
  }

  void on_drained(std::int32_t number) {
    if (auto found = instances_.find(number); found != instances_.end() && found->second.now == stage::draining)
      found->second.now = stage::drained;
    finish_drained();
  }

  void finish_drained() {
    if (std::ranges::any_of(instances_, [](const auto& one) { return one.second.now == stage::draining; }))
      return;
    for (auto& [number, one] : instances_)
      if (one.now == stage::drained)
        finish_instance(one);
  }

  void finish_instance(owned_instance& one) {
    if (std::exchange(one.now, stage::finishing) != stage::finishing)
      self_->send(one.running, finish_work{});
  }

  void remove_instance(std::int32_t number) {
    children_.remove(instances_.at(number).id);
    instances_.erase(number);
  }

  void kill_instances() {
    while (!instances_.empty())
      remove_instance(instances_.begin()->first);
  }

  /// The restart policy is about the handler. An instance that failed for the cluster's sake always restarts.
  void on_instance_ended(std::int32_t number, const std::string& why) {
    auto& one = instances_.at(number);
    one.running = nullptr;
    auto status = one.history->status->get();
    auto reason = std::exchange(one.history->exit_reason, {});
    auto has_failed = status.state == instance_state::failed;
    if (one.now != stage::working) {
      if (status.state != instance_state::stopped)
        fail_stopping_job({errc::io_error, reason.empty() ? why : reason});
      remove_instance(number);
      reconcile();
    } else if (has_failed || status.state == instance_state::stopped) {
      children_.remove(one.id); // it keeps its partitions, or it would fail on the next node too
      if (!actor_->node)
        finish(has_failed ? error{one.history->failure_code, status.last_error} : error{});
      else if (has_failed)
        spdlog::error("actor {}: instance {} failed ({}): not restarting it until `troupe actor {} {}`", status.actor,
                      number, status.last_error, status.is_state_lost ? "reset" : "restart", status.actor);
    } else if (status.state != instance_state::restarting) {
      auto delay_ms = one.backoff.died(self_->clock().now().time_since_epoch() / std::chrono::milliseconds{1});
      one.history->note_failure(printable(reason.empty() ? why : reason), std::min(delay_ms, instance_backoff_max_ms));
    }
  }

  stall_watch::watched_inputs watched_inputs() const {
    stall_watch::watched_inputs all;
    for (const auto& [number, one] : instances_)
      for (const auto& input : one.partitions)
        all.emplace(input, one.history->status);
    return all;
  }

  void report_error(const error& why) {
    exit_reason_ = caf::make_error(caf::sec::runtime_error, why.detail);
    on_error_(why);
  }

  /// A client's job must not report success without its last commit.
  void fail_stopping_job(const error& why) {
    if (is_finishing_ && !actor_->node && !exit_reason_)
      report_error(why);
  }

  void finish(const error& why) {
    if (!std::exchange(is_finishing_, true) && why != errc::none)
      report_error(why);
    reconcile();
  }

  caf::event_based_actor* self_;
  std::shared_ptr<placed_settings> actor_; ///< constant once the topics have been complete
  std::function<void(const error&)> on_error_;
  supervision::supervisor children_;
  std::shared_ptr<shared_image> shared_image_ = std::make_shared<shared_image>();
  client::group_member_actor member_;
  client::group_identity identity_;
  client::partition_set owned_;
  std::optional<std::uint64_t> revocation_; ///< the notice to answer once no instance is leaving
  std::map<std::int32_t, owned_instance> instances_;
  table_loaders tables_{self_, children_, actor_};
  topic_setup topics_{self_,
                      *actor_,
                      tables_,
                      {[this] { on_topics_checked(); }, [this](const error& why) { finish(why); },
                       [this] { return has_joined(); }, [this] { return is_finishing_; }}};
  std::set<std::int32_t> standby_for_;
  std::set<std::int32_t> refused_;
  standbys standbys_{self_, children_, actor_, [this] { announce(); }};
  stall_watch stalls_{self_, *actor_, {[this] { return shared_image_->get(); }, [this] { return watched_inputs(); }}};
  survey_batcher surveys_{self_, *actor_};
  failed_topic failed_topic_{self_, *actor_};
  caf::error exit_reason_;
  status_entry slow_join_;
  bool has_assignment_ = false; ///< even an empty one
  bool is_announcing_ = false;
  bool is_outdated_ = false;
  bool is_finishing_ = false;
};

} // namespace

caf::actor spawn_placed_actor(placed_settings settings, std::function<void(const error&)> on_error) {
  auto& system = settings.cluster->system();
  settings.type = settings.type.for_options(settings.definition.options);
  if (!settings.backends) // a job has no disk
    settings.definition.store = metadata::actor_store::memory;
  if (settings.type.traits().acts_exactly_once && !settings.definition.is_queue())
    settings.definition.guarantee = metadata::actor_guarantee::exactly_once;
  if (settings.repartitions()) {
    settings.definition.inputs.push_back(metadata::repartition_topic(settings.definition.name));
    settings.definition.guarantee = metadata::actor_guarantee::exactly_once; // or a store could count a record twice
  }
  return spawn_state<placed_actor>(system, placed_actor_arguments{std::move(settings), std::move(on_error)});
}

} // namespace troupe::worker
