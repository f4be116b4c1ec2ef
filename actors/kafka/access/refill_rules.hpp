// Who may refill a replica.
#pragma once

#include "actors/kafka/access/partition_errors.hpp"
#include "runtime/wire/refill_replica.hpp"

namespace troupe::kafka::rules {

inline void refill_replica(guard<wire::refill_replica_request, wire::refill_replica_response>& call) {
  call.require(op::alter, on::cluster);
}

} // namespace troupe::kafka::rules
