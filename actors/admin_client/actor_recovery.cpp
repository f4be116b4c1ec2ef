#include "actors/admin_client/actor_recovery.hpp"

#include "actors/admin_client/group_commits.hpp"
#include "actors/admin_client/poll_timer.hpp"
#include "runtime/worker/time/time_mark.hpp"

#include <troupe/blocking.hpp>

namespace troupe::admin_requests {

std::int64_t wall_ms_of(const admin_client& admin) {
  const auto* clock = admin.access().clock;
  return (clock != nullptr ? clock->wall() : system_clock{}.wall()).value();
}

result<recovery_target> find_recovery_target(admin_client& admin, const std::string& name) {
  auto placed = find_actor(admin, name);
  if (placed || placed.error() != errc::not_found)
    return placed.map([](const metadata::actor_definition& actor) { return recovery_target{actor}; });
  auto committed = admin.committed_offsets(name);
  if (!committed || committed->empty())
    return fail(std::move(placed));
  recovery_target job{{.name = name}, false};
  for (const auto& [topic, offsets] : *committed)
    if (topic != metadata::changelog_topic(name))
      job.actor.inputs.push_back(topic);
  return job;
}

namespace {

result<void> await_no_members(admin_client& admin, const recovery_target& target) {
  const auto& name = target.actor.name;
  for (const poll_timer timer{admin};;) {
    auto group = admin.describe_group(name);
    if (!group && group.error() != errc::not_found)
      return fail(std::move(group));
    if (!group || group->members.empty())
      return {};
    if (!timer.pause(admin.options().retry_backoff_ms))
      return fail(errc::group_not_empty,
                  "group '" + name + "' still has members: stop the processes that run it; `troupe group describe "
                      + name + "` lists them");
  }
}

/// Those that the instances report or, if none does, those that have crashed a process.
result<std::set<worker::record_id>> failing_records(admin_client& admin, const recovery_target& target) {
  std::set<worker::record_id> found;
  auto workers = target.is_placed ? list_workers(admin) : std::vector<worker::node_report>{};
  if (!workers)
    return fail(std::move(workers));
  for (const auto& host : *workers)
    for (const auto& status : host.instances)
      if (status.actor == target.actor.name && status.blocked_at)
        found.insert(*status.blocked_at);
  if (!found.empty())
    return found;
  return fetch_group_commits(admin, target.actor.name, false).map([&](const client::offset_map& commits) {
    for (const auto& [input, position] : commits) {
      auto mark = worker::parse_input_mark(position.metadata);
      if (auto suspect = std::max(mark.suspect, mark.trying); suspect != worker::no_record)
        found.insert({input.topic, input.partition.value(), suspect});
      if (mark.timer != 0)
        found.insert({"", target.actor.placement == metadata::actor_placement::singleton ? 0 : input.partition.value(),
                      mark.timer});
    }
    return found;
  });
}

result<worker::record_id> named_record(admin_client& admin, const metadata::actor_definition& actor,
                                       const skip_filter& filter) {
  if (!filter.topic && actor.inputs.size() != 1)
    return fail(errc::invalid_argument, "--offset needs --topic, because the actor does not have exactly one input");
  auto topic = filter.topic.value_or(actor.inputs.empty() ? "" : actor.inputs.front());
  auto ends = admin.list_offsets(topic, admin_client::latest);
  if (!ends)
    return fail(std::move(ends));
  if (!filter.partition && ends->size() != 1)
    return fail(errc::invalid_argument, "--offset needs --partition, because topic '" + topic + "' has several");
  const worker::record_id record{topic, filter.partition.value_or(0), *filter.offset};
  auto end = ends->find(partition_id{record.partition});
  if (end == ends->end() || record.offset < 0 || record.offset >= end->second.value())
    return fail(errc::not_found, "there is no record at " + record.to_string());
  auto committed = admin.committed_offsets(actor.name);
  if (!committed)
    return fail(std::move(committed));
  if ((*committed)[topic][end->first].value() > record.offset)
    return fail(errc::invalid_argument, "the actor is already past " + record.to_string());
  return record;
}

/// A source has its commit on the changelog. Without one, a node that saw the old changelog would report a loss.
result<void> create_changelog_again(admin_client& admin, const actor_reset& plan, bool is_source) {
  auto created = admin.create_topic(*plan.changelog);
  if (!created && created.error() != errc::topic_already_exists)
    return fail(created.error().code, "state and offsets are reset, but topic '" + plan.changelog->name
                                          + "' was not created again with its settings: " + created.error().detail);
  return is_source ? admin.commit_offsets(plan.name, {{plan.changelog->name, {{partition_id{0}, offset{0}}}}})
                   : result<void>{};
}

/// A reset needs no permission for the dead-letter topic, so a failure is ignored.
void pass_dead_letters(admin_client& admin, const actor_reset& plan) {
  if (plan.dead_letter_topic.empty())
    return;
  auto ends =
      admin.list_offsets(plan.dead_letter_topic, admin_client::latest).value_or(admin_client::partition_offsets{});
  if (std::erase_if(ends, [](const auto& one) { return one.second == offset{0}; }); !ends.empty())
    (void)admin.commit_offsets(plan.name, {{plan.dead_letter_topic, ends}});
}

/// Inputs that are read again are repartitioned again. An entity forwards records only if it finds the topic.
result<void> drop_repartitioned(admin_client& admin, const actor_reset& plan, client::offset_map& commits) {
  const auto topic = metadata::repartition_topic(plan.name);
  if (!plan.offsets || plan.offsets->contains(topic) || plan.has_users_repartition)
    return {};
  const auto had_commits = std::erase_if(commits, [&](const auto& one) { return one.first.topic == topic; }) > 0;
  if (!had_commits && !plan.has_orphaned_forwards)
    return {};
  auto settings =
      admin.describe_topic(topic).and_then([&](const auto& found) { return settings_of_topic(admin, found); });
  if (auto deleted = admin.delete_topic(topic); !deleted)
    return fail(deleted.error().code, "cannot delete topic '" + topic + "': " + deleted.error().detail);
  if (settings && plan.changelog)
    settings->partitions = plan.changelog->partitions;
  (void)settings.and_then(
      [&](const auto& same) { return admin.create_topic(same); }); // else the actor says what it lacks
  return {};
}

void skip_timer(const worker::record_id& timer, client::offset_map& commits, client::offset_map& changed) {
  for (auto& [input, position] : commits)
    if (auto mark = worker::parse_input_mark(position.metadata); input.partition.value() == timer.partition) {
      mark.skip_timer = timer.offset;
      position.metadata = position.metadata.substr(0, position.metadata.find(' ')) + to_words(mark);
      changed[input] = position;
    }
}

/// A reset keeps what callers were told, so that an ask that has failed has no effect when it is read again.
std::string words_after_reset(const client::group_offset& before, std::int64_t reset_ms) {
  const auto mark = worker::parse_input_mark(before.metadata);
  return to_words(worker::input_mark{
      .reset = reset_ms, .failed_asks = mark.failed_asks, .answered = std::max(mark.answered, before.next.value())});
}

/// The watermark starts again with the state.
std::string words_without_time(const client::group_offset& before) {
  auto mark = worker::parse_input_mark(before.metadata);
  worker::forget_event_times(mark);
  return to_words(mark);
}

std::vector<std::string> reset_warnings(admin_client& admin, const metadata::actor_definition& actor) {
  std::vector<std::string> warnings;
  for (const auto& input : actor.inputs)
    if (auto starts = admin.list_offsets(input, admin_client::earliest); !starts)
      warnings.push_back("it is unknown whether topic '" + input
                         + "' still has the records to rebuild the state: " + starts.error().detail);
    else if (std::ranges::any_of(*starts, [](const auto& first) { return first.second > offset{0}; }))
      warnings.push_back("the oldest records of topic '" + input
                         + "' are deleted, so the state cannot be rebuilt from it");
  if (std::ranges::any_of(list_workers(admin).value_or(std::vector<worker::node_report>{}), [&](const auto& host) {
        return (host.has_tasks || actor.type == "http") && std::ranges::count(host.types, actor.type) > 0;
      }))
    warnings.emplace_back(
        "open calls are dropped, and records that are read again call their tasks again, with new ids");
  for (const auto& [input, position] : fetch_group_commits(admin, actor.name, false).value_or(client::offset_map{}))
    if (const auto runs = worker::parse_input_mark(position.metadata).failed_asks;
        runs.size() >= worker::failed_ask_runs_max)
      warnings.push_back("asks that failed before " + input.to_string() + " offset "
                         + std::to_string(runs.begin()->first)
                         + " are no longer known, and may take effect when they are read again");
  return warnings;
}

} // namespace

result<void> while_stopped(admin_client& admin, const std::string& name, const std::function<result<void>()>& change) {
  auto target = find_recovery_target(admin, name);
  if (!target)
    return fail(std::move(target));
  auto must_pause = target->is_placed && !target->actor.paused;
  if (auto paused = must_pause ? control_actor(admin, name, actor_control::pause) : result<void>{}; !paused)
    return fail(paused.error().code,
                "nothing was changed: cannot pause actor '" + name + "': " + paused.error().detail);
  auto changed = await_no_members(admin, *target).and_then(change);
  if (auto resumed = must_pause ? control_actor(admin, name, actor_control::resume) : result<void>{}; !resumed)
    return fail(resumed.error().code, (changed ? "" : changed.error().detail + "; ")
                                          + "the actor stays paused until `troupe actor resume " + name
                                          + "`: " + resumed.error().detail);
  return changed;
}

result<admin_client::new_topic> settings_of_topic(admin_client& admin, const admin_client::topic_info& topic) {
  return admin.describe_configs({.name = topic.name}).map([&](const std::vector<admin_client::config_entry>& configs) {
    admin_client::new_topic copy{topic.name, static_cast<std::int32_t>(topic.partitions.size()),
                                 static_cast<std::int16_t>(topic.partitions.at(0).replicas.size())};
    for (const auto& one : configs)
      if (one.source == admin_client::config_source::topic && one.value)
        copy.configs[one.name] = *one.value;
    return copy;
  });
}

result<std::vector<worker::record_id>> records_to_skip(admin_client& admin, const std::string& name,
                                                       const skip_filter& filter) {
  auto target = find_recovery_target(admin, name);
  if (!target)
    return fail(std::move(target));
  if (target->actor.is_queue())
    return fail(errc::invalid_argument,
                "actor '" + name + "' is a queue, which gives up a record after max_attempts; `troupe actor reset "
                    + name + " --to` moves its start offsets");
  if (filter.topic && std::ranges::count(target->actor.inputs, *filter.topic) == 0)
    return fail(errc::not_found, "topic '" + *filter.topic + "' is not an input of '" + name + "'");
  if (filter.offset)
    return named_record(admin, target->actor, filter).map([](const auto& one) { return std::vector{one}; });
  auto failing = failing_records(admin, *target);
  if (!failing)
    return fail(std::move(failing));
  std::erase_if(*failing, [&](const worker::record_id& one) {
    return filter.topic.value_or(one.topic) != one.topic || filter.partition.value_or(one.partition) != one.partition;
  });
  if (failing->empty())
    return fail(errc::not_found, "no instance of '" + name + "' is failing on "
                                     + (filter.topic || filter.partition ? "such " : "")
                                     + "a record; to skip one anyway, name it with --topic, --partition and --offset");
  return std::vector(failing->begin(), failing->end());
}

result<void> skip_records(admin_client& admin, const std::string& name, const std::vector<worker::record_id>& records) {
  return while_stopped(admin, name, [&]() -> result<void> {
    auto commits = fetch_group_commits(admin, name, true);
    if (!commits)
      return fail(std::move(commits));
    client::offset_map changed;
    for (const auto& record : records) {
      if (record.topic.empty()) {
        skip_timer(record, *commits, changed);
        continue;
      }
      const client::named_partition input{record.topic, partition_id{record.partition}};
      const client::group_offset placeholder{offset{0}, no_leader_epoch, to_words(worker::input_mark{.unread = 1})};
      auto& position = commits->try_emplace(input, placeholder).first->second;
      auto mark = worker::parse_input_mark(position.metadata);
      mark.skip.insert(record.offset);
      if (mark.skip.size() > worker::skips_max)
        return fail(errc::too_large, "at most " + std::to_string(worker::skips_max) + " records of " + input.to_string()
                                         + " can wait to be skipped");
      position.metadata = position.metadata.substr(0, position.metadata.find(' ')) + to_words(mark);
      changed[input] = position;
    }
    return store_group_commits(admin, name, changed);
  });
}

result<actor_reset> plan_actor_reset(admin_client& admin, const std::string& name,
                                     const std::optional<start_point>& where) {
  auto target = find_recovery_target(admin, name);
  if (!target)
    return fail(std::move(target));
  const auto& actor = target->actor;
  if (actor.is_queue() && !where)
    return fail(errc::invalid_argument, "actor '" + name + "' is a queue and has no state: leave out --keep-offsets");
  actor_reset plan{name, actor.is_queue()};
  if (where && where->where != start_point::kind::end)
    plan.dead_letter_topic = actor.dead_letter_topic;
  if (const auto hidden = admin.describe_topic(metadata::repartition_topic(name)); where && hidden)
    plan.may_reorder = hidden->partitions.size() > 1 && where->where != start_point::kind::end;
  if (where)
    plan.offsets.emplace();
  std::int32_t instances = 1;
  for (const auto& input : actor.inputs) {
    auto topic = admin.await_topic(input);
    if (!topic)
      return fail(std::move(topic));
    auto offsets = where ? new_offsets(admin, *topic, *where) : offsets_by_partition{};
    if (!offsets)
      return fail(std::move(offsets));
    if (where)
      (*plan.offsets)[input] = std::move(*offsets);
    if (actor.placement != metadata::actor_placement::singleton)
      instances = std::max(instances, static_cast<std::int32_t>(topic->partitions.size()));
  }
  auto changelog = admin.describe_topic(metadata::changelog_topic(name));
  if (!changelog && changelog.error() != errc::not_found)
    return fail(std::move(changelog));
  if (!changelog || actor.is_queue())
    return plan;
  return settings_of_topic(admin, *changelog).map([&](admin_client::new_topic copy) {
    if (target->is_placed)
      copy.partitions = instances;
    plan.changelog = std::move(copy);
    plan.warnings = reset_warnings(admin, actor);
    return plan;
  });
}

result<void> reset_actor(admin_client& admin, const actor_reset& plan) {
  return while_stopped(admin, plan.name, [&]() -> result<void> {
    if (plan.is_queue)
      return admin.alter_share_offsets(plan.name, *plan.offsets);
    auto commits = fetch_group_commits(admin, plan.name, true);
    // Storing them unchanged shows that the user may commit, before the state is gone.
    if (auto allowed = commits.and_then([&](const auto& all) { return store_group_commits(admin, plan.name, all); });
        !allowed)
      return allowed;
    if (auto deleted = plan.changelog ? admin.delete_topic(plan.changelog->name) : result<void>{}; !deleted)
      return fail(deleted.error().code,
                  "cannot delete topic '" + plan.changelog->name + "': " + deleted.error().detail);
    auto is_source = commits->erase({metadata::changelog_topic(plan.name), partition_id{0}}) > 0;
    if (auto dropped = drop_repartitioned(admin, plan, *commits); !dropped)
      return dropped;
    // An offset outside the inputs is a position in the dead-letter topic, so there are replayed letters.
    const auto has_replays = plan.offsets && std::ranges::any_of(*commits, [&](const auto& one) {
                               return !plan.offsets->contains(one.first.topic);
                             });
    const auto reset_ms = has_replays ? wall_ms_of(admin) : 0;
    auto before = *commits;
    for (auto& [input, position] : *commits)
      position.metadata = plan.offsets ? "" : words_without_time(position);
    for (const auto& [topic, offsets] : plan.offsets.value_or(admin_client::topic_offsets{}))
      for (auto [partition, next] : offsets)
        (*commits)[{topic, partition}] = {next, no_leader_epoch,
                                          words_after_reset(before[{topic, partition}], reset_ms)};
    if (auto stored = store_group_commits(admin, plan.name, *commits); !stored)
      return stored;
    pass_dead_letters(admin, plan);
    return plan.changelog ? create_changelog_again(admin, plan, is_source) : result<void>{};
  });
}

} // namespace troupe::admin_requests
