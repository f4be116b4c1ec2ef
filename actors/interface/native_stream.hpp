// The byte stream between a client inside a node and a broker: a Kafka connection without a socket.
#pragma once

#include "runtime/base/bytes.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/base/types.hpp"
#include "runtime/security/principal.hpp"

#include <caf/all.hpp>

namespace troupe {

class metadata_watch;

/// A client stops writing when this many bytes await credit.
constexpr std::size_t stream_window_bytes = limits::mib;

/// To a node's native listener. The client gets `opened` or `closed`, and then talks to the sender of that frame.
struct open_stream {
  node_id broker{-1}; ///< -1: any
  security::principal principal{};
  caf::actor client{};
  std::weak_ptr<const metadata_watch> watch{}; ///< served by this node for as long as `client` lives
};

struct stream_frame {
  /// `open` travels only between nodes.
  enum class kind : std::uint8_t { open, opened, data, credit, closed };

  kind what = kind::data;
  bytes data{}; ///< of `closed`: the reason
  std::uint32_t credit_bytes = 0;

  static stream_frame closing(std::string_view why) { return {kind::closed, bytes::copy_of(why)}; }
};

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::open_stream)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::stream_frame)
