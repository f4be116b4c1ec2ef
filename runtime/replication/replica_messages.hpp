// What followers and leaders of a partition say to each other, as bytes: the head of an envelope between nodes.
// Numbers are big-endian.
//
// clang-format off
//   replica_fetch    version u8 = 1 | kind u8 = 1 | topic 16 B | partition i32 | leader epoch i32 | round u64 |
//                    follower i32 | broker epoch i64 | offset i64 | last epoch i32 | durable end i64 |
//                    high watermark i64 | log start i64
//   replica_records  version u8 = 1 | kind u8 = 2 | topic 16 B | partition i32 | leader epoch i32 | round u64 |
//                    code u8 | high watermark i64 | log start i64 | diverging epoch i32 | diverging end i64 | batches u32 |
//                    size u32
//   repair_fetch     version u8 = 1 | kind u8 = 3 | topic 16 B | partition i32 | leader epoch i32 | round u64 |
//                    offset i64 | end i64 | max bytes u32
//   repair_records   version u8 = 1 | kind u8 = 4 | topic 16 B | partition i32 | leader epoch i32 | round u64 |
//                    code u8 | batches u32 | size u32
//   late_append      version u8 = 1 | kind u8 = 5 | topic 16 B | partition i32 | leader epoch i32 | round u64 |
//                    acks i16 | zstd u8
//   late_appended    version u8 = 1 | kind u8 = 6 | topic 16 B | partition i32 | leader epoch i32 | round u64 |
//                    code u8 | base offset i64 | append time i64 | log start i64
//   replicated_end   version u8 = 1 | kind u8 = 7 | topic 16 B | partition i32 | leader epoch i32 | round u64 = 0 |
//                    end i64
//   remembered_producers  version u8 = 1 | kind u8 = 11 | topic 16 B | partition i32 | leader epoch i32 | round u64 |
//                    end i64 | for each id, its difference from the previous one or from 0, as a varlong
//   producer_pressure  version u8 = 1 | kind u8 = 12 | topic 16 B | partition i32 | leader epoch i32 | round u64 = 0 |
//                    idle limit i64
//   eviction_request  version u8 = 1 | kind u8 = 13 | topic 16 B | partition i32 | leader epoch i32 | round u64 = 0 |
//                    end i64
// clang-format on
//
// Kinds 8 and 9 are a replica_fetch with fetch_mode stream and acknowledgement, and kind 10 is a replica_records that
// `continues`.
//
// The batches themselves follow in the envelope's body: `batches` of them, `size` bytes in all, uncopied.
// With offset_out_of_range, the body of a tiered partition is the storage::log_origin of the leader's log start.
#pragma once

#include "runtime/base/bytes.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/base/types.hpp"
#include "runtime/replication/epochs.hpp"
#include <troupe/error.hpp>

#include <cstdint>
#include <string_view>
#include <variant>
#include <vector>

namespace troupe::replication {

/// What one answer carries, unless its first batch alone is larger: all that came while a follower stored what it got
/// before.
constexpr std::size_t records_max_bytes = 4 * limits::mib;
/// The same for a replica that is behind. What it gets is often read for it alone.
constexpr std::size_t catch_up_max_bytes = 1 * limits::mib;

enum class fetch_mode : std::uint8_t {
  single,          ///< asks for one response
  stream,          ///< the leader may go on sending records in this round
  acknowledgement, ///< only tells the progress within a round that streams
};

/// Follower to leader: I have this much, what comes next? The leader answers once there is something.
struct replica_fetch {
  topic_partition partition;
  leader_epoch epoch;      ///< the leadership that the follower knows of
  std::uint64_t round = 0; ///< not 0; grows with every fetch of one life of the follower
  node_id follower;
  replication::broker_epoch broker_epoch;    ///< the follower's
  offset from;                               ///< its log end
  leader_epoch last_epoch = no_leader_epoch; ///< of its last record, also if that has expired; -1: unknown
  offset durable_end;                        ///< up to here its records are on disk
  offset high_watermark;                     ///< as far as it knows
  offset log_start;
  fetch_mode mode = fetch_mode::single;

  friend bool operator==(const replica_fetch&, const replica_fetch&) = default;
};

/// The numbers are those on the wire.
enum class replica_code : std::uint8_t {
  none = 0,                 // records
  diverged = 1,             // the follower's log is of another history behind the diverging end (KIP-595)
  offset_out_of_range = 2,  // the log begins behind what the follower has, or it asks beyond its end and has nothing
  fenced_leader_epoch = 3,  // the follower knows an older leadership
  unknown_leader_epoch = 4, // ... a newer one
  stale_broker_epoch = 5,   // the follower is of an earlier life of its node
  not_leader = 6,
  unknown_partition = 7, // ... or the follower is no replica of it
  failed = 8,            // the leader cannot read its log
  malformed = 9,         // the fetch contradicts itself
  ask_again = 10,        // unasked (round 0): whoever waits for an answer of this leadership asks anew
  marks = 11,            // a new high watermark or log start, and nothing else: the fetch waits on
  last_code = marks,
};

std::string_view name(replica_code code) noexcept;

/// Leader to follower.
struct replica_records {
  topic_partition partition;
  leader_epoch epoch;
  std::uint64_t round = 0; ///< that of the fetch; 0: nobody asked
  replica_code code = replica_code::none;
  offset high_watermark;
  offset log_start;
  epoch_end diverging; ///< with `diverged`: what the leader has up to the follower's last epoch
  std::uint32_t batches = 0;
  std::uint32_t size_bytes = 0;
  bool continues = false; ///< the next records come in the same round, without another fetch

