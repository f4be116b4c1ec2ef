#include "tests/simulation/restores/live_restore.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "actors/operations/restore/restore_inputs.hpp"
#include "runtime/metadata/restore_holds.hpp"
#include "tests/simulation/applications/applications.hpp"
#include "tests/simulation/disasters/bucket_view.hpp"
#include "tests/simulation/disasters/recovery.hpp"
#include "tests/simulation/disasters/store_commands.hpp"
#include "tests/simulation/restores/restore_checker.hpp"
#include "tests/simulation/restores/restore_writer.hpp"

namespace troupe::simulation::cluster {

namespace {

constexpr auto counted_topic = "inputs";
constexpr auto counts_topic = "outputs";
/// No actor reads it, and its producer may come before the restore.
constexpr auto raced_topic = "events";
constexpr auto reading_group = "readers";
const std::map<std::string, std::int32_t> declared_partitions{{counted_topic, 2}, {counts_topic, 1}, {raced_topic, 2}};

constexpr std::int64_t metadata_lag_max_ms = 2'500;
/// A restore changes the metadata about this often before it releases its topics.
constexpr std::int64_t restore_changes = 12;

/// Keeps the nodes and the passing faults of a plan, except those that may rightly lose a record or expire one.
void spare_all_records(plan& drawn) {
  drawn.features.set(feature::actor);
  drawn.wipes = drawn.rot = drawn.full_disks = drawn.failing_disks = drawn.clock_jumps = false;
  drawn.wrong_clock.reset();
  drawn.tiering->runs_short = false;
  if (drawn.caching)
    drawn.power_cuts = drawn.blackouts = drawn.torn_writes = false;
  for (auto& node : drawn.nodes) {
    node.log_retention_ms = -1;
    node.remote_deletion_delay_ms = 600'000;
  }
}

class live_restore {
public:
  explicit live_restore(driver& runs) : driver_(runs), usual_on_time_(runs.world.on_time) {
    for (const auto& [name, partitions] : declared_partitions)
      if (driver_.draw(3) == 0)
        tiered_.insert(name);
  }
  live_restore(const live_restore&) = delete;
  live_restore& operator=(const live_restore&) = delete;
  ~live_restore() {
    driver_.world.on_time = usual_on_time_;
    driver_.is_command_killed = nullptr;
    cluster().dismiss_clients();
  }

  void run() {
    spare_all_records(cluster().drawn);
    start_cluster();
    fill_source();
    if (driver_.failed())
      return;
    const auto source_id = cluster_id_of(cluster());
    start_cluster();
    restore_whole_cluster(source_id);
    if (!driver_.failed() && driver_.draw(2) == 0)
      restore_deleted_input();
  }

private:
  site& cluster() { return driver_.first(); }
  std::int64_t now_ms() const { return driver_.world.clock.ms(); }
  void fail_if(const std::string& problem) {
    if (!problem.empty())
      driver_.world.report.fail(outcome::correctness, "live restore: " + problem);
  }

  void start_cluster() {
    driver_.replace(cluster());
    driver_.heal();
    await_service(driver_, cluster());
  }

  // --- what a topology file declares ---

  void declare_topic(const std::string& name) {
    admin_client::new_topic topic{.name = name, .partitions = declared_partitions.at(name)};
    if (tiered_.contains(name))
      topic.configs = {{"remote.storage.enable", "true"}, {"local.retention.ms", "1000"}};
    driver_.await_admin(cluster(), "the creation of " + name, [&](admin_client& admin) {
      auto created = admin.create_topic(topic);
      return !created && created.error() == errc::topic_already_exists ? result<void>{} : created;
    });
  }

  void declare_actor() {
    admin_client::config_changes changes;
    for (const auto& [key, value] : to_configs(counting_actor(counted_topic, counts_topic)))
      changes.emplace_back(key, value);
    driver_.await_admin(cluster(), "the definition of the actor",
                        [&](admin_client& admin) { return admin_requests::alter_actor(admin, actor_name, changes); });
  }

