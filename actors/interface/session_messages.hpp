// What a session (one Kafka connection, or a native client) and the partitions say to each other. All of it stays
// inside a node; bytes are ref-counted and never copied on the way.
#pragma once

#include "runtime/base/bytes.hpp"
#include "runtime/base/list_offset.hpp"
#include "runtime/base/types.hpp"
#include "runtime/record/batch_warrant.hpp"
#include "runtime/record/transaction_marker.hpp"
#include <troupe/error.hpp>

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <caf/all.hpp>
#include <functional>

namespace troupe {

/// Tells a session which of its requests, and which part of that request, a reply belongs to.
struct request_tag {
  std::uint64_t request = 0; ///< counts the requests of the session
  std::uint32_t part = 0;    ///< the position of the partition in the request
};

/// A record of a refused batch, by its position in the batch (KIP-467).
struct refused_record {
  std::int32_t batch_index = 0;
  std::string message;
};

/// Answers append_request, once what its `acks` asked for is true.
struct append_reply {
  request_tag tag;
  errc code = errc::none;
  offset base_offset = no_offset;
  timestamp_ms log_append_time = no_timestamp; ///< only if the topic stamps records itself
  offset log_start = no_offset;
  std::string message;
  std::vector<refused_record> refused;
  bool has_new_producer = false; ///< the partition did not know the producer of this batch
};

/// True while the same request would get the same empty reply. Any thread may read it.
using idle_mark = std::shared_ptr<const std::atomic<bool>>;

/// Answers fetch_request at once.
struct fetch_reply {
  request_tag tag;
  errc code = errc::none;
  offset high_watermark = no_offset;
  offset log_start = no_offset;
  std::vector<bytes> batches; ///< whole batches, in order, from the offset asked for; compaction leaves gaps
  std::size_t size_bytes = 0;
  bool from_disk = false; ///< memory of its own, that nobody else holds
  bool has_more = false;  ///< there may be more to read at once
  std::string message;
  /// What lies before the offset asked for is not what the reader has read (fetch_request::last_epoch): of that epoch
  /// and those before it there is more or less here, up to this end. no_offset: it is the same, as far as can be told.
  leader_epoch diverging_epoch = no_leader_epoch;
  offset diverging_end = no_offset;
  /// The replica that the reader is to ask instead, for it stands in the reader's rack (KIP-392): no records come then.
  std::optional<node_id> nearest = {};
  offset last_stable = no_offset; ///< every transaction with records below it has ended
  /// With fetch_request::read_committed: the aborted transactions that may have records in `batches`, by first offset.
  std::vector<record::aborted_transaction> aborted = {};
  idle_mark idle = {}; ///< set in an empty reply that a fetch_wakeup will follow
};

/// May follow a fetch_reply (see fetch_request::wake_below_bytes): there is more to read now. Sent at most once.
struct fetch_wakeup {
  request_tag tag;
  topic_partition partition = {}; ///< set if the reply may have had an idle_mark
};

/// Answers list_offset_request.
struct list_offset_reply {
  request_tag tag;
  errc code = errc::none;
  offset found = no_offset; ///< -1: no record is that young
  timestamp_ms timestamp = no_timestamp;
  leader_epoch epoch = no_leader_epoch;
};

/// Answers epoch_end_request.
struct epoch_end_reply {
  request_tag tag;
  errc code = errc::none;
  leader_epoch epoch = no_leader_epoch;
  offset end_offset = no_offset;
};

/// Answers delete_records_request, once no crash can bring the records back.
struct delete_records_reply {
  request_tag tag;
  errc code = errc::none;
  offset low_watermark = no_offset; ///< where the log starts now
};

/// Answers partition_size_request.
struct partition_size_reply {
  request_tag tag;
  std::uint64_t size_bytes = 0; ///< of all batches that are kept, those in memory included
  offset log_end = {};
  offset log_start = {};
  std::vector<std::pair<leader_epoch, offset>> epochs = {};
};

/// An idempotent producer that a partition remembers.
struct active_producer {
  producer_id id;
  producer_epoch epoch;
  std::int32_t last_sequence = -1; ///< -1: not known
  timestamp_ms last_timestamp = no_timestamp;
  std::int32_t coordinator_epoch = -1;  ///< of its last marker
  offset transaction_start = no_offset; ///< of its open transaction
};

/// Answers active_producers_request.
struct active_producers_reply {
  request_tag tag;
  std::vector<active_producer> producers;
};

/// The receiving side of what administrators ask.
using partition_admin_client =
    caf::typed_actor<caf::reacts_to<delete_records_reply>, caf::reacts_to<partition_size_reply>,
                     caf::reacts_to<active_producers_reply>>;

/// The receiving side of a session.
using partition_client =
    caf::typed_actor<caf::reacts_to<append_reply>, caf::reacts_to<fetch_reply>, caf::reacts_to<fetch_wakeup>,
                     caf::reacts_to<list_offset_reply>, caf::reacts_to<epoch_end_reply>>;

/// Appends one record batch as a producer sent it.
struct append_request {
  request_tag tag;
  bytes batch; ///< the partition writes offset and epoch into it: nobody else may use it
  std::int16_t acks = -1;
  bool zstd_allowed = true; ///< false: the client's version of the protocol knows no zstd
  partition_client reply_to;
  leader_epoch current_epoch = no_leader_epoch; ///< refused if the partition is led in another one; -1: no check
  record::batch_warrant warrant{};              ///< only of a batch that was built in this process
  /// Required for a transactional batch: the leader verifies a transaction's first batch with this id's coordinator.
  std::string transactional_id = {};
  /// KIP-890. A batch adds the partition to its transaction; a marker has a higher epoch than the transaction it ends.
  bool transaction_v2 = false;
  /// Built by a coordinator: it may be a marker, or a transactional batch without sequence numbers.
  bool from_coordinator = false;
  std::uint64_t user = 0; ///< a memory::producer_pool::user_key
};

/// For all partitions of one request together: how much more may be read from disk.
using disk_allowance = std::shared_ptr<std::atomic<std::int64_t>>;

/// Reads from one partition, below the high watermark.
struct fetch_request {
  request_tag tag;
  offset from;
  leader_epoch current_epoch = no_leader_epoch; ///< -1: no check (KIP-320)
  std::uint32_t max_bytes = 0;
  bool at_least_one = false; ///< return the first batch whatever its size
  /// If less than this is returned, a fetch_wakeup follows when there is more; 0: never.
  std::uint32_t wake_below_bytes = 0;
  partition_client reply_to;
  bool any_replica = false; ///< a follower may answer, with what it knows to be committed (KIP-392)
  /// Of the record before `from`, as it was read; -1: no check. If the log has another history since, the reply has no
  /// records and says where that begins (KIP-320, KIP-595).
  leader_epoch last_epoch = no_leader_epoch;
  disk_allowance from_disk = nullptr; ///< null: whatever is asked for
  /// Where the reader stands. With it, a leader on another node may name a replica (fetch_reply::nearest).
  std::string client_rack = {};
  /// Called on the reader's thread. While it returns true, no large batch is loaded from disk: the reply is empty and
  /// the client retries. May be null.
  std::function<bool()> is_memory_tight = nullptr;
  bool read_committed = false; ///< read only below the last stable offset
  /// Called on the reader's thread: how many bytes it may load now. At 0 the reply is empty. May be null.
  std::function<std::size_t()> response_room = nullptr;
  bool is_counted = true; ///< in the partition's traffic metrics
  /// The reply waits for records that must be downloaded. Otherwise it is empty, and a fetch_wakeup follows.
  bool awaits_download = false;
  /// Despite `at_least_one`, a first batch that exceeds `max_bytes` or the allowance is not loaded from a segment. The
  /// reply is then empty, with `from_disk` and `has_more` set.
  bool defers_oversized_batch = false;
  bool accepts_file_ranges = false; ///< see segment_read::allows_file_ranges
};

struct list_offset_request {
  request_tag tag;
  std::int64_t timestamp = list_offset::latest;
  leader_epoch current_epoch = no_leader_epoch;
  partition_client reply_to;
  bool read_committed = false; ///< the log ends at the last stable offset
};

/// Where the records of a leader epoch end (OffsetForLeaderEpoch, KIP-320).
struct epoch_end_request {
  request_tag tag;
  leader_epoch current_epoch = no_leader_epoch;
  leader_epoch epoch;
  partition_client reply_to;
  bool starts_coordinator = false; ///< refuses the previous coordinator's writes that are not in the log yet
};

/// Deletes all records below an offset (DeleteRecords, KIP-107). Errors: offset_out_of_range, policy_violation (the
/// topic's cleanup.policy lacks "delete"), those of the disk, not_leader.
struct delete_records_request {
  request_tag tag;
  offset before = no_offset; ///< no_offset: all that are readable now
  partition_admin_client reply_to;
};

/// How much there is (DescribeLogDirs).
struct partition_size_request {
  request_tag tag;
  partition_admin_client reply_to;
  bool wants_epochs = false;
};

/// Which idempotent producers are remembered (DescribeProducers, KIP-664).
struct active_producers_request {
  request_tag tag;
  partition_admin_client reply_to;
};

/// What administrators may ask of a partition on the same node.
using partition_admin_actor =
    caf::typed_actor<caf::reacts_to<delete_records_request>, caf::reacts_to<partition_size_request>,
                     caf::reacts_to<active_producers_request>>;

/// What anybody may ask of a partition; the rest of its interface is in actors/partition.
using partition_actor = caf::typed_actor<caf::reacts_to<append_request>, caf::reacts_to<fetch_request>,
                                         caf::reacts_to<list_offset_request>, caf::reacts_to<epoch_end_request>>;

/// Reads a partition on a node that need not lead it. The reply goes where the request says.
struct replica_fetch {
  std::string topic;
  topic_partition partition;
  fetch_request request;
};

/// Stands for a node, with all the replicas that it has.
using replica_reader = caf::typed_actor<caf::reacts_to<replica_fetch>>;

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::append_reply)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::fetch_reply)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::fetch_wakeup)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::list_offset_reply)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::epoch_end_reply)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::delete_records_reply)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::partition_size_reply)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::active_producers_reply)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::append_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::fetch_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::replica_fetch)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::list_offset_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::epoch_end_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::delete_records_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::partition_size_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::active_producers_request)
