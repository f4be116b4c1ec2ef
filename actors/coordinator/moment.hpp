// The time, as the coordinators' cores take it.
#pragma once

#include "runtime/base/clock.hpp"
#include "runtime/coordinator/shard.hpp"

namespace troupe {

inline coordinator::moment moment_of(const clock_port& clock) {
  auto wall = clock.wall();
  return {clock.monotonic_ns() / ns_per_ms, wall, wall - clock.expiry_wall()};
}

} // namespace troupe