  /// In the order of `troupe apply`. With fewer than all `steps`, a restore has overtaken it.
  void declare(std::int64_t steps = INT64_MAX) {
    for (const auto& [name, partitions] : declared_partitions)
      if (steps-- > 0)
        declare_topic(name);
    if (steps > 0)
      declare_actor();
  }

  // --- records ---

  void start_writer(const std::string& topic, bool is_after_hold = false) {
    auto note = [this, is_after_hold](const place& where, std::int64_t at, const std::string& value) {
      acknowledged_[where][at] = value;
      if (is_after_hold)
        held_input_.note_acknowledgement(now_ms());
    };
    cluster().add_client<restore_writer>(topic, declared_partitions.at(topic), restore_writer::listener{note});
  }

  void stop_writers() {
    for (auto& one : cluster().clients)
      one->finish();
    driver_.await("the last writes", [this] { return cluster().unfinished(); });
    cluster().dismiss_clients();
  }

  log_copy::entries read(const place& where) {
    std::optional<log_copy> log;
    driver_.await("a read of " + where.to_string(), [&] {
      log = driver_.read_log(cluster(), where);
      const auto& acknowledged = acknowledged_[where];
      const auto has_all = log && (acknowledged.empty() || log->end > acknowledged.rbegin()->first);
      return has_all && log->stable == log->end ? "" : "it does not reach the last acknowledged record";
    });
    return driver_.failed() ? log_copy::entries{} : log->committed;
  }

  void check_records(const std::string& topic) {
    for (place where{topic, 0}; where.partition < declared_partitions.at(topic); ++where.partition) {
      const auto found = read(where);
      for (const auto* expected : {&backed_up_[where], &acknowledged_[where]})
        if (const auto problem = find_displaced_record(*expected, found); !problem.empty())
          fail_if(where.to_string() + ": " + problem);
    }
  }

  void check_actor(bool may_be_stopped) {
    auto is_stopped = false;
    driver_.await_admin(cluster(), "the actor", [&](admin_client& admin) {
      return admin_requests::find_actor(admin, actor_name).transform([&](const auto& actor) {
        is_stopped = actor.paused;
      });
    });
    fail_if(is_stopped && !may_be_stopped ? "the actor is paused" : "");
    std::vector<std::int64_t> ends;
    for (place where{counted_topic, 0}; where.partition < declared_partitions.at(counted_topic); ++where.partition)
      ends.push_back(std::ssize(read(where)));
    driver_.await(
        "the outputs of the actor",
        [&] {
          return find_miscounted_input(ends, read({counts_topic, 0}), is_stopped);
        },
        outcome::correctness);
  }

  // --- the backup ---

  void fill_source() {
    declare();
    start_writer(counted_topic);
    start_writer(raced_topic);
    driver_.run_for(1'000 + driver_.draw(3'000));
    stop_writers();
    check_actor(false);
    for (const auto& [where, values] : acknowledged_)
      if (!values.empty())
        group_offsets_[where.topic][partition_id{where.partition}] = offset{values.rbegin()->first + 1};
    driver_.await_admin(cluster(), "a commit",
                        [this](admin_client& admin) { return admin.commit_offsets(reading_group, group_offsets_); });
    await_backup();
  }

  void await_backup() {
    for (const auto& [name, partitions] : declared_partitions)
      for (place where{name, 0}; where.partition < partitions; ++where.partition)
        for (const auto& [at, record] : read(where))
          backed_up_[where][at] = record.value.value();
    acknowledged_.clear();
    driver_.await("a complete backup", [this] {
      bucket_view store{driver_.world.store.bucket()};
      const auto source = operations::read_restore_source(store, cluster_id_of(cluster()), {});
      return source ? missing_in(operations::plan_restore(*source, std::nullopt, {})) : source.error().message();
    });
  }

