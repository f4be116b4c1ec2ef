#include "actors/operations/actor/replay_topic.hpp"

#include "actors/admin_client/poll_timer.hpp"
#include "actors/operations/actor/owned_topics.hpp"
#include "actors/worker/any_thread/actor_topics.hpp"
#include "runtime/metadata/topic_owner.hpp"

namespace troupe::operations {

namespace {

/// The actor commits, restarts and joins its group again.
constexpr std::int64_t replay_reader_timeout_ms = 30'000;
constexpr std::int64_t replay_reader_poll_ms = 50;

/// As wide as the widest input, and as durable as the most durable one.
result<admin_client::new_topic> replay_topic_settings(admin_client& admin, const metadata::actor_definition& actor) {
  admin_client::new_topic settings{metadata::owned_topic(actor.name, metadata::topic_role::replay), 1, 1,
                                   worker::repartition_configs()};
  for (const auto& input : actor.inputs) {
    auto topic = admin.describe_topic(input);
    if (!topic)
      return fail(std::move(topic));
    settings.partitions = std::max(settings.partitions, static_cast<std::int32_t>(topic->partitions.size()));
    // A partition that is moving has further replicas.
    std::size_t replicas = INT16_MAX;
    for (const auto& partition : topic->partitions)
      replicas = std::min(replicas, partition.replicas.size());
    if (!topic->partitions.empty())
      settings.replication_factor = std::max(settings.replication_factor, static_cast<std::int16_t>(replicas));
  }
  return settings;
}

result<void> fit_replay_partitions(admin_client& admin, const admin_client::new_topic& wanted) {
  auto topic = admin.await_topic(wanted.name);
  if (!topic)
    return fail(std::move(topic));
  const auto partitions = std::ssize(topic->partitions);
  if (partitions > wanted.partitions)
    return fail(errc::invalid_partitions,
                "topic '" + wanted.name + "' has more partitions than the actor's inputs now have: delete that topic");
  if (partitions == wanted.partitions)
    return {};
  return admin.create_partitions({{wanted.name, wanted.partitions}}).and_then([](const auto& outcomes) {
    return outcomes.at(0).to_result();
  });
}

bool reads_topic(const admin_client::group_info& group, const std::string& topic) {
  return std::ranges::any_of(group.members, [&](const auto& member) { return member.assignment.contains(topic); });
}

/// An actor that is not running finds the letters when it starts.
result<void> await_replay_reader(admin_client& admin, const metadata::actor_definition& actor,
                                 const std::string& topic) {
  auto group = admin.describe_group(actor.name);
  if (actor.paused || (!group && group.error() == errc::not_found) || (group && group->members.empty()))
    return {};
  for (const poll_timer timer{&admin, replay_reader_timeout_ms}; group; group = admin.describe_group(actor.name)) {
    if (reads_topic(*group, topic))
      return {};
    if (timer.pause(replay_reader_poll_ms))
      continue;
    const auto principal = actor.principal.empty() ? "the nodes' native_principal" : actor.principal;
    return fail(errc::timed_out, "the actor has not begun to read topic '" + topic
                                     + "', so nothing was sent. With ACLs, " + principal
                                     + " needs Read and Delete on that topic; `troupe apply` grants them "
                                     + "to an actor with grant_acls");
  }
  return fail(std::move(group));
}

} // namespace

result<std::int32_t> replay_partitions(admin_client& admin, const metadata::actor_definition& actor) {
  return replay_topic_settings(admin, actor).transform([](const auto& settings) { return settings.partitions; });
}

result<void> check_replay_topic_is_free(admin_client& admin, const metadata::actor_definition& actor) {
  constexpr auto role = metadata::topic_role::replay;
  if (const auto name = metadata::owned_topic(actor.name, role); metadata::names_topic(actor, name))
    return fail(errc::invalid_argument,
                "its definition names topic '" + name
                    + "', which a replay needs for itself: use another topic, or rename the actor");
  auto standing = standing_of(admin, actor, role);
  if (!standing)
    return fail(std::move(standing));
  if (standing->is == topic_standing::kind::foreign)
    return std::unexpected<error>(foreign_topic_error(*standing, actor.name, role));
  return {};
}

result<void> open_replay_topic(admin_client& admin, const metadata::actor_definition& actor) {
  auto settings = replay_topic_settings(admin, actor);
  if (!settings)
    return fail(std::move(settings));
  return check_replay_topic_is_free(admin, actor)
      .and_then([&] { return ensure_owned_topic(admin, actor.name, metadata::topic_role::replay, *settings); })
      .and_then([&] { return fit_replay_partitions(admin, *settings); })
      .and_then([&] { return await_replay_reader(admin, actor, settings->name); });
}

} // namespace troupe::operations
