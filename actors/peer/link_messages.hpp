// What two links say to each other. link_frames.hpp has the encoding.
#pragma once

#include "actors/interface/peer_messages.hpp"
#include "runtime/base/limits.hpp"

#include <vector>

namespace troupe::peer {

/// Of a piece's bytes: what is longer goes in several pieces, so that others get in between.
constexpr std::size_t piece_max_bytes = 240 * limits::kib;

/// Bytes that were not copied on the way in, and are in one range when they have come.
struct piece_bytes {
  std::vector<bytes> parts;

  std::size_t size() const noexcept {
    std::size_t sum = 0;
    for (auto& part : parts)
      sum += part.size();
    return sum;
  }
};

/// The first message of each side: names the connection, so that nothing of an older one is taken for new.
struct hello {
  std::uint64_t session = 0;
  std::uint8_t channels = 0; ///< how many further connections the sender wants
};

/// A message of a lane, or a part of one; those of a lane come in order.
struct piece {
  std::uint64_t session = 0;
  std::uint8_t service = 0;
  /// Of the whole message, in its first piece; 0 in others.
  std::uint32_t head_size = 0;
  std::uint32_t message_size = 0; ///< head and body
  piece_bytes content;
};

/// That many bytes of each lane's window may be sent again.
struct credit {
  std::uint64_t session = 0;
  std::uint64_t urgent_bytes = 0;
  std::uint64_t bulk_bytes = 0;
};

/// Comes each interval, so that silence means something; sent back once, as it came, with `is_answer`.
struct heartbeat {
  std::uint64_t session = 0;
  std::int64_t sent_ns = 0;
  bool is_answer = false;
};

} // namespace troupe::peer
