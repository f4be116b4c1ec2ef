#include "actors/registry/shard.hpp"

#include "actors/scheduler/posted_job.hpp"
#include "actors/supervision/tree.hpp"
#include "runtime/metadata/configs/schemas_topic.hpp"
#include "runtime/metadata/declarations.hpp"
#include "runtime/metadata/id_gaps.hpp"
#include "runtime/metadata/topic_name.hpp"

#include <spdlog/spdlog.h>

namespace troupe::registry {

/// Changes that are appended together.
struct change_group {
  std::vector<pending_ptr> calls;
  registry_state state;                               ///< the committed one, and then with these changes
  std::vector<decision> decisions;                    ///< of the first calls; the rest must wait for the next write
  std::vector<coordinator::encoded_record> records{}; ///< precede those of the decisions
  std::int32_t skipped_ids = 0;
  bool is_committed = false; ///< it waits for the mark
};

/// INTERNAL: a call has yielded records.
struct change_proposed {
  pending_ptr pending;
};

/// INTERNAL
struct group_decided {
  std::shared_ptr<change_group> group;
};

} // namespace troupe::registry

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::registry::change_proposed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::registry::group_decided)

namespace troupe::registry {

namespace {

/// A larger change is written alone, so that only it fails if the topic's max.message.bytes is too low.
constexpr std::size_t group_max_bytes = 256 * limits::kib;
constexpr std::size_t group_calls_max = 256;
constexpr std::size_t queued_changes_max = 4'096;
constexpr std::int64_t skip_retry_ms = 1'000;
constexpr std::string_view no_lease_reason =
    "The leader of _schemas has lost contact with the controller quorum, so it "
    "serves only lookups of known schemas by id, version number or text";

using registry_shard_actor = shard_actor::extend<caf::reacts_to<call_message>, caf::reacts_to<change_proposed>,
                                                 caf::reacts_to<group_decided>, caf::reacts_to<posted_job>>;

void decide_group(change_group& group, const evaluator& rules, const metadata::metadata_image& image) {
  std::size_t size_bytes = 0;
  for (const auto& pending : group.calls) {
    auto made = rules.decide(group.state, image, *pending->call);
    for (const auto& [key, value] : made.records)
      size_bytes += key.size() + (value ? value->size() : 0);
    if (size_bytes > group_max_bytes && !group.decisions.empty())
      return;
    apply_records(group.state, made.records);
    group.decisions.push_back(std::move(made));
  }
}

class registry_shard_state : public shard_driver {
public:
  static inline const char* name = "registry_shard";

  explicit registry_shard_state(registry_shard_actor::pointer self) : shard_driver(self, name), self_(self) {}
  ~registry_shard_state() override { unpublish(); }

  registry_shard_actor::behavior_type run(shard_context shard, evaluator rules, std::shared_ptr<shard_metrics> metrics,
                                          mark_opener open_mark, controller_actor controller) {
    open_mark_ = std::move(open_mark);
    controller_ = std::move(controller);
    rules_ = std::move(rules);
    metrics_ = std::move(metrics);
    is_mirror_ = is_mirror_in(*shard.image);
    start(std::move(shard));
    return behavior<registry_shard_actor>([this](call_message& m) { serve(m.pending); },
                                          [this](change_proposed& m) { enqueue_change(std::move(m.pending)); },
                                          [this](const group_decided& m) { write(m.group); },
                                          [](const posted_job& m) { m.run(); });
  }

private:
  static bool is_mirror_in(const metadata::metadata_image& image) {
    const auto* topic = image.find_topic(metadata::schemas_topic_name);
    return topic && image.mirror_of(topic->id) != nullptr;
  }

  // --- the log ---

  void reset() override {
    unpublish();
    changes_.clear();
    group_ = nullptr;
    editor_.reset();
    state_ = {};
    editor_.emplace(state_);
    load_started_ms_ = now().ms;
    last_epoch_ = no_leader_epoch;
  }