  friend bool operator==(const replica_records&, const replica_records&) = default;
};

/// One replica to another, whatever their roles: what I had from here to there cannot be read any more.
struct repair_fetch {
  topic_partition partition;
  leader_epoch epoch;      ///< as far as it knows; means nothing else
  std::uint64_t round = 0; ///< not 0; comes back
  offset from;
  offset end;                  ///< behind what is wanted
  std::uint32_t max_bytes = 0; ///< unless the first batch alone is larger

  friend bool operator==(const repair_fetch&, const repair_fetch&) = default;
};

/// The answer: the first of these batches, or `failed`.
struct repair_records {
  topic_partition partition;
  leader_epoch epoch;
  std::uint64_t round = 0;
  replica_code code = replica_code::none;
  std::uint32_t batches = 0;
  std::uint32_t size_bytes = 0;

  friend bool operator==(const repair_records&, const repair_records&) = default;
};

/// The leader of before to the one of now: a producer that has not heard of you sent me the batch in the body.
struct late_append {
  topic_partition partition;
  leader_epoch epoch;
  std::uint64_t round = 0; ///< not 0; comes back
  std::int16_t acks = -1;  ///< -1 or 1
  bool zstd_allowed = true;

  friend bool operator==(const late_append&, const late_append&) = default;
};

/// The answer, once what `acks` asks for is true. `not_leader`: nothing was appended; `failed`: it was refused, or may
/// have been appended.
struct late_appended {
  topic_partition partition;
  leader_epoch epoch;
  std::uint64_t round = 0;
  replica_code code = replica_code::none;
  offset base_offset = no_offset;
  timestamp_ms append_time = no_timestamp;
  offset log_start = no_offset;

  friend bool operator==(const late_appended&, const late_appended&) = default;
};

/// Leader to follower, without a response: every replica has the log below `end`, so compaction may remove tombstones
/// and the markers of expired producers there. Since peer protocol 6.
struct replicated_end {
  topic_partition partition;
  leader_epoch epoch;
  offset end;

  friend bool operator==(const replicated_end&, const replicated_end&) = default;
};

/// Leader to follower, without a response: of the producers that wrote below `end`, the leader has forgotten all but
/// these. It arrives before the records from `end` on.
struct remembered_producers {
  topic_partition partition;
  leader_epoch epoch;
  std::uint64_t round = 0; ///< of a fetch which has shown that the follower's log is a prefix of the leader's
  offset end;
  std::vector<producer_id> ids; ///< ascending

  friend bool operator==(const remembered_producers&, const remembered_producers&) = default;
};

/// Follower to leader, without a response: the follower is short of memory, so the leader should forget the producers
/// that have been idle for this long.
struct producer_pressure {
  topic_partition partition;
  leader_epoch epoch;
  std::int64_t idle_limit_ms = 0;

  friend bool operator==(const producer_pressure&, const producer_pressure&) = default;
};

/// Follower to leader, without a response: the follower lacks the records below `end`, or needs their space, so the
/// leader should raise the partition's local start.
struct eviction_request {
  topic_partition partition;
  leader_epoch epoch;
  offset end;

  friend bool operator==(const eviction_request&, const eviction_request&) = default;
};

using replica_message =
    std::variant<replica_fetch, replica_records, repair_fetch, repair_records, late_append, late_appended,
                 replicated_end, remembered_producers, producer_pressure, eviction_request>;

bytes encode(const replica_fetch& message);
bytes encode(const replica_records& message);
bytes encode(const repair_fetch& message);
bytes encode(const repair_records& message);
bytes encode(const late_append& message);
bytes encode(const late_appended& message);
bytes encode(const replicated_end& message);
bytes encode(const remembered_producers& message);
bytes encode(const producer_pressure& message);
bytes encode(const eviction_request& message);

/// `body_size`: of the envelope's body, which must be as long as the head says. Errors: unsupported_version,
/// end_of_input, malformed.
result<replica_message> decode(std::string_view head, std::size_t body_size);
/// The partition that a message is about, without checking the rest of its head.
topic_partition partition_of_head(std::string_view head);

} // namespace troupe::replication
