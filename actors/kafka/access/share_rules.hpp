// The authorization rules of the share group APIs.
#pragma once

#include "actors/kafka/access/group_rules.hpp"
#include "runtime/wire/share_fetch.hpp"
#include "runtime/wire/share_group.hpp"
#include "runtime/wire/share_group_offsets.hpp"

namespace troupe::kafka::rules {

inline void
share_group_heartbeat(guard<wire::share_group_heartbeat_request, wire::share_group_heartbeat_response>& call) {
  require_subscription(call);
}

inline void share_group_describe(guard<wire::share_group_describe_request, wire::share_group_describe_response>& call) {
  screen_groups_and_their_topics(call);
}

// The topics of these two may come from the share session, so the handler checks Read on each.
inline void share_fetch(guard<wire::share_fetch_request, wire::share_fetch_response>& call) {
  call.require(op::read, on::group, call.request.group_id.value_or(""));
}

inline void share_acknowledge(guard<wire::share_acknowledge_request, wire::share_acknowledge_response>& call) {
  call.require(op::read, on::group, call.request.group_id.value_or(""));
}

inline void describe_share_group_offsets(
    guard<wire::describe_share_group_offsets_request, wire::describe_share_group_offsets_response>& call) {
  using response = wire::describe_share_group_offsets_response;
  std::set<std::string> describing_all;
  call.screen(call.request.groups, &response::groups, [&](const auto& query, auto& outcome) {
    if (!query.topics)
      describing_all.insert(query.group_id);
    return call.denial(op::describe, on::group, outcome.group_id = query.group_id);
  });
  call.amend([describing_all](response& found, const permissions& client) {
    for (auto& group : found.groups) {
      if (describing_all.contains(group.group_id))
        std::erase_if(group.topics,
                      [&](const auto& one) { return !client.has(op::describe, on::topic, one.topic_name); });
      for (auto& topic : group.topics)
        if (!client.check(op::describe, on::topic, topic.topic_name)) {
          fail_partitions(std::exchange(topic, {}), topic, denial_code(on::topic));
          topic.topic_id = {};
        }
    }
  });
}

inline void alter_share_group_offsets(
    guard<wire::alter_share_group_offsets_request, wire::alter_share_group_offsets_response>& call) {
  if (call.require(op::read, on::group, call.request.group_id))
    screen_topics(call, call.request.topics, &wire::alter_share_group_offsets_response::responses, op::read);
}

inline void delete_share_group_offsets(
    guard<wire::delete_share_group_offsets_request, wire::delete_share_group_offsets_response>& call) {
  if (call.require(op::remove, on::group, call.request.group_id))
    call.screen(call.request.topics, &wire::delete_share_group_offsets_response::responses,
                [&](const auto& topic, auto& outcome) {
                  return call.denial(op::read, on::topic, outcome.topic_name = topic.topic_name);
                });
}

} // namespace troupe::kafka::rules