  std::string missing_in(operations::restore_plan planned) {
    for (const auto& [where, values] : backed_up_) {
      const auto topic = std::ranges::find(planned.topics, where.topic, &operations::topic_plan::name);
      if (topic == planned.topics.end())
        return "no snapshot has " + where.topic;
      const offset end{values.empty() ? 0 : values.rbegin()->first + 1};
      if (topic->partitions.at(static_cast<std::size_t>(where.partition)).state.end < end)
        return "the records of " + where.to_string();
      const troupe::client::named_partition input{where.topic, partition_id{where.partition}};
      if (where.topic == counted_topic && !values.empty() && planned.groups[actor_name].offsets[input].next != end)
        return "the actor's offset in " + where.to_string();
    }
    if (planned.groups[reading_group].offsets.empty())
      return "the offsets of the group";
    return planned.actors.empty() || planned.actors.front().is_paused_by_restore ? "the actor's state" : "";
  }

  // --- the races ---

  bool is_held(const std::string& topic) { return metadata::find_topic_hold(cluster().image(), topic) != nullptr; }

  /// What the controller sends to one broker arrives in bursts.
  void lag_metadata() {
    if (now_ms() < lag_again_ms_ || now_ms() >= lag_until_ms_)
      return;
    const auto lag_ms = driver_.draw(metadata_lag_max_ms);
    lag_again_ms_ = now_ms() + lag_ms + driver_.draw(100);
    const node_id controller{cluster().controller.leader.value()};
    if (controller != lagging_)
      cluster().network.hold_up(controller, lagging_, std::chrono::milliseconds{lag_ms});
  }

  /// An earlier write to the actor's input would rightly keep the restore from replacing it.
  void write_once_held() {
    held_input_.note_hold(is_held(counted_topic));
    fail_if(held_input_.find_violation(now_ms()));
    if (!held_at_ && is_held(counted_topic))
      held_at_ = cluster().image().version();
    auto knows_hold = [this](const member* node) { return node->known_version >= *held_at_; };
    if (held_at_ && !has_writer_ && std::ranges::all_of(cluster().present_nodes(), knows_hold)) {
      has_writer_ = true;
      start_writer(counted_topic, true);
    }
  }

