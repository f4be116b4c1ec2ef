// What nodes exchange once a second to compare their clocks and their metadata. Since peer protocol 8.
#pragma once

#include "runtime/base/bytes.hpp"
#include <troupe/error.hpp>

namespace troupe::monitoring {

/// The fields are encoded in this order, big-endian.
struct peer_probe {
  bool is_response = false;
  std::int64_t sent_ms = 0; ///< since the requester's boot; the response repeats it
  std::int64_t wall_ms = 0; ///< of the responder's machine
  /// The version of the responder's metadata if the requester is fenced in it, or 0.
  std::uint64_t fenced_in = 0;
};

bytes encode(const peer_probe& probe);
result<peer_probe> decode_peer_probe(std::string_view message);

} // namespace troupe::monitoring
