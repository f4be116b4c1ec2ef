// The time, as the coordinators' cores take it.
#pragma once

#include "runtime/base/clock.hpp"
#include "runtime/coordinator/shard.hpp"

namespace troupe {

inline coordinator::moment moment_of(const clock_port& clock) {
  return {clock.monotonic_ns() / ns_per_ms, clock.wall()};
}

} // namespace troupe
