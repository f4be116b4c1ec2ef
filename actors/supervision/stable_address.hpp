// A handle that stays valid across the restarts of an actor, so that requests need not pass through its supervisor.
#pragma once

#include <caf/all.hpp>

namespace troupe::supervision {

/// Has no mailbox: the sender's thread puts each message straight into the mailbox of the current target. Messages are
/// dropped while no target runs.
class stable_address {
public:
  explicit stable_address(caf::actor_system& system);

  /// Returns `target`.
  caf::actor point_to(caf::actor target);

  /// Every target must implement `Handle`. Monitoring the handle does not monitor the target.
  template <class Handle>
  Handle as() const {
    return caf::actor_cast<Handle>(forwarder_);
  }

private:
  caf::strong_actor_ptr forwarder_;
};

} // namespace troupe::supervision
