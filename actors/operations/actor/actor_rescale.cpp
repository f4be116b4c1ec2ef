#include "actors/operations/actor/actor_moves.hpp"

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/admin_client/poll_timer.hpp"
#include "actors/application/actor_wait.hpp"
#include "actors/application/committed_state.hpp"
#include "actors/operations/actor/owned_topics.hpp"
#include "actors/operations/actor_traits.hpp"
#include "actors/worker/any_thread/actor_topics.hpp"
#include "actors/worker/any_thread/output_buffer.hpp"
#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/intake/rescale_cuts.hpp"

namespace troupe::operations {

namespace {

/// Troupe's producers refresh their metadata every second. What they write until then belongs before the cuts.
constexpr std::int64_t metadata_spread_ms = 1'200;

result<void> grow_topic(admin_client& admin, const std::string& name, std::int32_t partitions) {
  auto has_all = [&] {
    return admin.await_topic(name).transform(
        [&](const auto& topic) { return std::ssize(topic.partitions) >= partitions; });
  };
  if (const auto is_done = has_all(); !is_done || *is_done)
    return is_done.transform([](bool) {});
  auto grown = admin.create_partitions({{name, partitions}}).and_then([](const admin_client::outcomes& all) {
    const auto& one = all.at(0); // a repeated request finds them there
    return one.code == wire::error_code::invalid_partitions && one.message.find("already") != std::string::npos
               ? result<void>{}
               : one.to_result();
  });
  if (!grown)
    return fail(grown.error().code, "cannot add partitions to topic '" + name + "': " + grown.error().detail);
  return application_support::await_condition(admin, "topic '" + name + "' has its new partitions", has_all);
}

client::group_offset unread_position() {
  return {offset{0}, no_leader_epoch, to_metadata(worker::input_mark{.unread = true})};
}

/// Whether the type has homes for its keys by itself. Error: a rescale does not apply to it.
result<bool> is_keyed_type(admin_client& admin, const metadata::actor_definition& actor) {
  auto workers = admin_requests::list_workers(admin);
  if (!workers)
    return fail(std::move(workers));
  std::erase_if(*workers, [&](const auto& host) { return std::ranges::count(host.types, actor.type) == 0; });
  if (workers->empty())
    return fail(errc::not_found, "no running node has its type " + actor.type);
  const auto traits = known_traits(actor, *workers).value_or(handler_traits{});
  auto lacks_homes = [&](const auto& host) { return std::ranges::count(host.keyed_types, actor.type) == 0; };
  const auto is_keyed = std::ranges::none_of(*workers, lacks_homes);
  if (!is_keyed && !worker::may_store_by_key(traits))
    return fail(errc::invalid_argument,
                "its type " + actor.type + " has no state by key, and follows new partitions of its inputs by itself");
  if (!is_keyed && !std::ranges::all_of(*workers, lacks_homes))
    return fail(errc::invalid_argument,
                "its type " + actor.type
                    + " is an entity or has key_of() on some nodes only: finish deploying the program first");
  return is_keyed;
}

bool has_forwarded_stage(const client::offset_map& commits) {
  return std::ranges::any_of(commits, [](const auto& one) {
    return worker::parse_input_mark(one.second.metadata).cuts.contains(worker::forwarded_stage);
  });
}

template <class Change>
void change_marks(client::offset_map& commits, const Change& change) {
  for (auto& [input, position] : commits) {
    auto mark = worker::parse_input_mark(position.metadata);
    change(mark);
    position.metadata = to_metadata(mark);
  }
}

template <class Change>
void change_cuts(client::offset_map& commits, const Change& change) {
  change_marks(commits, [&](worker::input_mark& mark) { change(mark.cuts); });
}

/// Calls and timers move with their keys, so any instance may hold the oldest one until it commits.
void share_held_work(client::offset_map& commits) {
  std::optional<worker::wall_instant> oldest;
  change_marks(commits, [&](const auto& mark) { oldest = worker::earlier_of(oldest, mark.time.held_since); });
  change_marks(commits, [&](auto& mark) { mark.time.held_since = oldest; });
}

/// With lanes, a stage that one instance has left is over for all, even if the others were stopped before they saw it.
void drop_passed_stages(client::offset_map& commits, const std::string& repartition, std::int32_t homes) {
  std::map<std::int32_t, std::set<partition_id>> instances; // by stage
  for (const auto& [input, position] : commits)
    for (const auto& [stage, cut] : worker::parse_input_mark(position.metadata).cuts)
      if (input.topic != repartition)
        instances[stage].insert(input.partition);
  change_cuts(commits, [&](auto& cuts) {
    std::erase_if(cuts, [&](const auto& one) { return std::ssize(instances[one.first]) < homes; });
  });
}

/// Part of the backlog already waits at its keys' former homes. In stage `-former_homes`, the rest goes there too, so
/// that one instance merges all records of a key before it sends them to their new home.
void add_merging_stage(client::offset_map& commits, std::int32_t former_homes) {
  change_cuts(commits, [former_homes](auto& cuts) {
    auto cut = cuts[worker::forwarded_stage];
    if (const auto next = cuts.upper_bound(worker::forwarded_stage); next != cuts.end())
      cut = std::max(cut, next->second);
    cuts[-former_homes] = cut;
  });
}

class actor_rescale {
public:
  actor_rescale(admin_client& admin, std::string name, worker::rescale_choices choices,
                admin_client::topic_offsets former_ends)
      : admin_(admin), name_(std::move(name)), choices_(std::move(choices)), former_ends_(std::move(former_ends)) {}

