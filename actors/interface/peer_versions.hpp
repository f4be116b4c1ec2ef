// What a node announces about its release in the handshake.
#pragma once

#include "runtime/metadata/features.hpp"

#include <algorithm>

namespace troupe {

/// Versions of the protocol between nodes. A message is sent only to a peer that shares the version that added it.
namespace peer_protocol {
constexpr std::int16_t initial = 4;      ///< the first release
constexpr std::int16_t features = 5;     ///< version ranges in the handshake; the command update_features
constexpr std::int16_t release_0_3 = 6;  ///< messages that 0.2.0 cannot read
constexpr std::int16_t release_0_4 = 7;  ///< messages that 0.3.0 cannot read
constexpr std::int16_t release_0_5 = 8;  ///< messages that 0.4.0 cannot read
constexpr std::int16_t release_0_6 = 9;  ///< messages that 0.5.0 cannot read
constexpr std::int16_t release_0_7 = 10; ///< messages that 0.6.0 cannot read
constexpr std::int16_t release_0_8 = 11; ///< messages that 0.7.0 cannot read
constexpr std::int16_t release_0_9 = 12; ///< messages that 0.8.0 cannot read
constexpr std::int16_t latest = release_0_9;
} // namespace peer_protocol

/// The default is the first release, which announces nothing.
struct peer_versions {
  metadata::version_range protocol{peer_protocol::initial, peer_protocol::initial};
  metadata::feature_ranges features = metadata::initial_features();

  static peer_versions of_this_release() {
    return {{peer_protocol::initial, peer_protocol::latest}, metadata::supported_features()};
  }

  bool are_announced() const { return protocol.max >= peer_protocol::features; }

  /// The highest protocol version that both speak, if any.
  std::optional<std::int16_t> shared_protocol(const peer_versions& other) const {
    auto highest = std::min(protocol.max, other.protocol.max);
    return highest >= std::max(protocol.min, other.protocol.min) ? std::optional{highest} : std::nullopt;
  }

  friend bool operator==(const peer_versions&, const peer_versions&) = default;
};

} // namespace troupe
