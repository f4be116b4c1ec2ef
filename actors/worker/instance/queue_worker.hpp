// One instance of a queue: a share consumer, a handler, and a producer for what the handler sends.
//
//     acquire a batch -> one call per record -> flush() -> all outputs are written -> acknowledge and acquire ...
//
// After finish_work it handles what it has acquired and leaves the group. However it ends, its records are released.
#pragma once

#include "actors/worker/instance/instance.hpp"

namespace troupe::worker {

/// Uses `actor`, `number` and `history` of the settings.
caf::actor spawn_queue_worker(caf::actor_system& system, instance_settings settings);

} // namespace troupe::worker
