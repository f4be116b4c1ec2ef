// ShareGroupHeartbeat (key 76) and ShareGroupDescribe (key 77), version 1 (KIP-932).
#pragma once

#include "runtime/wire/consumer_group_describe.hpp"
#include "runtime/wire/consumer_group_heartbeat.hpp"

namespace troupe::wire {

struct share_group_heartbeat_request {
  static constexpr auto api = api_key::share_group_heartbeat;
  static constexpr std::string_view label = "share_group_heartbeat_request";

  std::string group_id;
  std::string member_id;
  std::int32_t member_epoch = 0;
  std::optional<std::string> rack_id;
  std::optional<std::vector<std::string>> subscribed_topic_names;

  bool operator==(const share_group_heartbeat_request&) const = default;
};

template <class F>
void describe(F& f, share_group_heartbeat_request& m) {
  f("group_id", m.group_id);
  f("member_id", m.member_id);
  f("member_epoch", m.member_epoch);
  f("rack_id", m.rack_id);
  f("subscribed_topic_names", m.subscribed_topic_names);
}

struct share_group_heartbeat_response : consumer_group_heartbeat_response {
  static constexpr auto api = api_key::share_group_heartbeat;
  static constexpr std::string_view label = "share_group_heartbeat_response";
};

struct share_group_describe_request : consumer_group_describe_request {
  static constexpr auto api = api_key::share_group_describe;
  static constexpr std::string_view label = "share_group_describe_request";
};

struct share_group_member {
  std::string member_id;
  std::optional<std::string> rack_id;
  std::int32_t member_epoch = 0;
  std::string client_id;
  std::string client_host;
  std::vector<std::string> subscribed_topic_names;
  consumer_group_describe_response::member_assignment assignment;

  bool operator==(const share_group_member&) const = default;
};

template <class F>
void describe(F& f, share_group_member& m) {
  f("member_id", m.member_id);
  f("rack_id", m.rack_id);
  f("member_epoch", m.member_epoch);
  f("client_id", m.client_id);
  f("client_host", m.client_host);
  f("subscribed_topic_names", m.subscribed_topic_names);
  f("assignment", m.assignment);
}

struct described_share_group {
  std::int16_t error_code = 0;
  std::optional<std::string> error_message;
  std::string group_id;
  std::string group_state;
  std::int32_t group_epoch = 0;
  std::int32_t assignment_epoch = 0;
  std::string assignor_name;
  std::vector<share_group_member> members;
  std::int32_t authorized_operations = INT32_MIN;

  bool operator==(const described_share_group&) const = default;
};

template <class F>
void describe(F& f, described_share_group& m) {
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

struct share_group_describe_response {
  static constexpr auto api = api_key::share_group_describe;
  static constexpr std::string_view label = "share_group_describe_response";

  std::int32_t throttle_time_ms = 0;
  std::vector<described_share_group> groups;

  bool operator==(const share_group_describe_response&) const = default;
};

template <class F>
void describe(F& f, share_group_describe_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("groups", m.groups);
}

} // namespace troupe::wire
