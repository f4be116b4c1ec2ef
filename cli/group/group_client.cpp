#include "cli/group/group_client.hpp"

#include "cli/group/group_coordinator.hpp"
#include "runtime/wire/delete_groups.hpp"
#include "runtime/wire/offset_commit.hpp"
#include "runtime/wire/offset_fetch.hpp"

#include <algorithm>

namespace troupe::command {

namespace {

constexpr auto no_error = wire::number(wire::error_code::none);

/// What is left of an error when a member commits.
std::int16_t commit_code(std::int16_t code) {
  switch (static_cast<wire::error_code>(code)) {
  case wire::error_code::unknown_member_id:
  case wire::error_code::illegal_generation:
    return no_error;
  case wire::error_code::rebalance_in_progress: // until the coordinator has stored who belongs to it
    return wire::number(wire::error_code::coordinator_load_in_progress);
  default:
    return code;
  }
}

/// Newer answers name topics by their ids alone.
std::map<topic_id, std::string> names_by_id(const std::vector<topic_info>& topics) {
  std::map<topic_id, std::string> names;
  for (auto& topic : topics)
    names.emplace(topic.id, topic.name);
  return names;
}

} // namespace

result<std::vector<wire::list_groups_response::listed_group>> list_groups(kafka_client& client) {
  auto nodes = client.nodes();
  if (!nodes)
    return fail(std::move(nodes));
  std::map<std::string, wire::list_groups_response::listed_group> found;
  for (auto node : *nodes) {
    auto answer = client.call_node<wire::list_groups_response>(node, wire::list_groups_request{});
    if (!answer)
      return fail(std::move(answer));
    if (answer->error_code != no_error)
      return fail(errc::busy,
                  "node " + std::to_string(node) + " failed to list its groups: " + describe(answer->error_code));
    for (auto& group : answer->groups)
      found.emplace(group.group_id, group);
  }
  std::vector<wire::list_groups_response::listed_group> groups;
  for (auto& [name, group] : found)
    groups.push_back(std::move(group));
  return groups;
}

result<group_description> describe_group(kafka_client& client, const std::string& group) {
  group_description found;
  auto answer = ask_coordinator<wire::describe_groups_response>(
      client, group, wire::describe_groups_request{{group}, false},
      [](auto& said) { return said.groups.empty() ? no_error : said.groups.front().error_code; }, &found.coordinator);
  if (!answer)
    return fail(std::move(answer));
  if (answer->groups.empty() || answer->groups.front().group_state == "Dead")
    return group_failure(group, wire::number(wire::error_code::group_id_not_found));
  found.about = std::move(answer->groups.front());
  return found;
}

result<offsets_by_topic> committed_offsets(kafka_client& client, const std::string& group) {
  auto topics = client.topics();
  if (!topics)
    return fail(std::move(topics));
  wire::offset_fetch_request request;
  request.group_id = group;
  request.groups.push_back({group, {}, -1, {}});
  auto answer = ask_coordinator<wire::offset_fetch_response>(client, group, request, [](auto& said) {
    return said.groups.empty() ? said.error_code : said.groups.front().error_code;
  });
  if (!answer)
    return fail(std::move(answer));
  auto names = names_by_id(*topics);
  offsets_by_topic found;
  for (auto& topic : answer->groups.empty() ? answer->topics : answer->groups.front().topics) {
    auto name = topic.name;
    if (auto known = names.find(topic.topic_id); name.empty() && known != names.end())
      name = known->second;
    for (auto& partition : topic.partitions)
      if (partition.committed_offset >= 0 && !name.empty())
        found[name][partition_id{partition.partition_index}] = offset{partition.committed_offset};
  }
  return found;
}

result<void> commit_offsets(kafka_client& client, const std::string& group, const offsets_by_topic& offsets,
                            const group_identity& who) {
  wire::offset_commit_request request;
  request.group_id = group;
  request.generation_id_or_member_epoch = who.generation;
  request.member_id = who.member_id;
  for (auto& [name, wanted] : offsets) {
    auto topic = client.topic_now(name, false);
    if (!topic)
      return fail(std::move(topic));
    auto& committed = request.topics.emplace_back();
    committed.name = name;
    committed.topic_id = topic->id;
    for (auto& [partition, at] : wanted)
      committed.partitions.push_back({partition.value(), at.value(), -1, ""});
  }
  auto answer = ask_coordinator<wire::offset_commit_response>(client, group, request, [&](auto& said) {
    for (auto& topic : said.topics)
      for (auto& partition : topic.partitions)
        if (auto code = who.generation < 0 ? partition.error_code : commit_code(partition.error_code); code != no_error)
          return code;
    return no_error;
  });
  return answer ? result<void>{} : fail(std::move(answer));
}

result<void> delete_group(kafka_client& client, const std::string& group) {
  auto answer = ask_coordinator<wire::delete_groups_response>(
      client, group, wire::delete_groups_request{{group}},
      [](auto& said) { return said.results.empty() ? no_error : said.results.front().error_code; });
  return answer ? result<void>{} : fail(std::move(answer));
}

} // namespace troupe::command
