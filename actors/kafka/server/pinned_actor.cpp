#include "actors/kafka/server/pinned_actor.hpp"

#include "actors/scheduler/loop_jobs.hpp"

namespace troupe::kafka {

pinned_actor::pinned_actor(caf::actor_config& config, const connection_threads& threads)
    : caf::event_based_actor(config), network_(threads.network), login_(threads.login) {}

void pinned_actor::enqueue(caf::mailbox_element_ptr message, caf::execution_unit*) {
  waker unit{this, false};
  caf::scheduled_actor::enqueue(std::move(message), &unit);
}

void pinned_actor::launch(caf::execution_unit*, bool lazy, bool hide) {
  waker unit{this, false};
  caf::scheduled_actor::launch(&unit, lazy, hide);
}

void pinned_actor::enqueue_from_network_thread(caf::mailbox_element_ptr message) {
  waker unit{this, !on_login_thread_.load(std::memory_order_relaxed)};
  caf::scheduled_actor::enqueue(std::move(message), &unit);
}

void pinned_actor::schedule() {
  run_on((on_login_thread_.load(std::memory_order_relaxed) ? login_ : network_).lock(), [this] { run(); });
}

void pinned_actor::run() {
  if (resume_for_a_turn(*this))
    schedule();
}

} // namespace troupe::kafka
