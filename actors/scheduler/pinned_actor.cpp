#include "actors/scheduler/pinned_actor.hpp"

namespace troupe {

pinned_actor::pinned_actor(caf::actor_config& config, const loop_ptr& network, const loop_ptr& login)
    : caf::event_based_actor(config), network_(network), login_(login) {}

void pinned_actor::enqueue(caf::mailbox_element_ptr message, caf::execution_unit*) {
  waker unit{this, false};
  caf::scheduled_actor::enqueue(std::move(message), &unit);
}

void pinned_actor::launch(caf::execution_unit*, bool lazy, bool hide) {
  waker unit{this, false};
  caf::scheduled_actor::launch(&unit, lazy, hide);
}

void pinned_actor::send_from_network_thread(caf::atom_value message) {
  waker unit{this, !on_login_thread_.load(std::memory_order_relaxed)};
  caf::scheduled_actor::enqueue(caf::make_mailbox_element(nullptr, caf::make_message_id(), {}, message), &unit);
}

void pinned_actor::schedule() {
  run_on((on_login_thread_.load(std::memory_order_relaxed) ? login_ : network_).lock(), [this] { run(); });
}

void pinned_actor::run() {
  if (resume_for_a_turn(*this))
    schedule();
}

} // namespace troupe
