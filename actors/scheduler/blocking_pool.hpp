// The threads of the process for code that may block, such as handlers. A job never waits for another: the pool grows
// while all its threads are busy, and shrinks when they are idle.
#pragma once

#include <functional>

#include <caf/all.hpp>

namespace troupe {

/// `system` is not destroyed before the job has returned.
void run_blocking(caf::actor_system& system, std::function<void()> job);

/// Gives a thread that may be spinning the lowest priority. One of the pool ends after its job.
void demote_thread(int kernel_id);

/// An actor that runs on the pool, and so may block without having a thread of its own.
class pooled_actor : public caf::event_based_actor {
public:
  explicit pooled_actor(caf::actor_config& config) : caf::event_based_actor(config) {}

  using caf::event_based_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr message, caf::execution_unit* sender) override;
  void launch(caf::execution_unit* parent, bool lazy, bool hide) override;
};

} // namespace troupe
