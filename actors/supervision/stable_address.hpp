// A handle that stays valid across the restarts of an actor, so that requests need not pass through its supervisor.
#pragma once

#include <memory>

#include <caf/all.hpp>

namespace troupe::supervision {

/// A direct_address: the sender's thread puts each message straight into the mailbox of the current target. Messages
/// are dropped while no target runs.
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
  struct current_target;

  std::shared_ptr<current_target> target_;
  caf::actor forwarder_;
};

} // namespace troupe::supervision
