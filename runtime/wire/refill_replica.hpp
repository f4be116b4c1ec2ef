// RefillReplica (key 16006), version 0, which only Troupe has: the receiving broker sets the log of one of its replicas
// aside, and fetches it again. It responds when the copy begins. The request needs Alter on the cluster.
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

struct refill_replica_request {
  static constexpr auto api = api_key::refill_replica;
  static constexpr std::string_view label = "refill_replica_request";

  std::string topic{};
  std::int32_t partition_index = 0;

  bool operator==(const refill_replica_request&) const = default;
};

template <class F>
void describe(F& f, refill_replica_request& m) {
  f("topic", m.topic);
  f("partition_index", m.partition_index);
}

struct refill_replica_response {
  static constexpr auto api = api_key::refill_replica;
  static constexpr std::string_view label = "refill_replica_response";

  std::int32_t throttle_time_ms = 0;
  std::int16_t error_code = 0;
  std::optional<std::string> error_message{};
  std::int32_t leader_epoch = -1; ///< the copy is complete when the replica is in sync in a later epoch

  bool operator==(const refill_replica_response&) const = default;
};

template <class F>
void describe(F& f, refill_replica_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("leader_epoch", m.leader_epoch);
}

} // namespace troupe::wire
