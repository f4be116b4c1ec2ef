#include "actors/operations/actor/actor_deletion.hpp"

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/actor/actor_replay.hpp"
#include "actors/operations/actor/actor_retirement.hpp"
#include "actors/operations/actor/owned_topics.hpp"
#include "actors/operations/actor_obstacles.hpp"
#include "actors/operations/permission_check.hpp"

namespace troupe::operations {

namespace {

result<void> dismiss_failed_jobs(admin_client& admin, const std::string& group) {
  auto passed = replay_queue_letters(admin, group, {.only_checks = true, .count = 1});
  if (passed && !passed->records.empty())
    passed = replay_queue_letters(admin, group, {.skips = true});
  // A deletion needs neither a dead-letter topic nor a permission on it.
  if (passed || !admin_requests::is_unavailable(passed.error()))
    return {};
  return fail(passed.error().code, "cannot dismiss its dead letters: " + passed.error().detail);
}

result<void> check_no_other_user(admin_client& admin, const actor_deletion& plan) {
  const auto actors = admin_requests::list_actors(admin);
  if (!actors)
    return fail(actors.error().code, actors.error().detail);
  for (const auto& [name, other] : *actors)
    for (const auto& topic : plan.topics)
      if (metadata::names_topic(other, topic))
        return fail(errc::in_use, "actor '" + name + "' uses topic '" + topic
                                      + "': change or delete that actor first, or keep the state");
  return {};
}

result<void> delete_with_state(admin_client& admin, const actor_deletion& plan) {
  const auto& name = plan.actor.name;
  auto delete_topics = [&]() -> result<void> {
    for (const auto& topic : plan.topics)
      if (auto deleted = admin.delete_topic(topic); !deleted && deleted.error() != errc::unknown_topic_or_partition)
        return deleted;
    return {};
  };
  if (auto paused = admin_requests::control_actor(admin, name, admin_requests::actor_control::pause); !paused)
    return paused;
  return admin_requests::await_no_members(admin, name)
      .and_then(delete_topics)
      .and_then([&] { return delete_actor_and_offsets(admin, name); })
      .transform_error([&](const error& why) {
        const auto full_disks = describe_full_disks(admin); // an instance then cannot leave its group
        const auto cause = full_disks.empty() ? why.detail : full_disks + ": " + why.detail;
        return error{why.code, cause + "; the actor stays paused, so run the command again"};
      });
}

} // namespace

result<actor_deletion> plan_actor_deletion(admin_client& admin, const std::string& name, bool deletes_state) {
  auto actor = admin_requests::check_is_not_renamed(admin, name).and_then([&] {
    return admin_requests::find_actor(admin, name);
  });
  if (!actor)
    return fail(std::move(actor));
  actor_deletion plan{std::move(*actor), deletes_state, {name}};
  if (plan.actor.is_queue())
    plan.groups.push_back(worker::instances_group(name));
  for (const auto role : metadata::topic_roles) {
    auto standing = standing_of(admin, plan.actor, role);
    if (!standing && deletes_state)
      return fail(std::move(standing));
    if (!standing || !standing->topic)
      continue;
    if (standing->is_actors())
      plan.topics.push_back(standing->topic->name);
    else if (role != metadata::topic_role::failed) // many dead-letter topics have that name
      plan.unowned_topics.push_back(standing->topic->name);
  }
  return (deletes_state ? check_no_other_user(admin, plan) : result<void>{}).transform([&] { return std::move(plan); });
}

result<void> check_may_delete_actor(admin_client& admin, const actor_deletion& plan) {
  std::vector<needed_permission> needed;
  if (plan.deletes_state) {
    for (const auto& group : plan.groups)
      needed.push_back({acl_operation::remove, acl_resource::group, group});
    for (const auto& topic : plan.topics)
      needed.push_back({acl_operation::remove, acl_resource::topic, topic});
  }
  return check_may_alter_cluster(admin).and_then([&] { return check_permissions(admin, needed); });
}

result<std::string> run_actor_deletion(admin_client& admin, const actor_deletion& plan) {
  if (auto is_free = admin_requests::check_is_not_renamed(admin, plan.actor.name); !is_free)
    return fail(std::move(is_free));
  // A denial halfway would leave offsets without their state.
  if (auto allowed = plan.deletes_state ? check_may_delete_actor(admin, plan) : result<void>{}; !allowed)
    return fail(std::move(allowed));
  const auto retired = retire_actor(admin, plan.actor.name);
  if (!retired && !plan.is_forced)
    return fail(retired.error().code, retired.error().detail + forced_deletion_hint(plan.actor.name));
  const auto deleted = plan.deletes_state ? delete_with_state(admin, plan)
                                          : admin_requests::delete_actor_definition(admin, plan.actor.name);
  return deleted.transform([&] { return retired ? std::string{} : retired.error().detail; });
}

result<void> delete_actor_and_offsets(admin_client& admin, const std::string& name) {
  auto actor = admin_requests::find_actor(admin, name);
  if (!actor)
    return fail(std::move(actor));
  if (!actor->is_queue())
    return admin_requests::delete_actor(admin, name);
  return admin_requests::control_actor(admin, name, admin_requests::actor_control::pause)
      .and_then([&] {
        return admin_requests::while_stopped(admin, name, "deletion", [&] { return dismiss_failed_jobs(admin, name); });
      })
      .and_then([&] { return admin_requests::delete_actor(admin, name); });
}

} // namespace troupe::operations
