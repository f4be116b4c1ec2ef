// Serves a broker's reads from the object store, apart from the readers of its disks so that it delays none of them.
#pragma once

#include "actors/tier/tier_service.hpp"

namespace troupe {

/// `clock` outlives the actor.
tier_reader_actor spawn_tier_reader(caf::actor_system& system, std::shared_ptr<tier_resources> resources,
                                    const clock_port& clock);

} // namespace troupe
