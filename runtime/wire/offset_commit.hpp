// OffsetCommit (key 8), versions 2 to 10: how far a group has read. From version 10 on topics are named by their ids.
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

struct offset_commit_request {
  static constexpr auto api = api_key::offset_commit;
  static constexpr std::string_view label = "offset_commit_request";

  struct offset_commit_partition {
    std::int32_t partition_index = 0;
    std::int64_t committed_offset = 0;
    std::int32_t committed_leader_epoch = -1;
    std::optional<std::string> committed_metadata;

    bool operator==(const offset_commit_partition&) const = default;
  };
  struct offset_commit_topic {
    std::string name;
    troupe::topic_id topic_id;
    std::vector<offset_commit_partition> partitions;

    bool operator==(const offset_commit_topic&) const = default;
  };

  std::string group_id;
  std::int32_t generation_id_or_member_epoch = -1; // -1: from nobody of the group
  std::string member_id;
  std::optional<std::string> group_instance_id;
  std::int64_t retention_time_ms = -1;
  std::vector<offset_commit_topic> topics;
  std::int64_t link_version = 0; // Troupe's own; above 0 in the commits of a cluster link

  bool operator==(const offset_commit_request&) const = default;
};

template <class F>
void describe(F& f, offset_commit_request& m) {
  f("group_id", m.group_id);
  f("generation_id_or_member_epoch", m.generation_id_or_member_epoch);
  f("member_id", m.member_id);
  f("group_instance_id", m.group_instance_id, since(7));
  f("retention_time_ms", m.retention_time_ms, until(4));
  f("topics", m.topics);
  f("link_version", m.link_version, since(8).tagged(1000));
}

template <class F>
void describe(F& f, offset_commit_request::offset_commit_topic& m) {
  f("name", m.name, until(9));
  f("topic_id", m.topic_id, since(10));
  f("partitions", m.partitions);
}

template <class F>
void describe(F& f, offset_commit_request::offset_commit_partition& m) {
  f("partition_index", m.partition_index);
  f("committed_offset", m.committed_offset);
  f("committed_leader_epoch", m.committed_leader_epoch, since(6));
  f("committed_metadata", m.committed_metadata);
}

struct offset_commit_response {
  static constexpr auto api = api_key::offset_commit;
  static constexpr std::string_view label = "offset_commit_response";

  struct offset_commit_partition_response {
    std::int32_t partition_index = 0;
    std::int16_t error_code = 0;

    bool operator==(const offset_commit_partition_response&) const = default;
  };
  struct offset_commit_topic_response {
    std::string name;
    troupe::topic_id topic_id;
    std::vector<offset_commit_partition_response> partitions;

    bool operator==(const offset_commit_topic_response&) const = default;
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<offset_commit_topic_response> topics;

  bool operator==(const offset_commit_response&) const = default;
};

template <class F>
void describe(F& f, offset_commit_response& m) {
  f("throttle_time_ms", m.throttle_time_ms, since(3));
  f("topics", m.topics);
}

template <class F>
void describe(F& f, offset_commit_response::offset_commit_topic_response& m) {
  f("name", m.name, until(9));
  f("topic_id", m.topic_id, since(10));
  f("partitions", m.partitions);
}

template <class F>
void describe(F& f, offset_commit_response::offset_commit_partition_response& m) {
  f("partition_index", m.partition_index);
  f("error_code", m.error_code);
}

} // namespace troupe::wire
