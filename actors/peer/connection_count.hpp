// How many TCP connections a node wants to each peer.
#pragma once

#include "actors/interface/threads.hpp"

#include <algorithm>
#include <cstdint>

namespace troupe::peer {

/// `configured` is the option peer_connections, where 0 stands for a number that suits the CPUs.
inline std::size_t connections_for(std::int32_t configured) {
  return configured > 0 ? static_cast<std::size_t>(configured) : std::clamp<std::size_t>(available_cpus() / 4, 1, 8);
}

} // namespace troupe::peer
