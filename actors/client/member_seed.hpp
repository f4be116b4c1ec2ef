// The seed of a group member's id: repeatable in a simulation, and random otherwise.
#pragma once

#include "runtime/base/random.hpp"

#include <caf/all.hpp>
#include <caf/scheduler/test_coordinator.hpp>

namespace troupe::client {

inline std::uint64_t member_seed(caf::local_actor* self) {
  auto is_replayable = dynamic_cast<caf::scheduler::test_coordinator*>(&self->system().scheduler()) != nullptr;
  return is_replayable ? self->id() : system_seed();
}

} // namespace troupe::client
