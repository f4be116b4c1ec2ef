// The options, records and acknowledgements of a share consumer. Names and defaults are Kafka's unless noted.
// On Troupe, its group reads committed records unless it sets share.isolation.level.
#pragma once

#include <troupe/record_batch.hpp>

#include <atomic>
#include <memory>

namespace troupe::client {

struct share_options {
  std::string group_id{};
  std::vector<std::string> topics{}; ///< they need not exist yet
  /// Also subscribes to every topic whose whole name matches this RE2 expression, except Kafka's internal topics.
  std::string topic_pattern{};
  /// Empty: random. A consumer that reuses the id of a crashed one takes over its partitions and releases its records,
  /// without waiting for timeouts. Use a UUID in base64, in one consumer at a time.
  std::string member_id{};
  /// Renews the locks of all unacknowledged records. Kafka's clients do not, and its brokers support it since 4.2.
  bool renew_locks = false;

  std::int32_t fetch_max_bytes = 4 << 20; ///< per broker; a single batch may be larger. Kafka's default is 50 MiB
  std::int32_t fetch_max_wait_ms = 500;
  bool check_crcs = true;
  std::int64_t request_timeout_ms = 30'000;
  std::int64_t retry_backoff_ms = 100; ///< retries start after 10 ms and slow down to this
  /// Asks the brokers for acquired_record::postponed. A record that a member has released is then fetched singly.
  /// The consumer counts as a worker of Troupe, so its group keeps failed records in GROUP-failed by default.
  bool postpones = false;
  /// A partition for which the group has no start offset begins at its first record, whatever share.auto.offset.reset
  /// says. Apache Kafka, and Troupe before 0.9.0, ignore this and the next option.
  bool starts_at_earliest = false;
  /// With `postpones`: the worker handles several records at a time, so its death may be the fault of any of them. A
  /// record whose `delivery_count` is 1 is then delivered once more, even if it has reached the delivery limit.
  bool runs_in_parallel = false;
  /// As `starts_at_earliest`, but only if the group does not set share.auto.offset.reset. Apache Kafka, and Troupe up
  /// to 0.9.0, ignore it.
  bool defaults_to_earliest = false;
};

/// Whether postponed records or the others are acquired first.
enum class retry_order : std::int8_t {
  by_partition,  ///< each partition gives postponed records a tenth of its members' time
  retries_first, ///< each partition offers its postponed records before its others
  new_first,     ///< postponed records are acquired only once no broker has had any other
};

/// Error invalid_argument: the detail names the option.
result<void> check(const share_options& options);

/// A record that is locked for this consumer.
struct acquired_record {
  std::uint64_t id = 0;            ///< of this delivery; never 0
  std::int16_t delivery_count = 0; ///< 1 for the first delivery
  record_batch batch;              ///< owns the bytes and names the partition. Its other records may not be acquired
  record_batch::iterator record;   ///< `record->value`
  std::shared_ptr<const std::atomic<bool>> lock_lost{};
  /// With share_options::postpones: the deliveries before those that `delivery_count` counts. -1 if the broker cannot
  /// postpone records, as Apache Kafka, or Troupe below metadata.version 14.
  std::int32_t postponed = -1;
  std::int64_t failing_ms = 0; ///< since it was first postponed
  /// The sum of its pauses so far. 0 if the group sets a delivery limit, which then ends the retries, and on Apache
  /// Kafka and Troupe up to 0.9.0.
  std::int64_t paused_ms = 0;

  /// Counts all its deliveries from 1, also those before it was postponed.
  std::int32_t attempt() const { return delivery_count + (postponed > 0 ? postponed : 0); }
  /// The session has ended or the partition has another leader. The record is delivered again, so it need not be
  /// handled, and acknowledging it fails. An expired lock is noticed only with `renew_locks`.
  bool has_lost_lock() const { return lock_lost && *lock_lost; }
};

enum class acknowledge_type : std::int8_t {
  accept = 1,
  release, ///< deliver it again, up to the group's delivery limit
  reject,  ///< never deliver it again
  renew,   ///< restart its lock; it needs another acknowledgement later
  // These two are only for a record whose `postponed` is not -1.
  /// Deliver it again after the group's back-off, or after a pause that doubles from a second to a minute. Its
  /// `delivery_count` restarts, and only a delivery limit that the group itself sets can end these retries.
  postpone = 100,
  abandon, ///< it fails as if it had reached the delivery limit
};

struct acknowledgement {
  std::uint64_t id = 0; ///< of an acquired_record
  acknowledge_type type = acknowledge_type::accept;
  /// Why the record has failed. Troupe adds the first 1,024 bytes to its dead letter. Apache Kafka ignores it.
  std::string error{};
};

} // namespace troupe::client
