#include "actors/worker/placement/ownership.hpp"

#include "runtime/base/placement_protocol.hpp"
#include "runtime/record/partitioner.hpp"
#include "runtime/worker/placement/placement.hpp"
#include "runtime/worker/state/state_version.hpp"

namespace troupe::worker {

namespace {

/// The pause after a heartbeat. Members learn of a rebalance from a heartbeat, so it is part of the failover time.
constexpr std::int64_t ownership_heartbeat_ms = 200;

/// Only these can run every instance, because they may have migrated any.
std::vector<client::member_subscription> newest_members(std::vector<client::member_subscription> members) {
  auto newest = 1;
  for (const auto& one : members)
    newest = std::max(newest, announced_version(one.user_data));
  std::erase_if(members, [newest](const auto& one) { return announced_version(one.user_data) < newest; });
  auto is_outdated = [](const auto& one) { return announces_outdated(one.user_data); };
  if (!std::ranges::all_of(members, is_outdated))
    std::erase_if(members, is_outdated);
  return members;
}

void respect_refusals(const std::vector<client::member_subscription>& members, std::vector<instance_place>& places) {
  std::map<std::size_t, std::set<std::size_t>> by_instance;
  for (std::size_t member = 0; member < members.size(); ++member)
    for (auto instance : parse_refusals(members[member].user_data))
      by_instance[static_cast<std::size_t>(instance)].insert(member);
  for (const auto& [instance, refusing] : by_instance)
    if (instance < places.size())
      avoid_members(places[instance], refusing, members.size());
}

std::vector<warm_place> place_members(const metadata::actor_definition& actor,
                                      const std::vector<client::member_subscription>& members,
                                      std::vector<instance_place> places) {
  const auto rotation = record::murmur2(actor.name);
  if (!actor.moves_warm()) {
    respect_refusals(members, places);
    std::vector<warm_place> placed;
    for (auto member : place_instances(places, members.size(), rotation))
      placed.push_back({member});
    return placed;
  }
  for (std::size_t member = 0; member < members.size(); ++member) {
    const auto list = parse_standby_list(members[member].user_data);
    for (auto [numbers, kind] : {std::pair{&list.warm, &instance_place::warm}, {&list.cold, &instance_place::cold}})
      for (auto instance : *numbers)
        if (instance < std::ssize(places))
          (places[static_cast<std::size_t>(instance)].*kind).push_back(member);
  }
  respect_refusals(members, places);
  return place_with_standbys(std::move(places), members.size(), rotation, static_cast<std::size_t>(actor.standbys));
}

client::group_assignment assign_instances(const metadata::actor_definition& actor,
                                          const std::vector<client::member_subscription>& all_members,
                                          client::topic_leaders topics) {
  const auto members = newest_members(all_members);
  if (actor.is_queue()) // its instances are the partitions of a topic that does not exist
    topics = {{ownership_group(actor), std::vector<node_id>(static_cast<std::size_t>(actor.instances))}};
  std::vector<instance_place> places;
  std::vector<client::partition_set> inputs;
  for (const auto& [topic, leaders] : topics)
    for (std::size_t i = 0; i < leaders.size(); ++i) {
      const client::named_partition input{topic, partition_id{static_cast<std::int32_t>(i)}};
      auto instance = static_cast<std::size_t>(instance_of(input, actor.placement));
      places.resize(std::max(places.size(), instance + 1));
      inputs.resize(places.size());
      inputs[instance].insert(input);
      auto pins = actor.placement == metadata::actor_placement::with_leader
                  && (actor.inputs.empty() || topic == actor.inputs.front());
      for (std::size_t member = 0; member < members.size(); ++member) {
        if (members[member].owned.contains(input))
          places[instance].owner = member;
        if (pins && members[member].instance_id == member_name_of(leaders[i]))
          places[instance].pinned = member;
      }
    }
  client::group_assignment assignment;
  auto placed = place_members(actor, members, std::move(places));
  for (const auto& one : all_members)
    assignment[one.member_id].user_data = announce_version(announced_version(one.user_data))
                                              .append(announces_outdated(one.user_data) ? outdated_word : "");
  for (std::size_t instance = 0; instance < placed.size(); ++instance) {
    for (auto standby : placed[instance].standbys)
      assignment[members[standby].member_id].user_data +=
          to_words(standby_list{.cold = {static_cast<std::int32_t>(instance)}});
    const auto& member = members[placed[instance].member];
    for (const auto& input : inputs[instance])
      if (member.topics.contains(input.topic)) // members differ while a changed definition spreads
        assignment[member.member_id].partitions.insert(input);
  }
  return assignment;
}

} // namespace

client::group_options ownership_options(const placed_settings& actor) {
  const auto& definition = actor.definition;
  client::group_options options;
  options.group_id = ownership_group(definition);
  options.topics =
      definition.inputs.empty() ? std::vector{metadata::changelog_topic(definition.name)} : definition.inputs;
  if (definition.is_queue())
    options.topics = {options.group_id};
  if (actor.node)
    options.group_instance_id = member_name_of(*actor.node);
  options.protocol = client::group_protocol::classic;
  options.assignors = {{placement_protocol, std::bind_front(assign_instances, definition), true,
                        definition.placement == metadata::actor_placement::with_leader}};
  options.user_data = announce_version(actor.version());
  options.session_timeout_ms = actor.session_timeout_ms;
  options.heartbeat_interval_ms = ownership_heartbeat_ms;
  options.holds_heartbeats = true;
  options.rebalance_timeout_ms = actor.stop_timeout_ms + actor.session_timeout_ms;
  options.fetch_committed_offsets = false; // an instance must first fence the open transaction of its predecessor
  return options;
}

} // namespace troupe::worker
