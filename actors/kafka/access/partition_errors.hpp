// Reports an error for every partition of a topic in a request, whatever the API calls its fields.
#pragma once

#include "actors/kafka/access/guard.hpp"

namespace troupe::kafka::rules {

using op = acl_operation;
using on = acl_resource;

auto& name_field(auto& topic) {
  if constexpr (requires { topic.name; })
    return topic.name;
  else if constexpr (requires { topic.topic_name; })
    return topic.topic_name;
  else
    return topic.topic;
}

auto& partitions_field(auto& topic) {
  if constexpr (requires { topic.partitions; })
    return topic.partitions;
  else if constexpr (requires { topic.partition_indexes; })
    return topic.partition_indexes;
  else if constexpr (requires { topic.partition_data; })
    return topic.partition_data;
  else
    return topic.partition_responses;
}

auto& index_field(auto& partition) {
  if constexpr (requires { partition.partition_index; })
    return partition.partition_index;
  else if constexpr (requires { partition.partition_id; })
    return partition.partition_id;
  else if constexpr (requires { partition.partition; })
    return partition.partition;
  else if constexpr (requires { partition.index; })
    return partition.index;
  else
    return partition;
}

void fail_partitions(const auto& topic, auto& outcome, std::int16_t code) {
  name_field(outcome) = name_field(topic);
  if constexpr (requires { topic.topic_id; })
    outcome.topic_id = topic.topic_id;
  for (const auto& partition : partitions_field(topic)) {
    auto& failed = partitions_field(outcome).emplace_back();
    index_field(failed) = index_field(partition);
    set_error(failed, code);
    if constexpr (requires { failed.base_offset; })
      failed.base_offset = -1;
    if constexpr (requires { failed.low_watermark; })
      failed.low_watermark = -1;
  }
}

void fail_topics(const auto& topics, auto& outcomes, std::int16_t code) {
  for (const auto& topic : topics)
    fail_partitions(topic, outcomes.emplace_back(), code);
}

/// The topic's name, looked up if it is given by id. Null for an unknown id.
const std::string* resolve_name(const permissions& client, const auto& topic) {
  if constexpr (requires { topic.topic_id; })
    if (!topic.topic_id.is_zero()) {
      auto* found = client.image().find_topic(topic.topic_id);
      return found ? &found->name : nullptr;
    }
  return &name_field(topic);
}

/// Removes the topics on which the client lacks the permission.
void screen_topics(auto& call, auto& topics, auto results, op operation) {
  call.screen(topics, results, [&](const auto& topic, auto& outcome) {
    auto* name = resolve_name(call.client, topic);
    auto code = name ? call.denial(operation, on::topic, *name) : wire::number(wire::error_code::unknown_topic_id);
    if (code != 0)
      fail_partitions(topic, outcome, code);
    return code;
  });
}

} // namespace troupe::kafka::rules
