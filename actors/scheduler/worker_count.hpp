// Changes the number of the scheduler's workers at run time, and tells what a worker runs.
#pragma once

#include <cstddef>

#include <caf/fwd.hpp>

namespace troupe {

/// Lets that many workers run at a time; 0 restores the initial number. Surplus threads sleep. Thread-safe.
/// False if `system` has another scheduler than standby_sharing, or if a thread cannot start.
bool set_worker_count(caf::actor_system& system, std::size_t workers);

/// Lets a standby thread work instead of a worker that will never finish its job. Thread-safe.
void replace_stuck_worker(caf::actor_system& system);

/// Identifies the job of the calling thread; null if that is not a worker of standby_sharing. Async-signal-safe.
const void* running_job() noexcept;
/// What running_job() returns while a worker runs this actor.
const void* job_of(const caf::actor& actor);

} // namespace troupe