  result<rescale_report> run(bool only_checks) {
    auto checked = check();
    if (checked && choices_.is_in_place)
      checked = grow_in_place(only_checks);
    else if (checked && only_checks)
      checked = plan(false);
    else if (checked)
      checked = await_upstream().and_then([this] {
        return admin_requests::while_stopped(admin_, name_, "rescale",
                                             [this] { return plan(true).and_then([this] { return carry_out(); }); });
      });
    if (checked)
      return report_;
    return fail(checked.error().code,
                "cannot rescale actor '" + name_ + "': " + checked.error().detail
                    + (has_begun_ ? "; nothing is lost, and the actor waits until you run the command again" : ""));
  }

private:
  /// A record that is still on its way would land behind the cuts, and so behind later records of other inputs.
  result<void> await_upstream() {
    constexpr std::int64_t upstream_patience_ms = 600'000;
    return admin_requests::list_actors(admin_).and_then([this](const admin_requests::actors_by_name& actors) {
      auto earlier = application_support::with_upstream(actors, {name_});
      std::erase(earlier, name_);
      return earlier.empty() || !actors.at(name_).wait_for_upstream
                 ? result<void>{}
                 : application_support::await_actors(admin_, earlier, upstream_patience_ms).transform([](const auto&) {
                   });
    });
  }

