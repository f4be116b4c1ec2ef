// Keeps the target's actors away from a restore, and starts them and the restored ones afterwards.
#include "actors/admin_client/actor_admin.hpp"
#include "actors/admin_client/group_commits.hpp"
#include "actors/admin_client/poll_timer.hpp"
#include "actors/operations/restore/restore_steps.hpp"

namespace troupe::operations {

namespace {

constexpr std::int64_t pause_poll_ms = 100;

/// One of the plan's paused actors that still has a group member or an instance at work; empty if none has.
result<std::string> first_active_actor(admin_client& admin, const restore_plan& plan) {
  auto groups = admin.list_groups();
  auto workers = groups.and_then([&](const auto&) { return admin_requests::list_workers(admin); });
  if (!workers)
    return fail(std::move(workers));
  std::set<std::string> active;
  for (const auto& group : *groups)
    if (group.state != "Empty" && group.state != "Dead")
      active.insert(group.name);
  for (const auto& node : *workers)
    for (const auto& one : node.instances)
      if (one.state <= worker::instance_state::restarting)
        active.insert(one.actor);
  for (const auto& actor : plan.pauses)
    if (active.contains(actor.name) || active.contains(worker::instances_group(actor.name)))
      return actor.name;
  return std::string{};
}

result<void> await_paused_actors(admin_client& admin, const restore_plan& plan, std::int64_t timeout_ms,
                                 progress_sink& shown) {
  for (const poll_timer timer{&admin, timeout_ms};;) {
    auto active = first_active_actor(admin, plan);
    if (active && active->empty())
      return {};
    if (!timer.pause(pause_poll_ms))
      return active ? fail(errc::timed_out, "actor '" + *active + "' has not stopped") : fail(std::move(active));
    shown.show([&] { return "pausing " + counted(plan.pauses.size(), "actor"); });
  }
}

/// This comes before the topics are created, so a repeated restore finds either the reason for it or its result.
result<void> forget_rewound_offsets(admin_client& admin, const restore_plan& plan) {
  for (const auto& name : plan.rewound_actors) {
    const auto& offsets = plan.groups.at(name).offsets;
    auto existing = offsets.empty() ? offsets : fetch_group_commits(admin, name, false);
    if (!existing)
      return fail(std::move(existing));
    admin_client::partitions_by_topic stale;
    for (const auto& [input, position] : *existing)
      if (offsets.contains(input))
        stale[input.topic].push_back(input.partition);
    if (auto deleted = stale.empty() ? result<void>{} : admin.delete_offsets(name, stale); !deleted)
      return deleted;
  }
  return {};
}

result<void> check_actor_may_start(const restore_plan& plan, const std::string& actor,
                                   const std::set<std::string>& needed, const serving_topics& topics,
                                   const std::set<std::string>& failed_groups) {
  for (const auto& topic : plan.topics)
    if (needed.contains(topic.name) && !topics.contains(topic.name))
      return fail(errc::not_found, "it needs topic '" + topic.name + "'");
  if (failed_groups.contains(actor))
    return fail(errc::not_found, "it needs its offsets");
  return {};
}

} // namespace

result<void> pause_target_actors(admin_client& admin, const restore_plan& plan, std::int64_t timeout_ms,
                                 progress_sink& shown) {
  result<void> paused;
  for (const auto& actor : plan.pauses)
    paused = paused.and_then(
        [&] { return admin_requests::control_actor(admin, actor.name, admin_requests::actor_control::pause); });
  if (paused && !plan.pauses.empty())
    paused = await_paused_actors(admin, plan, timeout_ms, shown);
  if (paused) // an actor that has lost some offsets must not be resumed
    return forget_rewound_offsets(admin, plan);
  for (const auto& actor : plan.pauses)
    if (!admin_requests::control_actor(admin, actor.name, admin_requests::actor_control::resume))
      paused.error().detail += "; actor '" + actor.name + "' may still be paused";
  return paused;
}

void start_restored_actors(admin_client& admin, const restore_plan& plan, const serving_topics& topics,
                           const std::set<std::string>& failed_groups, restore_outcome& outcome) {
  for (const auto& actor : plan.actors) {
    auto created = check_actor_may_start(plan, actor.name, actor.topics, topics, failed_groups).and_then([&] {
      return admin_requests::alter_actor(admin, actor.name, {actor.configs.begin(), actor.configs.end()});
    });
    if (created)
      ++outcome.actors;
    else
      outcome.problems.push_back("actor '" + actor.name + "' is not restored: " + sentence_of(created.error()));
  }
  for (const auto& actor : plan.pauses) {
    if (!actor.resumes)
      continue;
    auto resumed = check_actor_may_start(plan, actor.name, actor.topics, topics, failed_groups).and_then([&] {
      return admin_requests::control_actor(admin, actor.name, admin_requests::actor_control::resume);
    });
    if (!resumed)
      outcome.problems.push_back("actor '" + actor.name + "' stays paused: " + sentence_of(resumed.error())
                                 + "; once that is restored, run `troupe actor resume " + actor.name + '`');
  }
}

} // namespace troupe::operations
