// The records of a share group in __consumer_offsets. The kinds are Troupe's own; group_records.hpp has the field
// types.
//
//     key       kind:int16 group:string, then member:string (10001) or topic:uuid partition:int32 (10002, 10003)
//     value     version:int16 = 0, then by kind
//       10000   group_epoch:int32
//       10001   rack:string? client_id:string client_host:string count:int32 topic:string*
//               epoch:int32 previous_epoch:int32 count:int32 { topic:uuid partition:int32 }
//       10002   state
//       10003   snapshot:bytes
//     state     leader_epoch:int32 owner:uint64 sequence:uint64 start:int64 finished:int64 runs:bytes
#pragma once

#include "runtime/base/cursor.hpp"
#include "runtime/coordinator/group_commands.hpp"
#include "runtime/coordinator/shard.hpp"

namespace troupe::coordinator {

class record_writer;

struct share_member {
  std::optional<std::string> rack;
  std::string client_id;
  std::string client_host;
  std::vector<std::string> topics; ///< sorted
  std::int32_t epoch = 0;
  std::int32_t previous_epoch = 0;
  partition_set assigned;
  friend bool operator==(const share_member&, const share_member&) = default;
};

struct share_snapshot_key {
  topic_partition of;
  friend auto operator<=>(const share_snapshot_key&, const share_snapshot_key&) = default;
};

/// The group itself, a member, a partition or its snapshot.
using share_key = std::variant<std::monostate, std::string, topic_partition, share_snapshot_key>;
/// A tombstone, then one alternative for each kind of key.
using share_value = std::variant<std::monostate, std::int32_t, share_member, share_state, std::string>;

struct share_record {
  std::string group;
  share_key key;
  share_value value;
  friend bool operator==(const share_record&, const share_record&) = default;
};

bool is_share_key(std::int16_t kind) noexcept;
encoded_record encode_share_record(const share_record& what);
/// Errors: malformed, unsupported_version.
result<share_record> decode_share_record(std::string_view key, std::optional<std::string_view> value);

void write_share_state(record_writer& to, const share_state& state);
share_state read_share_state(read_cursor& from);

} // namespace troupe::coordinator