  result<void> check() {
    auto target = admin_requests::find_recovery_target(admin_, name_);
    if (!target)
      return fail(std::move(target));
    const auto& actor = target->actor;
    if (actor.is_queue() || actor.inputs.empty() || actor.placement == metadata::actor_placement::singleton)
      return fail(errc::invalid_argument, "a queue, a singleton or an actor without inputs has no keys to divide");
    if (target->is_placed && worker::names_repartition_topic(actor))
      return fail(errc::invalid_argument,
                  "it uses topic '" + repartition_ + "', whose name a rescale needs: rename the actor");
    report_.stays_paused = target->is_paused_by_user();
    inputs_ = actor.inputs;
    std::erase(inputs_, repartition_);
    if (auto owned = check_owners(target->is_placed ? actor : metadata::actor_definition{name_}); !owned)
      return owned;
    auto topics = inputs_;
    topics.push_back(metadata::changelog_topic(name_));
    std::map<std::string, std::int32_t> counts;
    for (const auto& name : topics) {
      auto topic = admin_.describe_topic(name);
      const auto lacks_changelog = !topic && topic.error() == errc::not_found && name == topics.back();
      if (lacks_changelog && !target->is_placed)
        return fail(errc::not_found, "there is no such actor, only a consumer group of that name without a changelog");
      if (lacks_changelog && read_traits(admin_, actor).is_stateless)
        return fail(errc::invalid_argument,
                    "it has no state to divide: add partitions to its input with `troupe topic alter`");
      if (!topic)
        return fail(std::move(topic));
      counts[name] = application_support::partitions_of(*topic);
    }
    const auto largest = *std::ranges::max_element(counts, {}, [](const auto& one) { return one.second; });
    if (choices_.instances == 0)
      choices_.instances = largest.second;
    if (choices_.instances < largest.second)
      return fail(errc::invalid_argument, "topic '" + largest.first + "' has " + std::to_string(largest.second)
                                              + " partitions, and a topic cannot have fewer");
    report_.instances_before = counts[topics.back()];
    report_.instances = choices_.instances;
    // An input may have fewer partitions than another, because its records are forwarded.
    if (std::ranges::none_of(inputs_, [&](const auto& input) { return counts[input] == choices_.instances; }))
      growing_ = inputs_;
    if (!target->is_placed)
      return {};
    has_lanes_ = true;
    // A cluster at a lower level may run the actor without lanes, and would misread the stages that are written for
    // them.
    auto is_served = application_support::has_metadata_level(admin_, metadata::metadata_level::lowest_served);
    if (!is_served)
      return fail(std::move(is_served));
    if (!*is_served)
      return fail(errc::unsupported_version,
                  "a rescale needs metadata.version "
                      + std::to_string(static_cast<int>(metadata::metadata_level::lowest_served)) + ": "
                      + std::string{metadata::finalize_upgrade_hint});
    return check_type(actor).and_then([this] { return check_other_readers(); });
  }

  result<void> check_type(const metadata::actor_definition& actor) {
    auto is_keyed = is_keyed_type(admin_, actor);
    if (!is_keyed)
      return fail(std::move(is_keyed));
    if (*is_keyed && choices_.is_in_place)
      return fail(errc::invalid_argument, "the state of an entity or a type with key_of() cannot stay in place");
    choices_.assigns_homes = !*is_keyed && !choices_.is_in_place;
    if (!choices_.assigns_homes)
      return {};
    auto may_assign = application_support::has_metadata_level(admin_, metadata::metadata_level::assigned_homes);
    if (may_assign && !*may_assign)
      return fail(errc::unsupported_version, "moving the state of a type without key_of() needs metadata.version 16: "
                                                 + std::string{metadata::finalize_upgrade_hint});
    return may_assign.transform([](bool) {});
  }

  /// The new instances start without state, and each record is handled where it arrives.
  result<void> grow_in_place(bool only_checks) {
    auto repartition = application_support::topic_if_any(admin_, repartition_);
    if (!repartition)
      return fail(std::move(repartition));
    if (*repartition)
      return fail(errc::invalid_argument, "its keys have homes, since it has topic '" + repartition_
                                              + "', so their state cannot stay in place");
    if (only_checks)
      return {};
    has_begun_ = true;
    auto done = grow_topic(admin_, metadata::changelog_topic(name_), choices_.instances);
    for (const auto& topic : growing_)
      done = done.and_then([&] { return grow_topic(admin_, topic, choices_.instances); });
    return done;
  }

  result<void> check_owners(const metadata::actor_definition& actor) {
    for (const auto role : {metadata::topic_role::changelog, metadata::topic_role::repartition}) {
      auto standing = standing_of(admin_, actor, role);
      if (!standing)
        return fail(std::move(standing));
      if (standing->is == topic_standing::kind::foreign)
        return std::unexpected<error>(foreign_topic_error(*standing, name_, role));
    }
    return {};
  }

