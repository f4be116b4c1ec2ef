// What the cluster would refuse of a plan, and what restored topics lack. Changes nothing.
#include "actors/admin_client/actor_admin.hpp"
#include "actors/admin_client/group_commits.hpp"
#include "actors/admin_client/routing.hpp"
#include "actors/operations/restore/restore_steps.hpp"
#include "actors/operations/restore/topic_planning.hpp"
#include "runtime/metadata/commands.hpp"
#include "runtime/metadata/id_gaps.hpp"
#include "runtime/wire/offset_for_leader_epoch.hpp"

namespace troupe::operations {

namespace {

/// Where the source's records end in each partition. Later writes have epochs beyond the gap.
result<std::map<std::size_t, offset>> restored_ends(admin_client& admin, const topic_plan& topic,
                                                    const admin_client::topic_info& restored) {
  std::map<std::size_t, offset> ends;
  auto take = [&](const wire::offset_for_leader_epoch_response& response) {
    for (const auto& listed : response.topics)
      for (const auto& one : listed.partitions)
        ends[static_cast<std::size_t>(one.partition)] = offset{one.end_offset};
    return first_partition_error(response.topics);
  };
  auto send = [&](std::int32_t leader, const std::vector<std::int32_t>& numbers) {
    wire::offset_for_leader_epoch_request request{.topics = {{topic.name, {}}}};
    for (auto number : numbers)
      if (auto index = static_cast<std::size_t>(number); index < topic.partitions.size())
        request.topics[0].partitions.push_back(
            {number, -1, std::max(topic.partitions[index].epoch.value() - metadata::epoch_gap, 0)});
    return admin.call_broker<wire::offset_for_leader_epoch_response>(leader, request).and_then(take);
  };
  return admin_routing{admin}.to_leaders(restored, send).transform([&] { return std::move(ends); });
}

/// Such offsets go with the topic that is replaced.
bool has_offsets_of_replaced_topic(const restore_plan& plan, const group_plan& group) {
  return std::ranges::any_of(plan.topics, [&](const topic_plan& topic) {
    auto is_of_topic = [&](const auto& one) { return one.first.topic == topic.name; };
    return topic.replaces_unused
           && (std::ranges::any_of(group.offsets, is_of_topic) || std::ranges::any_of(group.share_starts, is_of_topic));
  });
}

result<bool> lacks_offsets(admin_client& admin, const restore_plan& plan, const std::string& name) {
  const auto& group = plan.groups.at(name);
  if (has_offsets_of_replaced_topic(plan, group))
    return true;
  if (group.offsets.empty())
    return admin.share_offsets(name).transform([&](admin_client::share_positions&& existing) {
      return std::ranges::any_of(group.share_starts, [&](const auto& one) {
        return existing[one.first.topic][one.first.partition].start == no_offset;
      });
    });
  return fetch_group_commits(admin, name, false).transform([&](const client::offset_map& existing) {
    return std::ranges::any_of(group.offsets, [&](const auto& one) { return !existing.contains(one.first); });
  });
}

/// A member would start without the offsets and commit its own, which no later run overwrites.
result<void> check_groups_are_empty(admin_client& admin, restore_plan& plan) {
  if (plan.groups.empty())
    return {};
  // In this order, so that the actor of every listed group is known, even while a node is creating them.
  auto listed = admin.list_groups();
  auto actors = listed.and_then([&](const auto&) { return admin_requests::list_actors(admin); });
  if (!actors)
    return fail(std::move(actors));
  std::set<std::string> stopped;
  for (const auto& [name, actor] : *actors)
    if (uses_arriving_topic(actor, plan) || plan.waiting_actors.contains(name))
      stopped.insert(name);
  for (const auto& [name, state, protocol, type] : *listed) {
    if (state == "Empty" || state == "Dead" || stopped.contains(name) || !plan.groups.contains(name))
      continue;
    auto lacks = lacks_offsets(admin, plan, name);
    if (!lacks)
      return fail(std::move(lacks));
    auto text = "the offsets of group '" + name + "' are not restored while it has members; stop them first";
    // The groups of a topic that is copied under another name are usually busy with the original.
    if (*lacks)
      (plan.choices.new_name.empty() ? plan.blockers : plan.notes).push_back(std::move(text));
  }
  return {};
}

} // namespace

void check_restored_records(admin_client& admin, const restore_plan& plan, const serving_topics& topics,
                            restore_outcome& outcome) {
  for (const auto& topic : plan.topics) {
    if (topic.kind == metadata::tier_kind::none || !topics.contains(topic.name))
      continue;
    auto ends = restored_ends(admin, topic, topics.at(topic.name));
    if (!ends) {
      outcome.problems.push_back("cannot check the records of topic '" + topic.name
                                 + "': " + sentence_of(ends.error()));
      continue;
    }
    std::vector<std::string> missing;
    for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
      const auto& one = topic.partitions[i];
      if (auto end = std::max((*ends)[i], one.state.start); end < one.stored_end)
        missing.push_back(std::to_string(end.value()) + " to " + std::to_string(one.stored_end.value() - 1) + " of "
                          + partition_label(topic.name, i));
    }
    if (missing.empty())
      continue;
    auto text =
        "topic '" + topic.name + "' lacks records that the store lists: offsets " + some_names(plan.choices, missing);
    outcome.lacks_records = true;
    if (plan.choices.skips_damaged)
      outcome.notes.push_back(std::move(text));
    else
      outcome.problems.push_back(text + "; a damaged backup was given up, or the source has written more since: delete "
                                 + "the topic to restore it again, or accept that with --skip-damaged");
  }
}

std::vector<std::string> rehearse_restore(admin_client& admin, restore_plan& plan, progress_sink& shown) {
  restore_outcome settings;
  restore_settings(admin, plan, true, settings);
  plan.blockers.insert(plan.blockers.end(), settings.problems.begin(), settings.problems.end());
  if (auto checked = check_groups_are_empty(admin, plan); !checked)
    plan.blockers.push_back("cannot check that the groups have no members: " + sentence_of(checked.error()));
  restore_outcome foreseen;
  create_restored_topics(admin, plan, true, shown, foreseen);
  const admin_client::resource_type actor_type{static_cast<std::int8_t>(metadata::resource_kind::actor)};
  for (const auto& actor : plan.actors)
    if (auto valid = admin.alter_configs({actor_type, actor.name}, {actor.configs.begin(), actor.configs.end()}, true)
                         .and_then(&admin_client::outcome::to_result);
        !valid)
      foreseen.problems.push_back("actor '" + actor.name + "' is not restored: " + sentence_of(valid.error()));
  std::set<std::string> resumed;
  for (const auto& topic : plan.topics)
    if (topic.action == topic_action::resume)
      resumed.insert(topic.name);
  restore_outcome still_loading;
  check_restored_records(admin, plan, await_restored_topics(admin, resumed, 0, shown, still_loading), foreseen);
  return foreseen.problems;
}

} // namespace troupe::operations
