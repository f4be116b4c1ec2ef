#include "actors/supervision/stable_address.hpp"

#include "actors/scheduler/direct_address.hpp"

#include <mutex>

namespace troupe::supervision {

struct stable_address::current_target {
  std::mutex mutex;
  caf::actor actor;
};

stable_address::stable_address(caf::actor_system& system)
    : target_(std::make_shared<current_target>()),
      forwarder_(direct_address(system, [target = target_](incoming_message& message) {
        std::unique_lock lock{target->mutex};
        auto actor = target->actor;
        lock.unlock();
        if (actor)
          message.forward_to(actor);
      })) {}

caf::actor stable_address::point_to(caf::actor target) {
  auto previous = target; // destroyed after the unlock
  const std::lock_guard lock{target_->mutex};
  target_->actor.swap(previous);
  return target;
}

} // namespace troupe::supervision
