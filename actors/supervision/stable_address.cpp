#include "actors/supervision/stable_address.hpp"

#include <mutex>

namespace troupe::supervision {

namespace {

class forwarder : public caf::monitorable_actor {
public:
  explicit forwarder(caf::actor_config& config) : caf::monitorable_actor(config) {}

  using caf::monitorable_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr message, caf::execution_unit* context) override {
    std::unique_lock lock{mutex_};
    auto target = target_;
    lock.unlock();
    if (target)
      target->enqueue(std::move(message), context);
  }

  void point_to(caf::actor target) {
    const std::lock_guard lock{mutex_};
    target_.swap(target);
  }

private:
  std::mutex mutex_;
  caf::actor target_;
};

} // namespace

stable_address::stable_address(caf::actor_system& system) {
  caf::actor_config config;
  forwarder_ =
      caf::make_actor<forwarder, caf::strong_actor_ptr>(system.next_actor_id(), system.node(), &system, config);
}

caf::actor stable_address::point_to(caf::actor target) {
  static_cast<forwarder*>(forwarder_->get())->point_to(target);
  return target;
}

} // namespace troupe::supervision
