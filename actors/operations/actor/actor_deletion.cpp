#include "actors/operations/actor/actor_deletion.hpp"

#include "actors/admin_client/group_commits.hpp"
#include "actors/application/committed_state.hpp"
#include "actors/application/topic_content.hpp"
#include "actors/operations/actor_obstacles.hpp"
#include "actors/operations/permission_check.hpp"
#include "runtime/topology/plan.hpp"
#include "runtime/worker/commit/changelog_mark.hpp"

namespace troupe::operations {

namespace {

bool names_topic(const metadata::actor_definition& actor, const std::string& topic) {
  return std::ranges::any_of(topology::topics_of(actor), [&](const auto& use) { return use.second == topic; });
}

result<void> check_no_other_user(admin_client& admin, const actor_deletion& plan) {
  const auto actors = admin_requests::list_actors(admin);
  if (!actors)
    return fail(actors.error().code, actors.error().detail);
  for (const auto& [name, other] : *actors)
    for (const auto& topic : plan.topics)
      if (names_topic(other, topic))
        return fail(errc::in_use, "actor '" + name + "' uses topic '" + topic
                                      + "': change or delete that actor first, or keep the state");
  return {};
}

/// Each commit of an actor has an offset in its repartition topic, and the id of its changelog.
result<bool> commits_refer_to(admin_client& admin, const std::string& actor, const std::string& topic) {
  auto found = admin.describe_topic(topic);
  if (!found)
    return fail(std::move(found));
  return fetch_group_commits(admin, actor, false).map([&](const client::offset_map& commits) {
    return std::ranges::any_of(commits, [&](const auto& commit) {
      const auto mark = worker::parse_changelog_mark(commit.second.metadata);
      return commit.first.topic == topic || (mark && mark->changelog == found->id);
    });
  });
}

/// A user's topic may have the name of an actor's own. That is ruled out if the actor's commits refer to the topic, and
/// does not matter if it has never had a record.
result<bool> may_have_users_records(admin_client& admin, const std::string& actor, const std::string& topic) {
  auto is_referred_to = commits_refer_to(admin, actor, topic);
  if (!is_referred_to)
    return fail(std::move(is_referred_to));
  if (*is_referred_to)
    return false;
  return admin.list_offsets(topic, admin_client::latest).map([](const admin_client::partition_offsets& ends) {
    return std::ranges::any_of(ends, [](const auto& end) { return end.second > offset{0}; });
  });
}

result<void> check_is_state(admin_client& admin, const std::string& actor, const std::string& topic) {
  auto is_doubtful = may_have_users_records(admin, actor, topic);
  if (!is_doubtful)
    return fail(std::move(is_doubtful));
  if (!*is_doubtful)
    return {};
  return fail(errc::in_use, "topic '" + topic + "' may not be the state of actor '" + actor
                                + "', whose commits do not refer to it: leave out --delete-state, or first run "
                                  "`troupe topic delete "
                                + topic + "` if it is");
}

/// The commits alone do not show that a topic is a user's, because they lose track of real state when they expire.
result<bool> is_users_changelog(admin_client& admin, const std::string& actor, bool may_keep_state) {
  const auto topic = metadata::changelog_topic(actor);
  const auto is_referred_to = commits_refer_to(admin, actor, topic);
  if (is_referred_to.value_or(false))
    return false;
  if (!may_keep_state)
    return true;
  return is_referred_to.and_then([&](bool) { return application_support::changelog_content(admin, topic); })
      .map([](application_support::topic_content content) {
        return content == application_support::topic_content::of_user;
      });
}

/// The commits cannot decide this, because they also refer to a former input and to the dead-letter topic.
bool is_users_repartition(admin_client& admin, const std::string& actor) {
  const auto topic = metadata::repartition_topic(actor);
  if (admin_requests::find_actor(admin, actor)
          .map([&](const auto& found) { return names_topic(found, topic); })
          .value_or(false))
    return true;
  if (!application_support::topic_if_any(admin, topic).value_or(std::nullopt))
    return false;
  const auto is_created_by_actor = application_support::has_repartition_configs(admin, topic);
  if (is_created_by_actor.value_or(false))
    return false;
  const auto content = application_support::repartition_content(admin, topic);
  return content ? *content == application_support::topic_content::of_user : is_created_by_actor.has_value();
}

/// Whether the repartition topic has forwarded records, although no commit refers to it.
bool has_orphaned_forwards(admin_client& admin, const std::string& actor) {
  const auto topic = metadata::repartition_topic(actor);
  return may_have_users_records(admin, actor, topic).value_or(false)
         && application_support::repartition_content(admin, topic).value_or(application_support::topic_content::empty)
                == application_support::topic_content::of_actor;
}

void identify_changelog(admin_client& admin, bool may_keep_state, actor_reset& plan) {
  const auto topic = plan.changelog->name;
  const auto is_users = is_users_changelog(admin, plan.name, may_keep_state);
  if (!is_users) { // a reset needs neither Read on the changelog nor a leader for it
    plan.warnings.push_back("cannot check that topic '" + topic
                            + "' holds the actor's state: " + is_users.error().detail);
  } else if (*is_users) {
    plan.changelog.reset();
    plan.warnings = {"topic '" + topic + "' is left alone, because its records are not the state of actor '" + plan.name
                     + "'"};
  }
}

void identify_repartition(admin_client& admin, actor_reset& plan) {
  const auto topic = metadata::repartition_topic(plan.name);
  plan.has_users_repartition = is_users_repartition(admin, plan.name);
  plan.has_orphaned_forwards = !plan.has_users_repartition && has_orphaned_forwards(admin, plan.name);
  plan.may_reorder = plan.may_reorder && !plan.has_users_repartition;
  if (plan.has_users_repartition && !plan.offsets->contains(topic))
    plan.warnings.push_back("topic '" + topic + "' is left alone, because actor '" + plan.name
                            + "' has not created it");
}

} // namespace

result<actor_deletion> plan_actor_deletion(admin_client& admin, const std::string& name, bool deletes_state) {
  auto actor = admin_requests::find_actor(admin, name);
  if (!actor)
    return fail(std::move(actor));
  actor_deletion plan{std::move(*actor), deletes_state, {name}};
  if (plan.actor.is_queue())
    plan.groups.push_back(worker::instances_group(name));
  for (const auto& topic : {metadata::changelog_topic(name), metadata::repartition_topic(name)}) {
    if (plan.actor.is_queue() || names_topic(plan.actor, topic)) // a topic of that name is then the user's
      continue;
    auto found = application_support::topic_if_any(admin, topic);
    if (!found && deletes_state)
      return fail(std::move(found));
    if (!found || !found->has_value())
      continue;
    if (auto checked = deletes_state ? check_is_state(admin, name, topic) : result<void>{}; !checked)
      return fail(std::move(checked));
    if (!deletes_state || topic != metadata::repartition_topic(name) || !is_users_repartition(admin, name))
      plan.topics.push_back(topic);
  }
  return (deletes_state ? check_no_other_user(admin, plan) : result<void>{}).map([&] { return std::move(plan); });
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

result<void> run_actor_deletion(admin_client& admin, const actor_deletion& plan) {
  const auto& name = plan.actor.name;
  if (!plan.deletes_state)
    return admin_requests::delete_actor_definition(admin, name);
  // A denial halfway would leave offsets without their state.
  if (auto allowed = check_may_delete_actor(admin, plan); !allowed)
    return allowed;
  auto delete_topics = [&]() -> result<void> {
    for (const auto& topic : plan.topics)
      if (auto deleted = admin.delete_topic(topic); !deleted && deleted.error() != errc::unknown_topic_or_partition)
        return deleted;
    return {};
  };
  if (auto paused = admin_requests::control_actor(admin, name, admin_requests::actor_control::pause); !paused)
    return paused;
  return admin_requests::while_stopped(admin, name, delete_topics)
      .and_then([&] { return admin_requests::delete_actor(admin, name); })
      .map_error([&](const error& why) {
        const auto full_disks = describe_full_disks(admin); // an instance then cannot leave its group
        const auto cause = full_disks.empty() ? why.detail : full_disks + ": " + why.detail;
        return error{why.code, cause + "; the actor stays paused, so run the command again"};
      });
}

actor_reset identify_state(admin_client& admin, actor_reset plan, bool may_keep_state) {
  if (plan.changelog)
    identify_changelog(admin, may_keep_state, plan);
  if (plan.offsets && !plan.is_queue)
    identify_repartition(admin, plan);
  return plan;
}

} // namespace troupe::operations
