// The messages between sessions, partitions and transaction coordinators. A request may go unanswered if an actor dies,
// so every sender has a deadline.
#pragma once

#include "actors/interface/session_messages.hpp"
#include "runtime/coordinator/transaction/transaction_commands.hpp"

namespace troupe {

/// Answers transaction_request and verification_request.
struct transaction_reply {
  request_tag tag;
  errc code = errc::none;
  coordinator::transaction_result what = {};
};

using transaction_client = caf::typed_actor<caf::reacts_to<transaction_reply>>;

/// To the coordinator of a transactional id, which must be on this broker.
struct transaction_request {
  request_tag tag;
  std::string transactional_id;
  coordinator::transaction_command what;
  transaction_client reply_to;
};

using transaction_actor = caf::typed_actor<caf::reacts_to<transaction_request>>;

/// From a partition leader to the coordinator, on any broker: is the partition in this producer's open transaction?
struct verification_request {
  request_tag tag;
  std::string transactional_id;
  coordinator::producer_identity producer;
  topic_partition partition;
  bool adds_partition = false; ///< if it is not, add it (KIP-890)
  transaction_client reply_to;
};

/// Ends a transaction on one partition. An append_reply follows once all in-sync replicas have the marker.
struct marker_request {
  request_tag tag;
  topic_partition partition;
  record::transaction_marker marker;
  bool transaction_v2 = false; ///< see append_request
  partition_client reply_to;
  /// Set by the router. A delayed marker must not reach a later leadership, where it could end a later transaction.
  leader_epoch current_epoch = no_leader_epoch;
};

/// Delivers both requests to whichever broker they are for.
using transaction_router_actor = caf::typed_actor<caf::reacts_to<marker_request>, caf::reacts_to<verification_request>>;

/// The append that writes a marker.
inline append_request marker_append(const marker_request& request, timestamp_ms now) {
  append_request append{request.tag,          record::build_marker(request.marker, now), -1, true, request.reply_to,
                        request.current_epoch};
  append.transaction_v2 = request.transaction_v2;
  append.from_coordinator = true;
  return append;
}

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::transaction_reply)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::transaction_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::verification_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::marker_request)