  result<void> check_other_readers() {
    for (const auto& input : growing_) {
      auto readers = stateful_readers(admin_, input);
      if (!readers)
        return fail(std::move(readers));
      std::erase(*readers, name_);
      if (!readers->empty())
        return fail(errc::invalid_argument,
                    "actor '" + readers->front() + "' also has state by the partitions of topic '" + input
                        + "'; add them with `troupe apply`, which shows what happens to each actor");
      auto loss = row_loss_by_growth(admin_, input);
      if (!loss)
        return fail(std::move(loss));
      if (*loss)
        return fail(errc::invalid_argument, "with more partitions, " + **loss
                                                + ". To go on, add them with `troupe apply` or `troupe topic alter`");
    }
    return {};
  }

  result<void> plan(bool is_stopped) {
    auto repartition = application_support::topic_if_any(admin_, repartition_);
    if (!repartition)
      return fail(std::move(repartition));
    choices_.former_instances = application_support::partitions_of(*repartition);
    auto state = application_support::read_committed_state(admin_, name_, is_stopped);
    if (state && !state->changelog)
      return fail(errc::not_found, "its changelog was deleted");
    if (auto settled = state ? application_support::check_no_pending_repeats(name_, state->commits) : result<void>{};
        !settled)
      return settled;
    auto planned = state.and_then(
        [this](const application_support::committed_state& found) { return plan_rescale(found.rows, choices_); });
    if (!planned)
      return fail(std::move(planned));
    state_ = std::move(*state);
    state_.rows = {};
    writes_ = std::move(planned->writes);
    report_.moved_entries = planned->moved_rows;
    report_.discarded_entries = planned->discarded_rows;
    return {};
  }

  /// From the first step to the last, the repartition topic has fewer partitions than the changelog, which keeps the
  /// actor from running.
  result<void> carry_out() {
    if (choices_.instances == 1)
      return {};
    has_begun_ = true;
    const auto& changelog = *state_.changelog;
    const auto replicas = static_cast<std::int16_t>(changelog.partitions.at(0).replicas.size());
    auto done = ensure_owned_topic(admin_, name_, metadata::topic_role::repartition,
                                   {repartition_, 1, replicas, worker::repartition_configs()});
    done = done.and_then([&] { return grow_topic(admin_, changelog.name, choices_.instances); });
    for (const auto& topic : growing_)
      done = done.and_then([&] { return admin_.list_offsets(topic, admin_client::latest); })
                 .and_then([&](const auto& ends) {
                   former_ends_[topic] = ends;
                   return grow_topic(admin_, topic, choices_.instances);
                 });
    return done.and_then([this] { return write_moves(); }).and_then([this] {
      return grow_topic(admin_, repartition_, choices_.instances);
    });
  }

  result<void> write_moves() {
    const poll_timer since_growth{&admin_, metadata_spread_ms};
    std::vector<client::new_record> records;
    records.reserve(writes_.size());
    std::ranges::stable_sort(writes_, {}, &worker::changelog_write::instance);
    for (const auto& one : std::exchange(writes_, {}))
      records.push_back(worker::to_record({.key = one.key, .value = one.value, .partition = one.instance}));
    since_growth.pause(metadata_spread_ms);
    auto commits = commits_of_all_inputs();
    if (!commits)
      return fail(std::move(commits));
    if (has_lanes_)
      drop_passed_stages(*commits, repartition_, choices_.former_instances);
    const auto is_still_moving = has_forwarded_stage(*commits);
    if (auto cut = cut_topics(*commits, {repartition_}, worker::forwarded_stage).and_then([&] {
          return cut_topics(*commits, inputs_, choices_.instances);
        });
        !cut)
      return cut;
    if (has_lanes_ && is_still_moving) // the stage names the homes to pass through, even if it has no input
      change_cuts(*commits, [this](auto& cuts) { cuts.try_emplace(choices_.former_instances, 0); });
    else if (has_lanes_ && has_forwarded_stage(*commits))
      add_merging_stage(*commits, choices_.former_instances);
    share_held_work(*commits);
    application_support::atomic_write write{
        application_support::move_transaction(name_),
        {},
        name_,
        [commits = std::move(*commits), changelog = *state_.changelog, ends = state_.ends](const auto& written) {
          return application_support::with_marks(commits, changelog, ends, written);
        }};
    write.expected_offsets = state_.commits;
    write.new_topics.push_back(*state_.changelog);
    write.new_topics.back().partitions.resize(static_cast<std::size_t>(choices_.instances));
    write.records[state_.changelog->name] = std::move(records);
    return application_support::write_atomically(admin_, std::move(write));
  }

