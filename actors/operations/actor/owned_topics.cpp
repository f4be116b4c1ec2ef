#include "actors/operations/actor/owned_topics.hpp"

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/admin_client/declaration_admin.hpp"
#include "actors/admin_client/group_commits.hpp"
#include "actors/admin_client/link_admin.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/actor_traits.hpp"
#include "actors/operations/permission_check.hpp"
#include "actors/worker/any_thread/topic_references.hpp"
#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/failures/replay_progress.hpp"

namespace troupe::operations {

namespace {

/// Empty if the topic has none. Nothing for a user who may not describe the configs.
result<std::optional<std::string>> read_owner_value(admin_client& admin, const std::string& topic) {
  const auto configs = admin.describe_configs({.name = topic});
  if (!configs && configs.error() == errc::permission_denied)
    return std::nullopt;
  return configs.transform([](const std::vector<admin_client::config_entry>& all) {
    const auto owner = std::ranges::find(all, metadata::owner_key, &admin_client::config_entry::name);
    return std::optional{owner == all.end() ? std::string{} : owner->value.value_or("")};
  });
}

/// Nothing for a user who may not describe the configs.
result<std::optional<bool>> has_recorded_owner(admin_client& admin, const std::string& topic) {
  return read_owner_value(admin, topic).transform([](const std::optional<std::string>& value) {
    return value ? std::optional{metadata::is_current_owner(*value)} : std::nullopt;
  });
}

result<void> store_owner_value(admin_client& admin, const std::string& topic, const std::string& value,
                               bool validate_only) {
  const admin_client::config_changes change{{std::string{metadata::owner_key}, value}};
  return admin.alter_configs({.name = topic}, change, validate_only).and_then(&admin_client::outcome::to_result);
}

/// Error: invalid_config if the cluster cannot record owners.
result<void> store_owner(admin_client& admin, const std::string& actor, metadata::topic_role role, bool validate_only) {
  return store_owner_value(admin, metadata::owned_topic(actor, role), metadata::owner_value(actor, role),
                           validate_only);
}

std::unexpected<error> hidden_topic_error(const std::string& operation, const std::string& topic,
                                          const std::string& why) {
  return fail(errc::permission_denied,
              "permission denied: this needs " + operation + " on the topic '" + topic + "', " + why);
}

/// Empty if the user may not list them, or if the cluster has no such list.
template <class List>
result<List> or_empty_list(result<List> listed) {
  return listed || admin_requests::is_unavailable(listed.error()) ? std::move(listed) : result<List>{List{}};
}

/// Empty if there is none.
result<std::string> read_claimant(admin_client& admin, const std::string& actor, const worker::role_topic& topic) {
  auto actors = or_empty_list(admin_requests::list_actors(admin));
  if (!actors)
    return fail(std::move(actors));
  auto declared = or_empty_list(admin_requests::list_declarations(admin));
  if (!declared)
    return fail(std::move(declared));
  metadata::topic_users users{.files_of_actor = (*declared)[metadata::declared_entry("actor", actor)],
                              .files_of_topic = (*declared)[metadata::declared_entry("topic", topic.name)]};
  for (auto& [name, other] : *actors)
    users.actors.push_back(std::move(other));
  return metadata::find_claimant(actor, topic.role, users).value_or("");
}

/// True for a type that neither this program nor a node knows.
bool may_have_repartitioned(admin_client& admin, const metadata::actor_definition& actor) {
  // For a cluster::run(), the commits are all that is known, and those in a hidden topic are hidden too.
  if (actor.type.empty() || actor.is_queue() || actor.inputs.empty())
    return false;
  const auto workers = admin_requests::list_workers(admin).value_or(std::vector<worker::node_report>{});
  const auto traits = known_traits(actor, workers);
  return !traits || traits->repartitions
         || (traits->is_keyed() && actor.placement != metadata::actor_placement::singleton);
}

/// Decides without access to NAME-replay: each replay also commits a position in the dead-letter topic, and a reset of
/// some keys marks the commits of the inputs until their copies are handled.
result<bool> may_have_replayed(admin_client& admin, const metadata::actor_definition& actor) {
  if (actor.is_queue())
    return false;
  const auto of_inputs = fetch_group_commits(admin, actor.name, false).value_or(client::offset_map{});
  if (!application_support::check_no_pending_repeats(actor.name, of_inputs))
    return true;
  if (!actor.may_have_letters())
    return false;
  const auto letters = metadata::letter_topic(actor);
  auto has_replay_topics = application_support::has_metadata_level(admin, metadata::metadata_level::recorded_owners);
  if (!has_replay_topics || !*has_replay_topics)
    return has_replay_topics;
  // The commits in a hidden topic are hidden too. But the ACLs also hide a missing topic, as most NAME-failed are.
  if (is_hidden_topic(admin, letters))
    return !actor.uses_failed_topic();
  return fetch_group_commits(admin, actor.name, false).transform([&](const client::offset_map& commits) {
    return std::ranges::any_of(commits, [&](const auto& one) {
      return one.first.topic == letters
             && (one.second.next > offset{0} || !worker::parse_replay_progress(one.second.metadata).sent.empty());
    });
  });
}

/// Only the recorded owner shows that a replay topic is the actor's, so a user who cannot see it must not go on.
result<void> check_may_see_replays(admin_client& admin, const metadata::actor_definition& actor) {
  const auto topic = metadata::owned_topic(actor.name, metadata::topic_role::replay);
  auto is_needed = may_have_replayed(admin, actor);
  if (!is_needed || !*is_needed)
    return is_needed.transform([](bool) {});
  const auto is_hidden = is_hidden_topic(admin, topic);
  const auto configs = admin.describe_configs({.name = topic});
  if (!is_hidden && (configs || configs.error() != errc::permission_denied))
    return {};
  return hidden_topic_error(is_hidden ? "Describe" : "DescribeConfigs", topic,
                            "which may hold replayed letters of the actor");
}

/// Sets `claimant` as in topic_standing.
result<topic_standing::kind> judge_topic(admin_client& admin, const metadata::actor_definition& actor,
                                         const worker::role_topic& topic, std::string& claimant) {
  using kind = topic_standing::kind;
  if (actor.is_queue() || metadata::names_topic(actor, topic.name))
    return kind::foreign;
  auto is_recorded = has_recorded_owner(admin, topic.name);
  if (!is_recorded)
    return fail(std::move(is_recorded));
  if (is_recorded->value_or(false)) // a mirror has the owner of its source, which is an actor of another cluster
    return admin_requests::find_mirroring_link(admin, topic.name).transform([&](const std::string& link) {
      claimant = link.empty() ? "" : "link " + link;
      return link.empty() ? kind::owned : kind::foreign;
    });
  auto commits = fetch_group_commits(admin, actor.name, false);
  if (!commits)
    return fail(std::move(commits));
  if (worker::commits_refer_to(*commits, topic))
    return kind::owned;
  auto ends = admin.list_offsets(topic.name, admin_client::latest);
  if (!ends)
    return fail(std::move(ends));
  if (std::ranges::all_of(*ends, [](const auto& end) { return end.second == offset{0}; })) {
    auto other = read_claimant(admin, actor.name, topic);
    if (!other)
      return fail(std::move(other));
    claimant = std::move(*other);
    if (!claimant.empty())
      return kind::foreign;
    // An actor whose changelog was deleted takes the new one, but commits nothing until it is reset.
    const auto replaces_changelog =
        topic.role == metadata::topic_role::changelog && worker::has_lost_changelog(topic.id, *commits);
    return replaces_changelog ? kind::owned : kind::unwritten;
  }
  const auto is_placed = !actor.type.empty();
  const auto is_failed_topic = topic.role == metadata::topic_role::failed;
  if (!is_placed || topic.role == metadata::topic_role::replay || (is_failed_topic && !actor.uses_failed_topic()))
    return kind::foreign;
  auto records_owners = application_support::has_metadata_level(admin, metadata::metadata_level::recorded_owners);
  if (!records_owners)
    return fail(std::move(records_owners));
  if (!*records_owners)
    return is_failed_topic ? kind::foreign : kind::unverified;
  if (!is_recorded->has_value())
    return hidden_topic_error("DescribeConfigs", topic.name, "to see whether the actor owns it");
  return kind::foreign;
}

/// The end of each mark is 0, so an instance accepts the topic as it is.
result<void> refer_to_topic(admin_client& admin, const topic_adoption& plan) {
  auto commits = fetch_group_commits(admin, plan.actor, true);
  auto starts = commits.and_then([&](const auto&) { return admin.list_offsets(plan.topic, admin_client::earliest); });
  if (!starts)
    return fail(std::move(starts));
  if (plan.role != metadata::topic_role::changelog) {
    std::erase_if(*commits, [&](const auto& one) { return one.first.topic != plan.topic.name; });
    for (const auto& [partition, start] : *starts)
      commits->try_emplace({plan.topic.name, partition}, client::group_offset{start});
  }
  for (auto& [input, position] : *commits)
    position.metadata = worker::with_changelog(position.metadata, {plan.topic.id, offset{0}});
  return store_group_commits(admin, plan.actor, *commits);
}

/// Without a recorded owner, the commits are all that can refer to the topic.
result<void> check_commits_for_adoption(admin_client& admin, topic_adoption& plan) {
  auto commits = fetch_group_commits(admin, plan.actor, false);
  if (!commits)
    return fail(std::move(commits));
  if (commits->empty())
    return fail(errc::not_found, "this cluster cannot record the owner of a topic, and group '" + plan.actor
                                     + "' has no offsets that could refer to it: first choose where the actor "
                                       "continues with `troupe group reset-offsets "
                                     + plan.actor + " -t INPUT --to WHERE`");
  plan.uses_commits = true;
  plan.is_owned = worker::commits_refer_to(*commits, {plan.role, plan.topic.name, plan.topic.id});
  return {};
}

} // namespace

result<topic_standing> standing_of(admin_client& admin, const metadata::actor_definition& actor,
                                   metadata::topic_role role) {
  auto topic = application_support::topic_if_any(admin, metadata::owned_topic(actor.name, role));
  const auto is_hidden = !topic && topic.error() == errc::permission_denied;
  if (role == metadata::topic_role::replay && (is_hidden || (topic && *topic)))
    if (auto allowed = check_may_see_replays(admin, actor); !allowed)
      return fail(std::move(allowed));
  if (is_hidden && role == metadata::topic_role::repartition && may_have_repartitioned(admin, actor))
    return hidden_topic_error("Describe", metadata::owned_topic(actor.name, role),
                              "which may hold records that the actor has not handled yet");
  if (is_hidden && role != metadata::topic_role::changelog)
    return topic_standing{topic_standing::kind::unknown};
  if (!topic || !*topic)
    return topic.transform([](const auto&) { return topic_standing{}; });
  std::string claimant;
  return judge_topic(admin, actor, {role, (*topic)->name, (*topic)->id}, claimant)
      .transform([&](topic_standing::kind is) {
        return topic_standing{is, *topic, claimant};
      });
}

error foreign_topic_error(const topic_standing& standing, const std::string& actor, metadata::topic_role role) {
  if (standing.claimant.empty())
    return metadata::unowned_topic_error(actor, role);
  return {errc::in_use, "topic '" + metadata::owned_topic(actor, role) + "' is used by " + standing.claimant
                            + ", and does not belong to actor '" + actor + "': give the actor another name"};
}

result<void> check_no_other_writer(admin_client& admin, const std::string& actor, metadata::topic_role role) {
  auto actors = or_empty_list(admin_requests::list_actors(admin));
  if (!actors)
    return fail(std::move(actors));
  const auto topic = metadata::owned_topic(actor, role);
  for (const auto& [name, other] : *actors)
    if (name != actor && metadata::writes_topic(other, topic))
      return fail(errc::in_use, "actor '" + name + "' writes to topic '" + topic
                                    + "', which would be deleted: change or delete that actor first");
  return {};
}

result<void> retire_owned_topic(admin_client& admin, const std::string& actor, metadata::topic_role role,
                                bool validate_only) {
  const auto topic = metadata::owned_topic(actor, role);
  const auto stored = store_owner_value(admin, topic, metadata::retired_owner_value(actor, role), validate_only);
  if (stored || stored.error() == errc::invalid_config)
    return {};
  if (stored.error() == errc::permission_denied || stored.error() == errc::topic_authorization_failed)
    return hidden_topic_error("AlterConfigs", topic, "to record that the actor no longer uses it");
  return fail(stored.error().code, "cannot change the owner of topic '" + topic + "': " + stored.error().detail);
}

result<bool> is_retired_topic(admin_client& admin, const std::string& actor, metadata::topic_role role) {
  return read_owner_value(admin, metadata::owned_topic(actor, role))
      .transform(
          [&](const std::optional<std::string>& value) { return value == metadata::retired_owner_value(actor, role); });
}

result<void> create_owned_topic(admin_client& admin, const std::string& actor, metadata::topic_role role,
                                admin_client::new_topic settings) {
  const std::string key{metadata::owner_key};
  settings.name = metadata::owned_topic(actor, role);
  settings.configs[key] = metadata::owner_value(actor, role);
  auto created = admin.create_topic(settings);
  if (!created && created.error() == errc::invalid_config) {
    settings.configs.erase(key);
    created = admin.create_topic(settings);
  }
  if (!created)
    return fail(std::move(created));
  return {};
}

result<void> ensure_owned_topic(admin_client& admin, const std::string& actor, metadata::topic_role role,
                                admin_client::new_topic settings) {
  const auto name = metadata::owned_topic(actor, role);
  auto standing =
      standing_of(admin, admin_requests::find_actor(admin, actor).value_or(metadata::actor_definition{actor}), role);
  if (!standing)
    return fail(std::move(standing));
  if (standing->is == topic_standing::kind::foreign)
    return std::unexpected<error>(foreign_topic_error(*standing, actor, role));
  result<void> done;
  if (!standing->topic)
    done = create_owned_topic(admin, actor, role, std::move(settings));
  if (!done && done.error() != errc::topic_already_exists)
    return fail(done.error().code, "cannot create topic '" + name + "': " + done.error().detail);
  if (standing->is == topic_standing::kind::unwritten)
    if (done = store_owner(admin, actor, role, false); !done && done.error() != errc::invalid_config)
      return fail(done.error().code, "cannot adopt topic '" + name + "': " + done.error().detail);
  return admin.await_topic(name).transform([](const auto&) {});
}

result<topic_adoption> plan_topic_adoption(admin_client& admin, const std::string& actor, const std::string& topic) {
  const auto role =
      std::ranges::find_if(metadata::topic_roles, [&](auto one) { return metadata::owned_topic(actor, one) == topic; });
  if (role == metadata::topic_roles.end())
    return fail(errc::invalid_argument, "actor '" + actor + "' can own only the topics " + actor + "-changelog, "
                                            + actor + "-repartition, " + actor + "-replay and " + actor + "-failed");
  if (const auto defined = admin_requests::find_actor(admin, actor); defined && metadata::names_topic(*defined, topic))
    return fail(errc::in_use, "the definition of actor '" + actor + "' names topic '" + topic
                                  + "', so the actor cannot own it: change the definition first");
  auto found = admin.describe_topic(topic);
  auto is_recorded = found.and_then([&](const auto&) { return has_recorded_owner(admin, topic); });
  if (!is_recorded)
    return fail(std::move(is_recorded));
  const auto is_owned = is_recorded->value_or(false); // a user who may not see the owner may still record it
  auto claimant = is_owned ? result<std::string>{} : read_claimant(admin, actor, {*role, topic, found->id});
  if (!claimant)
    return fail(std::move(claimant));
  if (!claimant->empty())
    return fail(errc::in_use, "topic '" + topic + "' is used by " + *claimant + ": change or delete that first");
  topic_adoption plan{actor, *role, std::move(*found), is_owned};
  auto allowed = plan.is_owned ? result<void>{} : store_owner(admin, actor, *role, true);
  if (!allowed && allowed.error() == errc::invalid_config)
    allowed = check_commits_for_adoption(admin, plan);
  else if (!allowed && allowed.error() == errc::permission_denied)
    allowed = check_permissions(admin, {{acl_operation::alter_configs, acl_resource::topic, topic},
                                        {acl_operation::read, acl_resource::topic, topic},
                                        {acl_operation::write, acl_resource::topic, topic},
                                        {acl_operation::remove, acl_resource::topic, topic}});
  return allowed.transform([&] { return plan; });
}

result<void> adopt_topic(admin_client& admin, const topic_adoption& plan) {
  if (plan.is_owned)
    return {};
  if (!plan.uses_commits)
    return store_owner(admin, plan.actor, plan.role, false);
  return admin_requests::while_stopped(admin, plan.actor, "handover of a topic",
                                       [&] { return refer_to_topic(admin, plan); });
}

} // namespace troupe::operations
