#include "actors/admin_client/actor_recovery.hpp"

#include "actors/admin_client/group_commits.hpp"
#include "actors/admin_client/poll_timer.hpp"
#include "actors/admin_client/routing.hpp"
#include "runtime/wire/delete_topics.hpp"
#include "runtime/worker/commit/input_mark.hpp"

#include <troupe/blocking.hpp>

namespace troupe::admin_requests {

std::int64_t wall_ms_of(const admin_client& admin) {
  const auto* clock = admin.access().clock;
  return (clock != nullptr ? clock->wall() : system_clock{}.wall()).value();
}

result<recovery_target> find_recovery_target(admin_client& admin, const std::string& name) {
  auto placed = find_actor(admin, name);
  if (placed || placed.error() != errc::not_found)
    return placed.and_then([&](const metadata::actor_definition& actor) {
      return read_pause(admin, actor).transform([&](const metadata::actor_pause& pause) {
        return recovery_target{.actor = actor, .pause = pause};
      });
    });
  auto committed = admin.committed_offsets(name);
  if (!committed || committed->empty())
    return fail(std::move(placed));
  recovery_target job{{.name = name}, false};
  for (const auto& [topic, offsets] : *committed)
    if (topic != metadata::changelog_topic(name))
      job.actor.inputs.push_back(topic);
  return job;
}

result<std::optional<offset>> end_of_gap(admin_client& admin, const client::named_partition& input, offset next) {
  return admin.list_offsets(input.topic, admin_client::earliest).transform([&](const auto& starts) {
    const auto start = starts.find(input.partition);
    return start != starts.end() && start->second > next ? std::optional{start->second} : std::nullopt;
  });
}

result<void> check_is_not_renamed(admin_client& admin, const std::string& name) {
  const auto actors = list_actors(admin);
  if (!actors)
    return std::unexpected{actors.error()};
  for (const auto& [other, actor] : *actors) {
    const auto pause = read_pause(admin, actor);
    if (!pause)
      return std::unexpected{pause.error()};
    if (!pause->renamed_to.empty() && (other == name || pause->renamed_to == name))
      return std::unexpected{metadata::unfinished_command_error(other, *pause)};
  }
  return {};
}

result<void> await_no_members(admin_client& admin, const std::string& name) {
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

namespace {

/// The first deleted record of each input that has lost unread ones.
void add_gaps(admin_client& admin, const metadata::actor_definition& actor, const client::offset_map& commits,
              std::set<worker::record_id>& found) {
  for (const auto& topic : actor.inputs) {
    const auto starts = admin.list_offsets(topic, admin_client::earliest).value_or(admin_client::partition_offsets{});
    for (const auto& [partition, start] : starts) {
      const auto commit = commits.find({topic, partition});
      if (commit != commits.end() && commit->second.next < start
          && !worker::parse_input_mark(commit->second.metadata).unread)
        found.insert({topic, partition.value(), commit->second.next.value()});
    }
  }
}

void move_past_gap(client::group_offset& position, offset start) {
  auto mark = worker::parse_input_mark(position.metadata);
  mark.unread = false;
  std::erase_if(mark.lanes, [start](const auto& lane) { return lane.second <= start.value(); });
  position = {start, no_leader_epoch, to_metadata(mark)};
}

/// Those that the instances report or, if none does, those that have crashed a process or were deleted unread.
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
  return fetch_group_commits(admin, target.actor.name, false).transform([&](const client::offset_map& commits) {
    for (const auto& [input, position] : commits) {
      auto mark = worker::parse_input_mark(position.metadata);
      if (const auto suspect = std::max(mark.suspect, mark.trying))
        found.insert({input.topic, input.partition.value(), *suspect});
      if (mark.timer != 0)
        found.insert({"", target.actor.placement == metadata::actor_placement::singleton ? 0 : input.partition.value(),
                      mark.timer});
    }
    add_gaps(admin, target.actor, commits, found);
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

void skip_timer(const worker::record_id& timer, client::offset_map& commits, client::offset_map& changed) {
  for (auto& [input, position] : commits)
    if (auto mark = worker::parse_input_mark(position.metadata); input.partition.value() == timer.partition) {
      mark.skip_timer = timer.offset;
      position.metadata = to_metadata(mark);
      changed[input] = position;
    }
}

} // namespace

result<void> while_stopped(admin_client& admin, const std::string& name, const std::string& command,
                           const std::function<result<void>()>& change) {
  auto target = find_recovery_target(admin, name);
  if (!target)
    return fail(std::move(target));
  if (!target->pause.command.empty() && target->pause.command != command)
    return std::unexpected{metadata::unfinished_command_error(name, target->pause)};
  const metadata::actor_pause wanted{.is_by_command = !target->is_paused_by_user(), .command = command};
  // Changing an actor that a user has paused needs no permission to pause it.
  if (auto paused = target->is_placed ? store_pause(admin, target->actor, wanted) : result<void>{};
      !paused && (wanted.is_by_command || paused.error() == errc::invalid_request))
    return fail(paused.error().code,
                "nothing was changed: cannot pause actor '" + name + "': " + paused.error().detail);
  const auto is_recorded =
      target->is_placed && read_pause(admin, {.name = name, .paused = true}).value_or(wanted).command == command;
  constexpr int attempts_max = 3;
  auto changed = await_no_members(admin, name).and_then(change);
  // A node may start the actor for an earlier resume before it learns of the pause. Its group then refuses the change.
  for (int attempt = 1; attempt < attempts_max && !changed && changed.error() == errc::unknown_member; ++attempt)
    changed = await_no_members(admin, name).and_then(change);
  if (!changed && changed.error() == errc::unknown_member)
    changed = fail(errc::group_not_empty, "actor '" + name + "' keeps starting, so run the command again");
  const auto must_resume = target->is_placed && wanted.is_by_command;
  if (auto resumed = is_recorded   ? end_command_pause(admin, name, command).transform([](bool) {})
                     : must_resume ? control_actor(admin, name, actor_control::resume)
                                   : result<void>{};
      !resumed && must_resume)
    return fail(resumed.error().code, (changed ? "" : changed.error().detail + "; ")
                                          + "the actor stays paused until `troupe actor resume " + name
                                          + "`: " + resumed.error().detail);
  return changed;
}

result<bool> end_command_pause(admin_client& admin, const std::string& name, const std::string& command) {
  return read_pause(admin, {.name = name, .paused = true}).and_then([&](const metadata::actor_pause& pause) {
    if (pause.command != command) // somebody has resumed it
      return result<bool>{false};
    return (pause.is_by_command ? control_actor(admin, name, actor_control::resume) : store_pause(admin, {name}, {}))
        .transform([&] { return !pause.is_by_command; });
  });
}

result<void> delete_known_topic(admin_client& admin, const std::string& name, const topic_id& id) {
  if (id.is_zero()) // an old Apache Kafka has no ids
    return admin.delete_topic(name);
  const wire::delete_topics_request request{{{std::nullopt, id}}, {}, admin.options().wire_timeout_ms()};
  auto deleted = admin_routing{admin}
                     .change<wire::delete_topics_response>(
                         request,
                         [&](auto& response, admin_client::outcomes& all) {
                           for (const auto& topic : response.responses)
                             all.push_back(make_outcome(name, topic.error_code, topic.error_message));
                         })
                     .and_then([](const admin_client::outcomes& all) { return all.at(0).to_result(); });
  if (deleted || deleted.error() != errc::unknown_topic_id)
    return deleted;
  // The response to an earlier attempt may have been lost.
  const auto now = admin.describe_topic(name);
  return now && now->id != id ? fail(errc::busy, "another command has replaced it meanwhile") : result<void>{};
}

result<admin_client::new_topic> settings_of_topic(admin_client& admin, const admin_client::topic_info& topic) {
  return admin.describe_configs({.name = topic.name})
      .transform([&](const std::vector<admin_client::config_entry>& configs) {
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
    return fail(errc::invalid_argument, "actor '" + name
                                            + "' is a queue, which retries a record by itself; `troupe actor reset "
                                            + name + " --to` moves its start offsets");
  if (filter.topic && std::ranges::count(target->actor.inputs, *filter.topic) == 0)
    return fail(errc::not_found, "topic '" + *filter.topic + "' is not an input of '" + name + "'");
  if (filter.offset)
    return named_record(admin, target->actor, filter).transform([](const auto& one) { return std::vector{one}; });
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
  return while_stopped(admin, name, "skip", [&]() -> result<void> {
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
      const client::group_offset placeholder{offset{0}, no_leader_epoch,
                                             to_metadata(worker::input_mark{.unread = true})};
      auto& position = commits->try_emplace(input, placeholder).first->second;
      const auto gap_end = end_of_gap(admin, input, offset{record.offset});
      if (!gap_end)
        return std::unexpected<error>(gap_end.error());
      if (*gap_end && **gap_end > position.next) {
        move_past_gap(position, **gap_end);
        changed[input] = position;
        continue;
      }
      auto mark = worker::parse_input_mark(position.metadata);
      mark.skip.insert(record.offset);
      if (mark.skip.size() > worker::skips_max)
        return fail(errc::too_large, "at most " + std::to_string(worker::skips_max) + " records of " + input.to_string()
                                         + " can wait to be skipped");
      position.metadata = to_metadata(mark);
      changed[input] = position;
    }
    return store_group_commits(admin, name, changed);
  });
}

} // namespace troupe::admin_requests
