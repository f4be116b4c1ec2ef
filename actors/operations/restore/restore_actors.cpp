// Waits for the target's actors that a restore holds, and prepares them and the restored ones to run afterwards.
#include "actors/admin_client/actor_admin.hpp"
#include "actors/admin_client/poll_timer.hpp"
#include "actors/operations/restore/restore_steps.hpp"
#include "runtime/metadata/restore_holds.hpp"

namespace troupe::operations {

namespace {

constexpr std::int64_t stop_poll_ms = 100;

/// One of `held` that still has a group member or an instance at work; empty if none has.
result<std::string> first_active_actor(admin_client& admin, const std::vector<std::string>& held) {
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
  for (const auto& actor : held)
    if (active.contains(actor) || active.contains(worker::instances_group(actor)))
      return actor;
  return std::string{};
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

result<void> await_stopped_actors(admin_client& admin, const restore_plan& plan, std::int64_t timeout_ms,
                                  progress_sink& shown) {
  // A node may have created more of them since the plan was made.
  auto actors = admin_requests::list_actors(admin);
  if (!actors)
    return fail(std::move(actors));
  std::vector<std::string> held;
  for (const auto& [name, actor] : *actors)
    if (uses_arriving_topic(actor, plan))
      held.push_back(name);
  for (const poll_timer timer{&admin, timeout_ms}; !held.empty();) {
    auto active = first_active_actor(admin, held);
    if (active && active->empty())
      break;
    if (!timer.pause(stop_poll_ms))
      return active ? fail(errc::timed_out, "actor '" + *active + "' has not stopped") : fail(std::move(active));
    shown.show([&] { return "stopping " + counted(held.size(), "actor"); });
  }
  return {};
}

result<std::set<std::string>> prepare_actors(admin_client& admin, const restore_plan& plan,
                                             const serving_topics& topics, const std::set<std::string>& failed_groups,
                                             restore_outcome& outcome) {
  auto existing = admin_requests::list_actors(admin);
  if (!existing)
    return fail(std::move(existing));
  for (const auto& actor : plan.actors) {
    if (existing->contains(actor.name)) // a node has created it since the plan was made
      continue;
    auto created = check_actor_may_start(plan, actor.name, actor.topics, topics, failed_groups).and_then([&] {
      return admin_requests::alter_actor(admin, actor.name, {actor.configs.begin(), actor.configs.end()});
    });
    if (created)
      ++outcome.actors;
    else
      outcome.problems.push_back("actor '" + actor.name + "' is not restored: " + sentence_of(created.error()));
  }
  std::set<std::string> waiting;
  for (const auto& [name, actor] : *existing) {
    if (!uses_arriving_topic(actor, plan) && !plan.waiting_actors.contains(name))
      continue;
    auto ready = check_actor_may_start(plan, name, metadata::topics_used_by(actor), topics, failed_groups);
    if (ready && plan.paused_actors.contains(name) && !actor.paused)
      ready = admin_requests::control_actor(admin, name, admin_requests::actor_control::pause);
    if (ready)
      continue;
    waiting.insert(name);
    outcome.problems.push_back("actor '" + name
                               + "' stays stopped until the restore has finished: " + sentence_of(ready.error()));
  }
  return waiting;
}

} // namespace troupe::operations
