// A member of a share group (KIP-932): an actor that acquires records for one worker actor.
//
//     auto consumer = client::spawn_share_consumer(system, cluster, {.group_id = "mailers", .topics = {"mail"}}, self);
//     self->send(*consumer, client::acquire_records{10});
//     ... behavior of self:
//       [self](const client::records_acquired& got) {
//         client::acquire_records next{10};
//         for (const auto& one : got.records) {
//           use(one.record->value);
//           next.acknowledgements.push_back({one.id, client::acknowledge_type::accept});
//         }
//         self->send(got.from, std::move(next));
//       }
//
// When the worker terminates, the consumer closes itself, which releases the worker's records. For handlers, see
// cluster::work() in <troupe/cluster.hpp>.
#pragma once

#include <troupe/group_member.hpp>
#include <troupe/share_types.hpp>

namespace troupe::client {

/// Fetches until there are records. Each broker is asked for up to `max_records`, so a records_acquired may follow from
/// each. Kafka 4.1 rounds the number up to whole batches.
struct acquire_records {
  std::int32_t max_records = 500;
  std::vector<acknowledgement> acknowledgements{}; ///< sent with the fetch, which saves a round trip
  /// For a worker with few places for long jobs: the id of the last record that it has received, or 0. Then
  /// `max_records` is the total of all later records. The brokers are asked in turn, for every partition of the
  /// assigned topics, so that no record waits for a busy member.
  std::optional<std::uint64_t> total_after{};
  /// This and the next apply only with `total_after`. Apache Kafka, and Troupe before 0.9.0, ignore them.
  retry_order order = retry_order::by_partition;
  /// A postponed record is spent once it has had as many deliveries as the delivery limit. Those whose last failure was
  /// at or after this time, by the brokers' clocks, are not acquired.
  std::optional<timestamp_ms> skips_spent_since{};
};

/// Sent at once, or after the fetch that is in flight to the same broker.
struct acknowledge_records {
  std::vector<acknowledgement> acknowledgements{};
};

/// Cancels acquire_records. The response follows the records of all fetches in flight and the outcome of all earlier
/// acknowledgements. Drain before you close: records that are released unseen still use up a delivery.
struct drain_share_consumer {};
struct share_consumer_drained {};

/// Sends the remaining acknowledgements, releases all other records, leaves the group and terminates the consumer.
struct close_share_consumer {
  std::int64_t timeout_ms = 30'000;
  /// The released records do not use up a delivery. Apache Kafka, and Troupe before 0.7.0, ignore this.
  bool undoes_deliveries = false;
};
struct share_consumer_closed {};

using share_consumer_actor = caf::typed_actor<caf::reacts_to<acquire_records>, caf::reacts_to<acknowledge_records>,
                                              caf::replies_to<drain_share_consumer>::with<share_consumer_drained>,
                                              caf::replies_to<close_share_consumer>::with<share_consumer_closed>>;

struct records_acquired {
  std::vector<acquired_record> records{}; ///< never empty
  share_consumer_actor from{};
};

/// Some records may be delivered again, because their lock, connection or leader was lost. The consumer continues.
struct acknowledgement_failed {
  error why{};
};

/// After group_failed the consumer acquires nothing more; close it. Causes include permission_denied,
/// authentication_failed, unsupported_version, group_full, and group_not_found for a group of another type.
using share_worker = caf::typed_actor<caf::reacts_to<records_acquired>, caf::reacts_to<acknowledgement_failed>,
                                      caf::reacts_to<group_failed>>;

/// An exit message ends the consumer at once: it drops unsent acknowledgements and closes its connections, which
/// releases its records. Errors as those of check().
result<share_consumer_actor> spawn_share_consumer(caf::actor_system& system, const cluster_access& cluster,
                                                  share_options options, const share_worker& worker);

} // namespace troupe::client

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::acquire_records)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::acknowledge_records)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::drain_share_consumer)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::share_consumer_drained)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::close_share_consumer)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::share_consumer_closed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::records_acquired)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::acknowledgement_failed)
