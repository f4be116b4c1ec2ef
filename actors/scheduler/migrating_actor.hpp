// An actor that runs on a loop thread where that saves a thread hop, and otherwise on the scheduler. Only the thread
// differs: it has one mailbox and handles one message at a time. Its handlers must not block.
#pragma once

#include "actors/scheduler/loop_jobs.hpp"

#include <caf/all.hpp>

namespace troupe {

/// Where an idle actor runs when a message wakes it. Without such a loop, it runs on the scheduler.
enum class wake_on : std::uint8_t {
  scheduler,
  sending_loop, ///< which becomes its home; unless the round is full
  home_loop,    ///< unless the round is full
  home_loop_always,
};

/// `Policy::of(content)` gives a message's wake_on.
template <class Base, class Policy>
class migrating_actor : public Base {
public:
  explicit migrating_actor(caf::actor_config& config) : Base(config) {}

  /// Only for the actor itself.
  void set_home(const loop_ptr& loop) { home_ = loop; }

  using Base::enqueue;
  void enqueue(caf::mailbox_element_ptr message, caf::execution_unit*) override {
    waker unit{this, Policy::of(message->content())};
    Base::enqueue(std::move(message), &unit);
  }

private:
  class waker final : public caf::execution_unit {
  public:
    waker(migrating_actor* actor, wake_on where) : actor_(actor), where_(where) {}
    void exec_later(caf::resumable*) override { actor_->wake(where_); }

  private:
    migrating_actor* actor_;
    wake_on where_;
  };

  // Only the sender that has unblocked the mailbox gets here, while the actor does not run, so home_ needs no lock.
  void wake(wake_on where) {
    if (where == wake_on::sending_loop)
      home_ = current_loop();
    auto loop = where == wake_on::scheduler ? nullptr : home_.lock();
    auto turn = [this, where] {
      if (resume_for_a_turn(*this))
        wake(where == wake_on::home_loop_always ? where : wake_on::scheduler);
    };
    if (!loop)
      this->home_system().scheduler().enqueue(this);
    else if (where == wake_on::home_loop_always || round_has_room())
      run_on(std::move(loop), turn);
    else
      run_on_worker(this->home_system(), turn);
  }

  std::weak_ptr<net::event_loop> home_;
};

} // namespace troupe
