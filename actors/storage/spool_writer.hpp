// Carries out the writes of a spool, so that no partition waits for them.
#pragma once

#include "runtime/storage/spool/spool.hpp"

#include <caf/fwd.hpp>

namespace troupe {

/// Before any other actor uses the spool. Without `own_thread`, it runs on the scheduler.
caf::actor spawn_spool_writer(caf::actor_system& system, const std::shared_ptr<storage::spool>& spool, bool own_thread);

} // namespace troupe
