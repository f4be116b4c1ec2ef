// ConsumerGroupHeartbeat (key 68), versions 0 and 1 (KIP-848). A null field has not changed since the last heartbeat.
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

struct consumer_group_heartbeat_request {
  static constexpr auto api = api_key::consumer_group_heartbeat;
  static constexpr std::string_view label = "consumer_group_heartbeat_request";

  struct owned_topic {
    troupe::topic_id topic_id;
    std::vector<std::int32_t> partitions;

    bool operator==(const owned_topic&) const = default;
  };

  std::string group_id;
  std::string member_id;
  std::int32_t member_epoch = 0;
  std::optional<std::string> instance_id;
  std::optional<std::string> rack_id;
  std::int32_t rebalance_timeout_ms = -1;
  std::optional<std::vector<std::string>> subscribed_topic_names;
  std::optional<std::string> subscribed_topic_regex;
  std::optional<std::string> server_assignor;
  std::optional<std::vector<owned_topic>> topic_partitions;

  bool operator==(const consumer_group_heartbeat_request&) const = default;
};

template <class F>
void describe(F& f, consumer_group_heartbeat_request& m) {
  f("group_id", m.group_id);
  f("member_id", m.member_id);
  f("member_epoch", m.member_epoch);
  f("instance_id", m.instance_id);
  f("rack_id", m.rack_id);
  f("rebalance_timeout_ms", m.rebalance_timeout_ms);
  f("subscribed_topic_names", m.subscribed_topic_names);
  f("subscribed_topic_regex", m.subscribed_topic_regex, since(1));
  f("server_assignor", m.server_assignor);
  f("topic_partitions", m.topic_partitions);
}

template <class F>
void describe(F& f, consumer_group_heartbeat_request::owned_topic& m) {
  f("topic_id", m.topic_id);
  f("partitions", m.partitions);
}

struct consumer_group_heartbeat_response {
  static constexpr auto api = api_key::consumer_group_heartbeat;
  static constexpr std::string_view label = "consumer_group_heartbeat_response";

  struct member_assignment {
    std::vector<consumer_group_heartbeat_request::owned_topic> topic_partitions;

    bool operator==(const member_assignment&) const = default;
  };

  std::int32_t throttle_time_ms = 0;
  std::int16_t error_code = 0;
  std::optional<std::string> error_message;
  std::optional<std::string> member_id;
  std::int32_t member_epoch = 0;
  std::int32_t heartbeat_interval_ms = 0;
  std::optional<member_assignment> assignment;

  bool operator==(const consumer_group_heartbeat_response&) const = default;
};

template <class F>
void describe(F& f, consumer_group_heartbeat_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("member_id", m.member_id);
  f("member_epoch", m.member_epoch);
  f("heartbeat_interval_ms", m.heartbeat_interval_ms);
  f("assignment", m.assignment);
}

template <class F>
void describe(F& f, consumer_group_heartbeat_response::member_assignment& m) {
  f("topic_partitions", m.topic_partitions);
}

} // namespace troupe::wire