  /// Kills the next command a moment after it has changed the metadata a few times.
  void plan_kill() {
    const auto delay_ms = driver_.draw(driver_.draw(2) == 0 ? 20 : 1'000);
    driver_.is_command_killed = [this, delay_ms, changes = 1 + driver_.draw(restore_changes),
                                 seen = cluster().image().version(), at_ms = std::optional<std::int64_t>{}]() mutable {
      if (std::exchange(seen, cluster().image().version()) != cluster().image().version() && --changes == 0)
        at_ms = now_ms() + delay_ms;
      return at_ms && now_ms() >= *at_ms;
    };
  }

  /// Repeats the command until it succeeds. `on_failure` may follow its advice.
  void restore_in_races(const std::function<restore_result()>& command, const std::function<void()>& on_failure) {
    const auto nodes = cluster().present_nodes();
    lagging_ = nodes[driver_.world.random.below(nodes.size())]->id();
    lag_until_ms_ = driver_.draw(4) == 0 ? 0 : now_ms() + 20'000;
    held_input_ = {};
    held_at_.reset();
    has_writer_ = false;
    driver_.world.on_time = [this] {
      usual_on_time_();
      lag_metadata();
      write_once_held();
      if (race_at_ms_ && now_ms() >= *race_at_ms_) {
        race_at_ms_.reset();
        start_writer(raced_topic);
      }
    };
    if (driver_.draw(2) == 0)
      driver_.resume_faults();
    auto kills = driver_.draw(3);
    auto attempt = [&] {
      if (kills-- > 0)
        plan_kill();
      const auto problem = command().problem;
      driver_.is_command_killed = nullptr;
      if (!problem.empty())
        on_failure();
      return problem;
    };
    driver_.await("the restore into a live cluster", attempt, outcome::correctness);
    driver_.heal();
    driver_.run_for(driver_.draw(3'000));
    driver_.world.on_time = usual_on_time_;
    driver_.await(
        "the end of the restore",
        [this] { return cluster().image().restore_holds().empty() ? "" : "something is still held"; },
        outcome::correctness);
    stop_writers();
  }

  /// The producer has won, so its records must still be there. The operator then gives them up.
  void give_up_raced_topic() {
    for (auto& one : cluster().clients)
      if (one->name().ends_with(raced_topic))
        one->finish();
    driver_.await("the last write to the raced topic", [this] {
      auto is_writing = [](const auto& one) { return one->name().ends_with(raced_topic) && !one->is_done(); };
      return std::ranges::any_of(cluster().clients, is_writing) ? "it is refused" : "";
    });
    for (place where{raced_topic, 0}; where.partition < declared_partitions.at(raced_topic); ++where.partition) {
      fail_if(find_displaced_record(acknowledged_[where], read(where)));
      acknowledged_.erase(where);
    }
    driver_.await_admin(cluster(), "the deletion of the raced topic", [this](admin_client& admin) {
      auto deleted = admin.delete_topic(raced_topic);
      return deleted || cluster().image().find_topic(raced_topic) != nullptr ? deleted : result<void>{};
    });
  }

  /// Whether the target's own topic has a record, and no restore holds it.
  bool has_producer_won() {
    const auto* topic = cluster().image().find_topic(raced_topic);
    auto has_record = [](const auto& one) { return one.first.topic == raced_topic && !one.second.empty(); };
    const auto is_own = topic != nullptr && !topic->configs.contains(std::string{metadata::restored_from_key});
    return is_own && !is_held(raced_topic) && std::ranges::any_of(acknowledged_, has_record);
  }

  void restore_whole_cluster(const std::string& source_id) {
    declare(driver_.draw(2) == 0 ? driver_.draw(4) : INT64_MAX);
    if (driver_.draw(2) == 0) // otherwise the actor is still creating its own topics
      driver_.run_for(driver_.draw(2'000));
    race_at_ms_ = now_ms() + driver_.draw(driver_.draw(2) == 0 ? 100 : 3'000);
    restore_in_races([&] { return restore_cluster(driver_, cluster(), source_id); },
                     [this] {
                       driver_.run_for(driver_.draw(8'000));
                       if (has_producer_won())
                         give_up_raced_topic();
                       else if (is_held(counted_topic) && driver_.draw(2) == 0)
                         declare();
                     });
    race_at_ms_.reset();
    for (const auto& [name, partitions] : declared_partitions)
      check_records(name);
    check_actor(false);
    driver_.await_admin(cluster(), "the offsets of the group", [this](admin_client& admin) {
      return admin.committed_offsets(reading_group).transform([this](const auto& found) {
        fail_if(found == group_offsets_ ? "" : "the group has other offsets than in the backup");
      });
    });
  }

  void restore_deleted_input() {
    await_backup();
    driver_.await_admin(cluster(), "the deletion of the actor's input", [this](admin_client& admin) {
      auto deleted = admin.delete_topic(counted_topic);
      return deleted || cluster().image().find_topic(counted_topic) != nullptr ? deleted : result<void>{};
    });
    driver_.run_for(driver_.draw(5'000));
    restore_in_races([this] { return restore_topic(driver_, cluster(), counted_topic, "", true); },
                     [this] { driver_.run_for(driver_.draw(8'000)); });
    check_records(counted_topic);
    driver_.run_for(5'000); // for outputs that must not appear
    check_actor(true);
  }

  driver& driver_;
  const std::function<void()> usual_on_time_;
  std::set<std::string> tiered_;
  std::map<place, partition_values> backed_up_;
  std::map<place, partition_values> acknowledged_; ///< since the last complete backup
  admin_client::topic_offsets group_offsets_;

  // Of the present restore.
  node_id lagging_;
  std::int64_t lag_again_ms_ = 0;
  std::int64_t lag_until_ms_ = 0;
  std::optional<std::int64_t> race_at_ms_; ///< when the producer of the raced topic starts
  held_topic_checker held_input_;
  std::optional<metadata::metadata_version> held_at_; ///< the first metadata in which the actor's input is held
  bool has_writer_ = false;                           ///< of that input
};

} // namespace

void live_through_restore(driver& runs) { live_restore{runs}.run(); }

} // namespace troupe::simulation::cluster
