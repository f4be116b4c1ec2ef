// A detached actor that saves wake-ups of its thread. A loop thread wakes it once for each round, and a worker may run
// it instead. Spawned without caf::detached, it is an ordinary actor.
#pragma once

#include "actors/scheduler/actor_status.hpp"
#include "actors/scheduler/blocking_section.hpp"
#include "actors/scheduler/loop_jobs.hpp"

#include <caf/all.hpp>
#include <caf/detail/private_thread.hpp>

namespace troupe {

template <class Base>
class threaded_actor : public Base {
public:
  explicit threaded_actor(caf::actor_config& config) : Base(config) {}

  using Base::enqueue;
  void enqueue(caf::mailbox_element_ptr message, caf::execution_unit* context) final {
    if (!message->mid.is_async() || !has_own_thread(this))
      return Base::enqueue(std::move(message), context);
    auto on_worker = is_worker(context) && runs_on_worker(message->content());
    if (this->mailbox().push_back(std::move(message)) != caf::intrusive::inbox_result::unblocked_reader)
      return;
    caf::intrusive_ptr_add_ref(this->ctrl());
    if (on_worker)
      context->exec_later(this);
    else
      after_round([this] { this->private_thread_->resume(); });
  }

protected:
  /// Whether the idle actor should run on the scheduler for this message of a worker, where it may block only in a
  /// blocking_section. Called on the sender's thread.
  virtual bool runs_on_worker(const caf::type_erased_tuple& content) const = 0;
};

} // namespace troupe
