// The messages of a link on the wire. Numbers are big-endian.
//
//   frame     = size:u32 kind:u8 session:u64 rest       size counts what follows it
//   hello     = (kind 0), or (kind 4) channels:u8 if that is above 0
//   piece     = (kind 1) service:u8 head_size:u32 message_size:u32 content
//   credit    = (kind 2) urgent_bytes:u64 bulk_bytes:u64
//   heartbeat = (kind 3) sent_ns:i64 is_answer:u8
#pragma once

#include "actors/peer/link_messages.hpp"

#include <variant>

namespace troupe::peer {

/// The index is the frame's kind.
using link_frame = std::variant<hello, piece, credit, heartbeat>;

constexpr std::size_t link_frame_max_bytes = 18 + piece_max_bytes;

/// The whole frame except a piece's content, which is sent from where it is.
bytes encode_frame_header(const link_frame& frame);
/// `body` is the frame without its size. A piece shares its memory. Errors: malformed.
result<link_frame> decode_frame(const bytes& body);

} // namespace troupe::peer