  void replay_batch(const record::batch_view& batch) override {
    if (!batch.is_control())
      last_epoch_ = batch.partition_leader_epoch();
  }

  result<void> replay(const coordinator::logged_record& record) override {
    if (!editor_)
      editor_.emplace(state_);
    return editor_->replay(record.key, record.value);
  }

  void loaded() override {
    acls_ = context().image;
    metrics_->is_leader.add(1);
    is_published_ = true;
    followed();
    spdlog::info("{}: {} is loaded: {} schema versions in {} ms{}", name, context().topic, state_.version_count(),
                 now().ms - load_started_ms_, is_mirror_ ? "; it is a mirror, so the registry is read-only" : "");
    tick();
  }

  bool follows_log() const override { return is_mirror_; }

  void followed() override {
    editor_.reset();
    metrics_->versions.set(static_cast<std::int64_t>(state_.version_count()));
  }

  void unpublish() {
    if (std::exchange(is_published_, false)) {
      metrics_->is_leader.add(-1);
      metrics_->versions.set(0);
    }
  }

  /// The skip does not wait for a registration, so that mirrors and backups get it too.
  void tick() override {
    if (is_mirror_)
      return;
    if (group_ && group_->is_committed)
      written(0, errc::none);
    else
      decide_next_group();
    if (!group_ && lost_ids() > 0 && read_only_reason().empty())
      decide_group_of({});
  }

  /// Also sets the timer. Returns whether changes may go on.
  bool advance_mark() {
    if (open_mark_ && !advance_mark_)
      advance_mark_ = open_mark_(context(), self_->address(), [this] { wake_at(now().ms); });
    if (advance_mark_)
      mark_ = advance_mark_((group_ && group_->is_committed ? group_->state : state_).highest_id());
    wake_at(std::min(mark_.due_ms, lost_ids() > 0 ? now().ms + skip_retry_ms : INT64_MAX));
    return !mark_.is_awaited;
  }

  void metadata_changed(const metadata_update& update) override {
    if (&update.image->security() != &acls_->security())
      ++acl_changes_;
    acls_ = update.image;
  }

  std::uint64_t generation() const { return (context().seed >> 1) + 1 + state_.removals() + acl_changes_; }

  // --- requests ---

  /// Fails the call unless this shard is certain to have the latest state, or `may_be_old`.
  bool can_serve(pending_call& pending, bool may_be_old = false) const {
    // A topic that becomes a mirror or stops being one gets a new leader epoch, and so a new shard.
    if (status() != errc::none || is_mirror_ != is_mirror_in(*context().image))
      pending.retry(api_code::no_leader, "The schema registry is loading _schemas");
    else if (!may_be_old && !context().holds_lease())
      pending.retry(api_code::no_leader, no_lease_reason);
    else
      return true;
    return false;
  }

  std::string read_only_reason() const {
    if (is_mirror_)
      return "The registry is read-only while _schemas is a mirror; change the source, or promote the topic";
    if (open_mark_ && context().image->store_ownership().status == metadata::store_status::detached)
      return "The registry is read-only while the cluster is detached from its object store; see `troupe tier attach`";
    const auto* topic = context().image->find_topic(metadata::schemas_topic_name);
    if (auto problem = topic ? metadata::schemas_topic_problem(topic->partitions.size(), topic->configs) : "";
        !problem.empty())
      return "The registry is read-only: " + problem;
    return {};
  }

  void serve(const pending_ptr& pending) {
    auto may_be_old = !context().holds_lease() && is_stable_lookup(pending->call->what);
    if (!can_serve(*pending, may_be_old))
      return;
    rules_.run(pending, [pending, rules = rules_, state = state_, image = context().image, reason = read_only_reason(),
                         may_be_old, generation = may_be_old ? 0 : generation(), shard = self_->address()] {
      auto made = rules.decide(state, *image, *pending->call, reason);
      if (may_be_old && (made.answer.status != 200 || !made.records.empty()))
        pending->retry(api_code::no_leader, no_lease_reason);
      else if (made.records.empty())
        pending->reply({call_fate::answered, std::move(made.answer), made.is_cacheable, generation});
      else
        caf::anon_send(caf::actor_cast<caf::actor>(shard), change_proposed{pending});
    });
  }

