// DescribeShareGroupOffsets (key 90), versions 0 and 1; AlterShareGroupOffsets (91) and DeleteShareGroupOffsets (92),
// version 0.
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

struct share_offsets_topic_query {
  std::string topic_name;
  std::vector<std::int32_t> partitions;

  bool operator==(const share_offsets_topic_query&) const = default;
};

template <class F>
void describe(F& f, share_offsets_topic_query& m) {
  f("topic_name", m.topic_name);
  f("partitions", m.partitions);
}

struct share_offsets_query {
  std::string group_id;
  std::optional<std::vector<share_offsets_topic_query>> topics;

  bool operator==(const share_offsets_query&) const = default;
};

template <class F>
void describe(F& f, share_offsets_query& m) {
  f("group_id", m.group_id);
  f("topics", m.topics);
}

struct describe_share_group_offsets_request {
  static constexpr auto api = api_key::describe_share_group_offsets;
  static constexpr std::string_view label = "describe_share_group_offsets_request";

  std::vector<share_offsets_query> groups;
  bool include_failures = false; ///< Troupe's

  bool operator==(const describe_share_group_offsets_request&) const = default;
};

template <class F>
void describe(F& f, describe_share_group_offsets_request& m) {
  f("groups", m.groups);
  f("include_failures", m.include_failures, since(0).tagged(10'000));
}

struct share_partition_offset {
  std::int32_t partition_index = 0;
  std::int64_t start_offset = -1;
  std::int32_t leader_epoch = 0;
  std::int64_t lag = -1;
  std::int16_t error_code = 0;
  std::optional<std::string> error_message;
  // Troupe's, with include_failures.
  std::int64_t failed = -1;
  std::int64_t discarded = 0;
  std::int64_t discarded_at_ms = -1;
  std::int64_t waiting = 0;
  std::int64_t waiting_since_ms = -1;
  std::int64_t lost = 0;
  std::int64_t lost_at_ms = -1;
  std::int64_t spent_below = -1; ///< this and the next are as in share::spent_records
  std::int64_t spent_failed_at_ms = -1;

  bool operator==(const share_partition_offset&) const = default;
};

template <class F>
void describe(F& f, share_partition_offset& m) {
  f("partition_index", m.partition_index);
  f("start_offset", m.start_offset);
  f("leader_epoch", m.leader_epoch);
  f("lag", m.lag, since(1));
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("failed", m.failed, since(0).tagged(10'000), -1);
  f("discarded", m.discarded, since(0).tagged(10'001));
  f("discarded_at_ms", m.discarded_at_ms, since(0).tagged(10'002), -1);
  f("waiting", m.waiting, since(0).tagged(10'003));
  f("waiting_since_ms", m.waiting_since_ms, since(0).tagged(10'004), -1);
  f("lost", m.lost, since(0).tagged(10'005));
  f("lost_at_ms", m.lost_at_ms, since(0).tagged(10'006), -1);
  f("spent_below", m.spent_below, since(0).tagged(10'007), -1);
  f("spent_failed_at_ms", m.spent_failed_at_ms, since(0).tagged(10'008), -1);
}

struct share_topic_offsets {
  std::string topic_name;
  troupe::topic_id topic_id;
  std::vector<share_partition_offset> partitions;

  bool operator==(const share_topic_offsets&) const = default;
};

template <class F>
void describe(F& f, share_topic_offsets& m) {
  f("topic_name", m.topic_name);
  f("topic_id", m.topic_id);
  f("partitions", m.partitions);
}

struct share_group_offsets {
  std::string group_id;
  std::vector<share_topic_offsets> topics;
  std::int16_t error_code = 0;
  std::optional<std::string> error_message;
  std::int64_t time_ms = -1; ///< Troupe's, with include_failures: the broker's clock, if it reports spent records

  bool operator==(const share_group_offsets&) const = default;
};

template <class F>
void describe(F& f, share_group_offsets& m) {
  f("group_id", m.group_id);
  f("topics", m.topics);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("time_ms", m.time_ms, since(0).tagged(10'000), -1);
}

struct describe_share_group_offsets_response {
  static constexpr auto api = api_key::describe_share_group_offsets;
  static constexpr std::string_view label = "describe_share_group_offsets_response";

  std::int32_t throttle_time_ms = 0;
  std::vector<share_group_offsets> groups;

  bool operator==(const describe_share_group_offsets_response&) const = default;
};

template <class F>
void describe(F& f, describe_share_group_offsets_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("groups", m.groups);
}

struct new_share_offset {
  std::int32_t partition_index = 0;
  std::int64_t start_offset = 0;

  bool operator==(const new_share_offset&) const = default;
};

template <class F>
void describe(F& f, new_share_offset& m) {
  f("partition_index", m.partition_index);
  f("start_offset", m.start_offset);
}

struct new_share_topic_offsets {
  std::string topic_name;
  std::vector<new_share_offset> partitions;

  bool operator==(const new_share_topic_offsets&) const = default;
};

template <class F>
void describe(F& f, new_share_topic_offsets& m) {
  f("topic_name", m.topic_name);
  f("partitions", m.partitions);
}

struct alter_share_group_offsets_request {
  static constexpr auto api = api_key::alter_share_group_offsets;
  static constexpr std::string_view label = "alter_share_group_offsets_request";

  std::string group_id;
  std::vector<new_share_topic_offsets> topics;

  bool operator==(const alter_share_group_offsets_request&) const = default;
};

template <class F>
void describe(F& f, alter_share_group_offsets_request& m) {
  f("group_id", m.group_id);
  f("topics", m.topics);
}

struct altered_share_partition {
  std::int32_t partition_index = 0;
  std::int16_t error_code = 0;
  std::optional<std::string> error_message;

  bool operator==(const altered_share_partition&) const = default;
};

template <class F>
void describe(F& f, altered_share_partition& m) {
  f("partition_index", m.partition_index);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
}

struct altered_share_topic {
  std::string topic_name;
  troupe::topic_id topic_id;
  std::vector<altered_share_partition> partitions;

  bool operator==(const altered_share_topic&) const = default;
};

template <class F>
void describe(F& f, altered_share_topic& m) {
  f("topic_name", m.topic_name);
  f("topic_id", m.topic_id);
  f("partitions", m.partitions);
}

struct alter_share_group_offsets_response {
  static constexpr auto api = api_key::alter_share_group_offsets;
  static constexpr std::string_view label = "alter_share_group_offsets_response";

  std::int32_t throttle_time_ms = 0;
  std::int16_t error_code = 0;
  std::optional<std::string> error_message;
  std::vector<altered_share_topic> responses;

  bool operator==(const alter_share_group_offsets_response&) const = default;
};

template <class F>
void describe(F& f, alter_share_group_offsets_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("responses", m.responses);
}

struct share_topic_name {
  std::string topic_name;

  bool operator==(const share_topic_name&) const = default;
};

template <class F>
void describe(F& f, share_topic_name& m) {
  f("topic_name", m.topic_name);
}

struct delete_share_group_offsets_request {
  static constexpr auto api = api_key::delete_share_group_offsets;
  static constexpr std::string_view label = "delete_share_group_offsets_request";

  std::string group_id;
  std::vector<share_topic_name> topics;

  bool operator==(const delete_share_group_offsets_request&) const = default;
};

template <class F>
void describe(F& f, delete_share_group_offsets_request& m) {
  f("group_id", m.group_id);
  f("topics", m.topics);
}

struct deleted_share_topic {
  std::string topic_name;
  troupe::topic_id topic_id;
  std::int16_t error_code = 0;
  std::optional<std::string> error_message;

  bool operator==(const deleted_share_topic&) const = default;
};

template <class F>
void describe(F& f, deleted_share_topic& m) {
  f("topic_name", m.topic_name);
  f("topic_id", m.topic_id);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
}

struct delete_share_group_offsets_response {
  static constexpr auto api = api_key::delete_share_group_offsets;
  static constexpr std::string_view label = "delete_share_group_offsets_response";

  std::int32_t throttle_time_ms = 0;
  std::int16_t error_code = 0;
  std::optional<std::string> error_message;
  std::vector<deleted_share_topic> responses;

  bool operator==(const delete_share_group_offsets_response&) const = default;
};

template <class F>
void describe(F& f, delete_share_group_offsets_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("responses", m.responses);
}

} // namespace troupe::wire
