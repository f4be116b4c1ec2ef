// The authorization rules of the group APIs.
#pragma once

#include "actors/kafka/access/partition_errors.hpp"
#include "runtime/wire/consumer_group_describe.hpp"
#include "runtime/wire/consumer_group_heartbeat.hpp"
#include "runtime/wire/delete_groups.hpp"
#include "runtime/wire/describe_groups.hpp"
#include "runtime/wire/find_coordinator.hpp"
#include "runtime/wire/heartbeat.hpp"
#include "runtime/wire/join_group.hpp"
#include "runtime/wire/leave_group.hpp"
#include "runtime/wire/list_groups.hpp"
#include "runtime/wire/offset_commit.hpp"
#include "runtime/wire/offset_delete.hpp"
#include "runtime/wire/offset_fetch.hpp"
#include "runtime/wire/streams_group_describe.hpp"
#include "runtime/wire/sync_group.hpp"
#include "runtime/worker/failures/replay_progress.hpp"

#include <set>

namespace troupe::kafka::rules {

inline void find_coordinator(guard<wire::find_coordinator_request, wire::find_coordinator_response>& call) {
  constexpr wire::api_version batched_since = 4;
  auto resource = call.request.key_type == 0   ? on::group
                  : call.request.key_type == 1 ? on::transactional_id
                                               : on::cluster;
  auto operation = resource == on::cluster ? op::cluster_action : op::describe;
  if (call.header.version < batched_since && !call.require(operation, resource, call.request.key))
    call.refusal->node_id = call.refusal->port = -1;
  call.screen(call.request.coordinator_keys, &wire::find_coordinator_response::coordinators,
              [&](const auto& key, auto& outcome) {
                outcome.key = key;
                outcome.node_id = outcome.port = -1;
                return call.denial(operation, resource, key);
              });
}

inline void join_group(guard<wire::join_group_request, wire::join_group_response>& call) {
  call.require(op::read, on::group, call.request.group_id);
}

inline void sync_group(guard<wire::sync_group_request, wire::sync_group_response>& call) {
  call.require(op::read, on::group, call.request.group_id);
}

inline void heartbeat(guard<wire::heartbeat_request, wire::heartbeat_response>& call) {
  call.require(op::read, on::group, call.request.group_id);
}

inline void leave_group(guard<wire::leave_group_request, wire::leave_group_response>& call) {
  call.require(op::read, on::group, call.request.group_id);
}

inline void offset_commit(guard<wire::offset_commit_request, wire::offset_commit_response>& call) {
  if (call.require(op::read, on::group, call.request.group_id))
    screen_topics(call, call.request.topics, &wire::offset_commit_response::topics, op::read);
  else
    fail_topics(call.request.topics, call.refusal->topics, call.code);
}

inline void offset_delete(guard<wire::offset_delete_request, wire::offset_delete_response>& call) {
  if (call.require(op::remove, on::group, call.request.group_id))
    screen_topics(call, call.request.topics, &wire::offset_delete_response::topics, op::read);
}

/// The commit of a replay has its --key and --where. Only the readers of the dead-letter topic get those.
void hide_selections(auto& topic, const permissions& client) {
  for (auto& partition : topic.partitions)
    if (partition.metadata && partition.metadata->contains(" sent=")
        && !client.has(op::read, on::topic, *resolve_name(client, topic)))
      partition.metadata = worker::without_selections(*partition.metadata);
}

/// Of the topics that the client may not describe, those that it named get an error and the others are left out.
void hide_offsets(auto& topics, const permissions& client, bool were_named) {
  auto is_hidden = [&](const auto& topic) {
    auto* name = resolve_name(client, topic);
    return !name
           || !(were_named ? client.check(op::describe, on::topic, *name) : client.has(op::describe, on::topic, *name));
  };
  if (!were_named)
    std::erase_if(topics, is_hidden);
  for (auto& topic : topics)
    if (were_named && is_hidden(topic)) {
      auto code =
          resolve_name(client, topic) ? denial_code(on::topic) : wire::number(wire::error_code::unknown_topic_id);
      for (auto& partition : topic.partitions)
        partition = {partition.partition_index, -1, -1, "", code};
    } else {
      hide_selections(topic, client);
    }
}

inline void offset_fetch(guard<wire::offset_fetch_request, wire::offset_fetch_response>& call) {
  constexpr wire::api_version top_level_error_since = 2;
  constexpr wire::api_version batched_since = 8;
  if (call.header.version < batched_since && !call.require(op::describe, on::group, call.request.group_id)) {
    if (call.header.version < top_level_error_since && call.request.topics)
      fail_topics(*call.request.topics, call.refusal->topics, call.code);
    return;
  }
  std::set<std::string> fetching_all;
  call.screen(call.request.groups, &wire::offset_fetch_response::groups, [&](const auto& group, auto& outcome) {
    outcome.group_id = group.group_id;
    if (!group.topics)
      fetching_all.insert(group.group_id);
    return call.denial(op::describe, on::group, group.group_id);
  });
  call.amend([fetching_all, were_named = call.request.topics.has_value()](wire::offset_fetch_response& response,
                                                                          const permissions& client) {
    hide_offsets(response.topics, client, were_named);
    for (auto& group : response.groups)
      hide_offsets(group.topics, client, !fetching_all.contains(group.group_id));
  });
}

void screen_groups(auto& call, std::vector<std::string>& groups, auto results, op operation) {
  call.screen(groups, results, [&](const std::string& group, auto& outcome) {
    outcome.group_id = group;
    return call.denial(operation, on::group, group);
  });
}

template <class Request, class Response>
void screen_described_groups(guard<Request, Response>& call, std::vector<std::string>& groups) {
  if (call.request.include_authorized_operations)
    call.amend([](Response& response, const permissions& client) {
      for (auto& group : response.groups)
        group.authorized_operations = client.operations(on::group, group.group_id);
    });
  screen_groups(call, groups, &Response::groups, op::describe);
}

inline void describe_groups(guard<wire::describe_groups_request, wire::describe_groups_response>& call) {
  screen_described_groups(call, call.request.groups);
}

inline void delete_groups(guard<wire::delete_groups_request, wire::delete_groups_response>& call) {
  screen_groups(call, call.request.groups_names, &wire::delete_groups_response::results, op::remove);
}

inline void list_groups(guard<wire::list_groups_request, wire::list_groups_response>& call) {
  if (!call.client.has(op::describe, on::cluster))
    call.amend([](wire::list_groups_response& response, const permissions& client) {
      std::erase_if(response.groups,
                    [&](const auto& group) { return !client.has(op::describe, on::group, group.group_id); });
    });
}

void require_subscription(auto& call) {
  call.require(op::read, on::group, call.request.group_id);
  if (call.request.subscribed_topic_names)
    for (const auto& topic : *call.request.subscribed_topic_names)
      call.require(op::describe, on::topic, topic);
}

bool uses_hidden_topic(const auto& group, const permissions& client) {
  std::set<std::string_view> topics;
  for (const auto& member : group.members) {
    topics.insert(member.subscribed_topic_names.begin(), member.subscribed_topic_names.end());
    for (const auto& topic : member.assignment.topic_partitions)
      topics.insert(topic.topic_name);
    if constexpr (requires { member.target_assignment; })
      for (const auto& topic : member.target_assignment.topic_partitions)
        topics.insert(topic.topic_name);
  }
  return !std::all_of(topics.begin(), topics.end(),
                      [&](auto name) { return client.check(op::describe, on::topic, name); });
}

inline bool uses_hidden_topic(const wire::streams_described_group& group, const permissions& client) {
  auto is_hidden = false;
  if (group.topology && group.topology->subtopologies)
    wire::for_each_topic(*group.topology->subtopologies, [&](const auto& name) {
      is_hidden = is_hidden || !client.check(op::describe, on::topic, name);
    });
  return is_hidden;
}

void screen_groups_and_their_topics(auto& call) {
  screen_described_groups(call, call.request.group_ids);
  call.amend([](auto& response, const permissions& client) {
    for (auto& group : response.groups)
      if (uses_hidden_topic(group, client)) {
        auto id = std::move(group.group_id);
        group = {};
        group.group_id = std::move(id);
        set_error(group, denial_code(on::topic), "The group uses a topic that the client may not describe.");
      }
  });
}

// What a regex matches is limited by describable_topics().
inline void
consumer_group_heartbeat(guard<wire::consumer_group_heartbeat_request, wire::consumer_group_heartbeat_response>& call) {
  require_subscription(call);
}

inline void
consumer_group_describe(guard<wire::consumer_group_describe_request, wire::consumer_group_describe_response>& call) {
  screen_groups_and_their_topics(call);
}

} // namespace troupe::kafka::rules
