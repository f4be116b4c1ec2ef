// Monitors an actor through a weak handle.
#pragma once

#include <caf/all.hpp>

namespace troupe::supervision {

/// Use this instead of `self->monitor(address)`, which reads a destroyed actor if the last strong handle is gone.
/// In that case `self` gets a down_msg with exit_reason::unknown. Does nothing for a null address.
inline void monitor_address(caf::local_actor* self, const caf::actor_addr& address) {
  if (auto actor = caf::actor_cast<caf::actor>(address))
    self->monitor(actor);
  else if (address)
    caf::anon_send(caf::actor_cast<caf::actor>(self), caf::down_msg{address, caf::exit_reason::unknown});
}

} // namespace troupe::supervision
