// Changes the number of the scheduler's workers at run time.
#pragma once

#include <cstddef>

#include <caf/fwd.hpp>

namespace troupe {

/// Lets that many workers run at a time; 0 restores the initial number. Surplus threads sleep. Thread-safe.
/// False if `system` has another scheduler than standby_sharing, or if a thread cannot start.
bool set_worker_count(caf::actor_system& system, std::size_t workers);

} // namespace troupe
