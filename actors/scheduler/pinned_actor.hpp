// An actor that runs on the thread that watches its socket instead of on the scheduler, which saves two thread hops for
// each request.
#pragma once

#include "actors/scheduler/loop_jobs.hpp"

#include <atomic>

#include <caf/all.hpp>

namespace troupe {

class pinned_actor : public caf::event_based_actor {
public:
  /// The caller keeps both threads running until the actor has terminated.
  pinned_actor(caf::actor_config& config, const loop_ptr& network, const loop_ptr& login);

  using caf::event_based_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr message, caf::execution_unit* sender) override;
  void launch(caf::execution_unit* parent, bool lazy, bool hide) override;

  /// For socket callbacks on the network thread: runs the actor within the call, if it is idle and belongs there.
  void send_from_network_thread(caf::atom_value message);

  /// Takes effect when the actor is next scheduled.
  void use_login_thread(bool use) noexcept { on_login_thread_.store(use, std::memory_order_relaxed); }

private:
  /// CAF calls this when a message has woken the actor.
  class waker final : public caf::execution_unit {
  public:
    waker(pinned_actor* actor, bool runs_inline) : actor_(actor), runs_inline_(runs_inline) {}
    void exec_later(caf::resumable*) override { runs_inline_ ? actor_->run() : actor_->schedule(); }

  private:
    pinned_actor* actor_;
    bool runs_inline_;
  };

  void schedule();
  void run();

  // Weak, because a timer may keep the object long after the actor has terminated.
  const std::weak_ptr<net::event_loop> network_;
  const std::weak_ptr<net::event_loop> login_;
  std::atomic<bool> on_login_thread_{false};
};

} // namespace troupe
