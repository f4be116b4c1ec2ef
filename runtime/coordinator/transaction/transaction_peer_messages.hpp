// What brokers send each other about transactions. Numbers are big-endian.
//
//   message       kind i16 | request u64 | verification or marker or response
//   verification  (kind 0) target | adds u8 | transactional id: length i16, bytes
//   marker        (kind 1) target | commits u8 | coordinator epoch i32 | KIP-890 u8 | leader epoch i32
//   response      (kind 2) errc u8 | coordinator epoch i32
//   target        topic 16 B | partition i32 | producer id i64 | producer epoch i16
#pragma once

#include "runtime/coordinator/transaction/transaction_commands.hpp"
#include "runtime/record/transaction_marker.hpp"
#include <troupe/error.hpp>

namespace troupe::coordinator {

struct peer_verification {
  topic_partition partition;
  producer_identity producer;
  bool adds_partition = false;
  std::string transactional_id;

  friend bool operator==(const peer_verification&, const peer_verification&) = default;
};

struct peer_marker {
  topic_partition partition;
  record::transaction_marker marker;
  bool transaction_v2 = false;
  leader_epoch current_epoch;

  friend bool operator==(const peer_marker&, const peer_marker&) = default;
};

struct peer_response {
  errc code = errc::none;
  std::int32_t coordinator_epoch = -1; ///< of a verification

  friend bool operator==(const peer_response&, const peer_response&) = default;
};

struct transaction_peer_message {
  std::uint64_t request = 0;
  std::variant<peer_verification, peer_marker, peer_response> what;

  friend bool operator==(const transaction_peer_message&, const transaction_peer_message&) = default;
};

bytes encode_peer_message(const transaction_peer_message& message);

/// Error: malformed.
result<transaction_peer_message> decode_peer_message(std::string_view data);

} // namespace troupe::coordinator
