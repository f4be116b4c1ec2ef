// The control batch that ends a transaction on a partition (KIP-98). It has one record:
//
//   key    version i16 = 0 | type i16 (0: abort, 1: commit)
//   value  version i16 = 0 | coordinator epoch i32
#pragma once

#include "runtime/base/bytes.hpp"
#include "runtime/base/types.hpp"

#include <optional>

namespace troupe::record {

class batch_view;

struct transaction_marker {
  producer_id producer = no_producer_id;
  producer_epoch epoch{-1};
  bool commits = false;
  std::int32_t coordinator_epoch = -1; ///< the leader epoch of the coordinator's partition

  friend bool operator==(const transaction_marker&, const transaction_marker&) = default;
};

/// A reader drops the transactional batches of `producer` from `first_offset` up to its next abort marker.
struct aborted_transaction {
  producer_id producer;
  offset first_offset;

  friend bool operator==(const aborted_transaction&, const aborted_transaction&) = default;
};

bytes build_marker(const transaction_marker& marker, timestamp_ms now);

/// Nothing if the batch is not a well-formed commit or abort marker.
std::optional<transaction_marker> marker_of(const batch_view& batch);

} // namespace troupe::record
