// What an actor may ask about its own scheduling.
#pragma once

#include <caf/scheduled_actor.hpp>

namespace troupe {

/// False if the message that `self` is handling is the last one for now.
inline bool has_waiting_messages(caf::scheduled_actor* self) { return !self->mailbox().empty(); }

/// Whether `self` was spawned with caf::detached.
inline bool has_own_thread(const caf::abstract_actor* self) {
  return self->getf(caf::abstract_actor::is_detached_flag);
}

} // namespace troupe
