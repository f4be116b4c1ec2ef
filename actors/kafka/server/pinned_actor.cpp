#include "actors/kafka/server/pinned_actor.hpp"

namespace troupe::kafka {

namespace {

/// Then the thread's other connections get their turn.
constexpr std::size_t messages_per_turn = 256;

} // namespace

pinned_actor::pinned_actor(caf::actor_config& config, connection_threads threads)
    : caf::event_based_actor(config), threads_(std::move(threads)) {}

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
  // A copy: the actor may terminate on that thread before post() has returned.
  auto loop = on_login_thread_.load(std::memory_order_relaxed) ? threads_.login : threads_.network;
  loop->post([this] { run(); });
}

// CAF took a reference when it woke the actor.
void pinned_actor::run() {
  if (resume(home_system().dummy_execution_unit(), messages_per_turn) == resume_later)
    schedule();
  else
    intrusive_ptr_release_impl();
}

} // namespace troupe::kafka
