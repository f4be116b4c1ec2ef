// What the coordinators of groups store: the records of __consumer_offsets, in Kafka's own formats, so that tools which
// read that topic read it here, too.
//
//     key     version:int16 = 1, group:string topic:string partition:int32      an offset
//             version:int16 = 2, group:string                                   a generation of a group
//     value   offset      version:int16 = 4, offset:int64 leader_epoch:int32 metadata:short_text committed_at:int64
//                         tags: 0 topic_id:uuid; 10000 expires_at:int64; 10001 link_version:int64;
//                         10002 logical_time:int64 (the last three are Troupe's own, and other readers skip them)
//             generation  version:int16 = 3, protocol_type:string generation:int32 protocol:string? leader:string?
//                         since:int64 count:int32 member*
//     member  id:string instance:string? client_id:string client_host:string rebalance_timeout:int32
//             session_timeout:int32 subscription:bytes assignment:bytes
//     string  size:int16, the bytes; -1 where "?" allows none.   bytes  size:int32, the bytes
//     short_text  size + 1:uvarint, the bytes.   tags  count:uvarint { tag:uvarint size:uvarint, the bytes }
//
// A record without a value says that there is nothing under the key any more. Older versions are read as well.
#pragma once

#include "runtime/coordinator/consumer/consumer_records.hpp"
#include "runtime/coordinator/group_commands.hpp"
#include "runtime/coordinator/shard.hpp"
#include "runtime/coordinator/share/share_records.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace troupe::coordinator {

struct stored_offset {
  offset at;
  leader_epoch epoch = no_leader_epoch;
  std::string metadata;
  timestamp_ms committed_at = no_timestamp;
  topic_id topic = {};                      ///< zero: not known, as older versions did not store it
  timestamp_ms expires_at = no_timestamp;   ///< set if the commit gave its own retention time
  std::int64_t link_version = -1;           ///< commit_offsets::link_version
  timestamp_ms logical_time = no_timestamp; ///< cluster_catalog::logical_time() at the commit

  /// What is compared with the time of a cluster link's repair or failback.
  timestamp_ms link_time() const { return logical_time == no_timestamp ? committed_at : logical_time; }
  friend bool operator==(const stored_offset&, const stored_offset&) = default;
};

struct offset_record {
  std::string group;
  partition_name of;
  std::optional<stored_offset> value;
  friend bool operator==(const offset_record&, const offset_record&) = default;
};

struct stored_member {
  member_name who;
  std::string client_id;
  std::string client_host;
  std::int32_t rebalance_timeout_ms = 0;
  std::int32_t session_timeout_ms = 0;
  bytes subscription; ///< what it said of itself in the group's protocol
  bytes assignment;
  friend bool operator==(const stored_member&, const stored_member&) = default;
};

/// A group as it was when its leader had assigned, or when its last member had gone.
struct stored_generation {
  std::string protocol_type;
  std::int32_t generation = 0;
  std::optional<std::string> protocol;
  std::optional<std::string> leader;
  timestamp_ms since = no_timestamp;
  std::vector<stored_member> members;
  friend bool operator==(const stored_generation&, const stored_generation&) = default;
};

struct generation_record {
  std::string group;
  std::optional<stored_generation> value;
  friend bool operator==(const generation_record&, const generation_record&) = default;
};

using group_record = std::variant<offset_record, generation_record, consumer_record, share_record>;

/// Whether it is of a kind that passes through a change_queue.
inline bool is_queued(const group_record& what) {
  return std::holds_alternative<consumer_record>(what) || std::holds_alternative<share_record>(what);
}

encoded_record encode(const group_record& what);
/// Nothing: a record of another kind, which concerns nobody here. Errors: malformed, unsupported_version.
result<std::optional<group_record>> decode(std::string_view key, std::optional<std::string_view> value);

/// The topics that a member of a "consumer" group reads, by what it says of itself; nothing where that is no
/// subscription.
std::optional<std::vector<std::string>> subscribed_topics(std::string_view subscription);

} // namespace troupe::coordinator
