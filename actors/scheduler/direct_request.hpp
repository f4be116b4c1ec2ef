// A request whose response is handled on the thread that gives it, before the responding actor continues.
#pragma once

#include "actors/scheduler/direct_address.hpp"

namespace troupe {

/// `on_response(caf::message)` must be thread-safe. A failure is a message with one caf::error.
template <class Handler>
void request_directly(caf::scheduled_actor* self, const caf::actor& to, caf::message request, Handler on_response) {
  auto sender = direct_address<caf::strong_actor_ptr>(
      self->system(),
      [handle = std::move(on_response)](incoming_message& response) { handle(response.take_content()); });
  to->enqueue(std::move(sender), self->new_request_id(caf::message_priority::normal), std::move(request),
              self->context());
}

} // namespace troupe
