// Hands work to other threads in batches. Waking a thread costs more than a small request does, so a loop thread first
// finishes all jobs that are ready, a round, and then wakes each other thread once.
#pragma once

#include "runtime/net/event_loop.hpp"

#include <caf/fwd.hpp>

namespace troupe {

using loop_ptr = std::shared_ptr<net::event_loop>;

/// Runs the loop on the calling thread. `lease` becomes its current_loop().
void run_loop(net::event_loop& loop, std::weak_ptr<net::event_loop> lease);
/// Empty unless the caller is a loop thread. The thread does not end while the pointer is locked.
const std::weak_ptr<net::event_loop>& current_loop();

/// Runs `job` on the loop's thread, never within this call. Jobs from one thread keep their order.
void run_on(loop_ptr loop, std::function<void()> job);
/// Calls `wake` on this thread when its round or wakeup_batch ends, or at once outside both.
void after_round(std::function<void()> wake);
/// Counts an actor that could also run on the scheduler. False once the round has enough to be worth waking workers.
bool round_has_room();
/// Runs `job` on a worker, in one round with other jobs of this round. Only after round_has_room() has returned false.
void run_on_worker(caf::actor_system& system, std::function<void()> job);
/// Lets an actor that CAF has woken handle some messages. True if it has more, and must be scheduled again.
bool resume_for_a_turn(caf::scheduled_actor& actor);

/// Makes its lifetime a round, on a thread that runs no loop. The thread must not block meanwhile.
class wakeup_batch {
public:
  wakeup_batch();
  ~wakeup_batch();
  wakeup_batch(const wakeup_batch&) = delete;
  wakeup_batch& operator=(const wakeup_batch&) = delete;

private:
  bool is_outermost_;
};

} // namespace troupe
