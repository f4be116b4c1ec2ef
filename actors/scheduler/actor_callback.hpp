// A call into an actor that needs no entry in its typed interface.
#pragma once

#include <chrono>
#include <utility>

#include <caf/all.hpp>

namespace troupe {

/// To CAF it is the response to a request. The actor keeps the handler and drops it when it terminates, so whatever the
/// handler captures is never destroyed on the clock's thread.
class actor_callback {
public:
  /// Only `self` may create one. It stays alive until the call.
  actor_callback(caf::scheduled_actor* self, caf::behavior handler)
      : actor_(self->ctrl()), id_(self->new_request_id(caf::message_priority::normal).response_id()) {
    if (self->getf(caf::abstract_actor::is_shutting_down_flag))
      actor_ = nullptr; // a response handler would keep it alive
    else
      self->add_multiplexed_response_handler(id_, std::move(handler));
  }

  /// Runs the handler with `argument` in the actor, unless that has terminated. Once, from any thread.
  template <class Argument>
  void call(Argument argument) const {
    if (actor_)
      actor_->enqueue(caf::make_mailbox_element(nullptr, id_, {}, argument), nullptr);
  }

  template <class Argument>
  void call_after(std::chrono::milliseconds delay, Argument argument) const {
    static_assert(std::is_trivially_copyable_v<Argument>, "a delayed message must not hold actors");
    if (!actor_)
      return;
    auto& clock = actor_->home_system->clock();
    clock.schedule_message(clock.now() + delay, actor_, caf::make_mailbox_element(nullptr, id_, {}, argument));
  }

private:
  caf::strong_actor_ptr actor_;
  caf::message_id id_;
};

} // namespace troupe
