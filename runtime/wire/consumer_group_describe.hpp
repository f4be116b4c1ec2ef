// ConsumerGroupDescribe (key 69), versions 0 and 1. A member_type is 0 for a classic member and 1 for any other.
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

struct consumer_group_describe_request {
  static constexpr auto api = api_key::consumer_group_describe;
  static constexpr std::string_view label = "consumer_group_describe_request";

  std::vector<std::string> group_ids;
  bool include_authorized_operations = false;

  bool operator==(const consumer_group_describe_request&) const = default;
};

template <class F>
void describe(F& f, consumer_group_describe_request& m) {
  f("group_ids", m.group_ids);
  f("include_authorized_operations", m.include_authorized_operations);
}

struct consumer_group_describe_response {
  static constexpr auto api = api_key::consumer_group_describe;
  static constexpr std::string_view label = "consumer_group_describe_response";

  struct assigned_topic {
    troupe::topic_id topic_id;
    std::string topic_name;
    std::vector<std::int32_t> partitions;

    bool operator==(const assigned_topic&) const = default;
  };
  struct member_assignment {
    std::vector<assigned_topic> topic_partitions;

    bool operator==(const member_assignment&) const = default;
  };
  struct described_member {
    std::string member_id;
    std::optional<std::string> instance_id;
    std::optional<std::string> rack_id;
    std::int32_t member_epoch = 0;
    std::string client_id;
    std::string client_host;
    std::vector<std::string> subscribed_topic_names;
    std::optional<std::string> subscribed_topic_regex;
    member_assignment assignment;
    member_assignment target_assignment;
    std::int8_t member_type = -1;

    bool operator==(const described_member&) const = default;
  };
  struct described_group {
    std::int16_t error_code = 0;
    std::optional<std::string> error_message;
    std::string group_id;
    std::string group_state;
    std::int32_t group_epoch = 0;
    std::int32_t assignment_epoch = 0;
    std::string assignor_name;
    std::vector<described_member> members;
    std::int32_t authorized_operations = INT32_MIN;

    bool operator==(const described_group&) const = default;
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<described_group> groups;

  bool operator==(const consumer_group_describe_response&) const = default;
};

template <class F>
void describe(F& f, consumer_group_describe_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("groups", m.groups);
}

template <class F>
void describe(F& f, consumer_group_describe_response::assigned_topic& m) {
  f("topic_id", m.topic_id);
  f("topic_name", m.topic_name);
  f("partitions", m.partitions);
}

template <class F>
void describe(F& f, consumer_group_describe_response::member_assignment& m) {
  f("topic_partitions", m.topic_partitions);
}

template <class F>
void describe(F& f, consumer_group_describe_response::described_member& m) {
  f("member_id", m.member_id);
  f("instance_id", m.instance_id);
  f("rack_id", m.rack_id);
  f("member_epoch", m.member_epoch);
  f("client_id", m.client_id);
  f("client_host", m.client_host);
  f("subscribed_topic_names", m.subscribed_topic_names);
  f("subscribed_topic_regex", m.subscribed_topic_regex);
  f("assignment", m.assignment);
  f("target_assignment", m.target_assignment);
  f("member_type", m.member_type, since(1));
}

template <class F>
void describe(F& f, consumer_group_describe_response::described_group& m) {
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("group_id", m.group_id);
  f("group_state", m.group_state);
  f("group_epoch", m.group_epoch);
  f("assignment_epoch", m.assignment_epoch);
  f("assignor_name", m.assignor_name);
  f("members", m.members);
  f("authorized_operations", m.authorized_operations);
}

} // namespace troupe::wire
