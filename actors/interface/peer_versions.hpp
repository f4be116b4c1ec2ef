// What a node announces about its release in the handshake.
#pragma once

#include "runtime/metadata/features.hpp"

#include <algorithm>
#include <string_view>

namespace troupe {

/// Versions of the protocol between nodes. A message is sent only to a peer that shares the version that added it.
namespace peer_protocol {
/// That of the previous release: a rolling upgrade starts from no older one.
constexpr std::int16_t lowest = 12;
constexpr std::int16_t latest = 12;
/// The oldest release that speaks `lowest`.
constexpr std::string_view release_of_lowest = "0.9.0";
} // namespace peer_protocol

/// The default is this release.
struct peer_versions {
  metadata::version_range protocol{peer_protocol::lowest, peer_protocol::latest};
  metadata::feature_ranges features = metadata::supported_features();

  /// The highest protocol version that both speak, if any.
  std::optional<std::int16_t> shared_protocol(const peer_versions& other) const {
    auto highest = std::min(protocol.max, other.protocol.max);
    return highest >= std::max(protocol.min, other.protocol.min) ? std::optional{highest} : std::nullopt;
  }

  friend bool operator==(const peer_versions&, const peer_versions&) = default;
};

} // namespace troupe