  /// A new instance gets a commit too, or it would report state without offsets.
  result<client::offset_map> commits_of_all_inputs() {
    auto commits = state_.commits;
    std::erase_if(commits, [this](const auto& one) {
      return one.first.topic != repartition_ && std::ranges::count(inputs_, one.first.topic) == 0;
    });
    for (const auto& input : inputs_) {
      auto topic = admin_.await_topic(input);
      if (!topic)
        return fail(std::move(topic));
      for (const auto& one : topic->partitions)
        commits.try_emplace({input, one.partition}, unread_position());
    }
    return commits;
  }

  result<void> cut_topics(client::offset_map& commits, const std::vector<std::string>& topics, std::int32_t stage) {
    worker::partition_offsets cuts;
    for (const auto& topic : topics) {
      auto ends = admin_.list_offsets(topic, admin_client::latest);
      auto stable = ends.and_then([&](const auto&) { return admin_.list_offsets(topic, admin_client::latest, true); });
      if (!stable)
        return fail(std::move(stable));
      for (const auto& [partition, end] : *ends) {
        const client::named_partition input{topic, partition};
        auto cut = find_cut(input, end, (*stable)[partition]);
        if (!cut)
          return fail(std::move(cut));
        commits.try_emplace(input, unread_position());
        cuts[input] = *cut;
      }
    }
    worker::add_stage(commits, stage, cuts, choices_.former_instances);
    report_.backlog += worker::backlog_of_stage(commits, stage, cuts);
    return {};
  }

  /// Producers learn of added partitions a little later, so the cut is where the keys show that one has. If the keys
  /// show nothing, it is the end from before the topic grew, or else the current one.
  result<offset> find_cut(const client::named_partition& input, offset end, offset stable_end) {
    const auto& former_ends = former_ends_[input.topic];
    const auto former_count = static_cast<std::int32_t>(
        former_ends.empty()
            ? std::ranges::count(state_.commits, input.topic, [](const auto& one) { return one.first.topic; })
            : std::ssize(former_ends));
    if (input.topic == repartition_ || former_count == 0 || former_count == choices_.instances)
      return end;
    if (input.partition.value() >= former_count)
      return offset{0};
    const auto commit = state_.commits.contains(input) ? state_.commits.at(input) : unread_position();
    auto from =
        std::max(commit.next, former_ends.contains(input.partition) ? former_ends.at(input.partition) : offset{0});
    for (const auto& [stage, cut] : worker::parse_input_mark(commit.metadata).cuts)
      from = std::max(from, offset{cut});
    worker::cut_finder finder{input.partition.value(), former_count, choices_.instances};
    auto add = [&finder](const client::received_record& one) {
      if (one.key)
        finder.add(one.offset, *one.key);
    };
    return application_support::read_committed_records(admin_, input, from, stable_end, add).transform([&] {
      if (former_ends.empty())
        return finder.cut().value_or(end);
      return finder.has_other_partitioner() ? from : finder.cut().value_or(std::max(from, stable_end));
    });
  }

  admin_client& admin_;
  std::string name_;
  worker::rescale_choices choices_;
  admin_client::topic_offsets former_ends_;
  std::string repartition_ = metadata::repartition_topic(name_);
  std::vector<std::string> inputs_;
  std::vector<std::string> growing_;
  application_support::committed_state state_;
  std::vector<worker::changelog_write> writes_;
  rescale_report report_;
  bool has_lanes_ = false; ///< whether its instances merge forwarded records by time
  bool has_begun_ = false;
};

} // namespace

result<rescale_report> rescale_actor(admin_client& admin, const std::string& name, worker::rescale_choices choices,
                                     bool only_checks, admin_client::topic_offsets former_ends) {
  return actor_rescale{admin, name, std::move(choices), std::move(former_ends)}.run(only_checks);
}

} // namespace troupe::operations
