// The head of a peer message that carries part of a native client's Kafka connection.
//
//   kind:u8 to_broker:u8 stream:u64 sequence:u64 credit_bytes:u32 is_internal:u8 is_console:u8 host_size:u8 host
//   principal
#pragma once

#include "runtime/base/bytes.hpp"

#include <optional>
#include <string>

namespace troupe::client {

struct stream_head {
  std::uint8_t kind = 0;
  bool to_broker = false;
  std::uint64_t stream = 0;   ///< chosen by the client's node
  std::uint64_t sequence = 0; ///< per stream and direction; a gap closes the stream
  std::uint32_t credit_bytes = 0;
  bool is_internal = false; ///< this and the following identify the client in its first message
  std::string host{};
  std::string principal{};
  bool is_console = false;

  bool operator==(const stream_head&) const = default;
};

bytes write_stream_head(const stream_head& head);
std::optional<stream_head> read_stream_head(std::string_view data);

} // namespace troupe::client