  void enqueue_change(pending_ptr pending) {
    if (!can_serve(*pending))
      return;
    if (changes_.size() >= queued_changes_max)
      return pending->retry(api_code::timed_out, "The schema registry has too many changes waiting");
    changes_.push_back(std::move(pending));
    decide_next_group();
  }

  void decide_next_group() {
    if (!advance_mark() || group_ || changes_.empty())
      return;
    auto end = changes_.begin() + static_cast<std::ptrdiff_t>(std::min(changes_.size(), group_calls_max));
    decide_group_of({changes_.begin(), end});
    changes_.erase(changes_.begin(), end);
  }

  /// How many ids may have been given out and lost. The mark may lag, so it gets a gap as well.
  std::int32_t lost_ids() const {
    auto marked = std::min(mark_.stored_id - state_.highest_id(), INT32_MAX - metadata::loss_epoch_gap);
    return std::max(metadata::skipped_epochs(last_epoch_, context().epoch),
                    marked > 0 ? marked + metadata::loss_epoch_gap : 0);
  }

  /// A leader that could not compare its log with the object store may have been started from an older copy.
  std::int32_t ids_to_skip() const {
    const auto* topic = context().image->find_topic(metadata::schemas_topic_name);
    const auto history = topic ? topic->partitions.front().tier->history : metadata::tier_history{};
    auto is_doubtful = history.checked_sequence > 0 && history.unchecked_epoch > last_epoch_; // a new topic is not
    auto count = std::max(lost_ids(), is_doubtful ? metadata::loss_epoch_gap : 0);
    return count < metadata::epoch_gap ? count : metadata::with_clock_gap(count, context().clock->wall());
  }

  void decide_group_of(std::vector<pending_ptr> calls) {
    group_ = std::make_shared<change_group>(change_group{std::move(calls), state_, {}});
    if (auto count = ids_to_skip(); count > 0)
      apply_records(group_->state, group_->records = {skip_ids(state_, group_->skipped_ids = count)});
    rules_.jobs->start([group = group_, rules = rules_, image = context().image, shard = self_->address()] {
      decide_group(*group, rules, *image);
      caf::anon_send(caf::actor_cast<caf::actor>(shard), group_decided{group});
    });
  }

  void write(const std::shared_ptr<change_group>& group) {
    if (group != group_) // from before a reload
      return;
    auto& calls = group->calls;
    changes_.insert(changes_.begin(), calls.begin() + std::ssize(group->decisions), calls.end());
    calls.resize(group->decisions.size());
    auto& records = group->records;
    for (std::size_t i = 0; i < calls.size(); ++i) {
      std::ranges::move(group->decisions[i].records, std::back_inserter(records));
      calls[i]->mark_attempted();
    }
    if (records.empty())
      written(0, errc::none);
    else
      append(0, records);
  }

  void written(coordinator::write_id, errc code) override {
    group_->is_committed = code == errc::none;
    if (group_->is_committed && !advance_mark())
      return;
    auto group = std::exchange(group_, nullptr);
    if (code == errc::none) {
      if (group->skipped_ids > 0)
        spdlog::warn("{}: skipped {} schema ids after {}, because the last registrations may have been lost", name,
                     group->skipped_ids, state_.highest_id());
      if (!group->records.empty())
        last_epoch_ = context().epoch;
      if (std::ranges::any_of(group->calls, [](const auto& one) { return one->call->what.method == "DELETE"; }))
        release_deleted_subjects(group->state);
      state_ = group->state;
      followed();
    }
    for (std::size_t i = 0; i < group->calls.size(); ++i) {
      auto& pending = *group->calls[i];
      auto& made = group->decisions[i];
      if (code != errc::none) {
        pending.reply(refused_write(code));
        continue;
      }
      if (!made.records.empty())
        rules_.audit_change(*pending.call);
      pending.reply({call_fate::answered, std::move(made.answer), false, generation()});
    }
    decide_next_group();
  }

  /// A subject that is registered again under the same name belongs to none of the files that declared this one.
  void release_deleted_subjects(const registry_state& next) const {
    const auto prefix = metadata::declared_entry("schema", "");
    metadata::alter_configs releases;
    context().image->declarations().for_each([&](const std::string& entry, const metadata::owner_set& owners) {
      const auto subject = entry.starts_with(prefix) ? std::string_view{entry}.substr(prefix.size()) : "";
      if (subject.empty() || state_.latest(subject) == nullptr || next.latest(subject) != nullptr)
        return;
      auto& release = releases.resources.emplace_back(metadata::resource_kind::declaration, entry);
      for (const auto& owner : owners)
        release.changes.push_back({owner, metadata::config_operation::remove, {}});
    });
    if (!releases.resources.empty())
      caf::anon_send(controller_, controller_request{{}, std::move(releases), {}});
  }

  static call_reply refused_write(errc code) {
    if (code == errc::too_large || code == errc::batch_beyond_segment)
      return call_reply::failure(call_fate::answered, api_code::too_large,
                                 "The change is larger than max.message.bytes or segment.bytes of _schemas");
    auto why = code == errc::coordinator_not_available ? "too few of its replicas are in sync, or a disk is full"
                                                       : sentence(code);
    return call_reply::failure(call_fate::not_attempted, api_code::store_error,
                               "Cannot write to _schemas: " + std::string{why});
  }

  registry_shard_actor::pointer self_;
  controller_actor controller_;
  evaluator rules_;
  std::shared_ptr<shard_metrics> metrics_;
  mark_opener open_mark_;
  mark_advancer advance_mark_;
  mark_status mark_;
  registry_state state_;               ///< committed
  std::optional<state_editor> editor_; ///< only while it replays
  std::deque<pending_ptr> changes_;
  std::shared_ptr<change_group> group_; ///< being decided or written
  metadata::image_ptr acls_;
  std::uint64_t acl_changes_ = 0;
  std::int64_t load_started_ms_ = 0;
  leader_epoch last_epoch_ = no_leader_epoch; ///< of the log's last batch
  bool is_mirror_ = false;
  bool is_published_ = false;
};

registry_shard_actor::behavior_type registry_shard(registry_shard_actor::stateful_pointer<registry_shard_state> self,
                                                   shard_context shard, evaluator rules,
                                                   std::shared_ptr<shard_metrics> metrics, mark_opener open_mark,
                                                   controller_actor controller) {
  return self->state.run(std::move(shard), std::move(rules), std::move(metrics), std::move(open_mark),
                         std::move(controller));
}

} // namespace

caf::actor spawn_registry_host(caf::actor_system& system, shard_host_settings host, evaluator rules,
                               std::shared_ptr<shard_metrics> metrics, mark_opener open_mark) {
  host.topic = metadata::schemas_topic_name;
  host.topic_partitions = 1;
  host.service = "schemas";
  host.topic_configs = {{"unclean.leader.election.enable", "false"}};
  host.shard_spec = &supervision::tree::registry_shard;
  host.spawn_shard = [rules = std::move(rules), metrics = std::move(metrics), open_mark = std::move(open_mark),
                      controller = host.controller](caf::actor_system& in, const shard_context& shard) {
    return started_shard{supervision::untyped(in.spawn(registry_shard, shard, rules, metrics, open_mark, controller))};
  };
  return supervision::untyped(system.spawn(run_shard_host<supervision::tree::registry_host>, std::move(host)));
}

} // namespace troupe::registry
