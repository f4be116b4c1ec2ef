// A supervisor whose address also takes messages for its children. While it is idle, the sender's thread puts them
// straight into the child's mailbox. Otherwise they queue behind its own work, such as a change of leadership, so a
// child sees the same order as if the supervisor had forwarded everything.
#pragma once

#include "actors/supervision/latest_value.hpp"

#include <caf/all.hpp>

namespace troupe::supervision {

/// `Router::forward(routes, content)` sends the message to a child, or returns false to leave it to the supervisor.
template <class Base, class Router>
class routing_actor : public Base {
public:
  explicit routing_actor(caf::actor_config& config) : Base(config) {}

  /// The supervisor sets them in the handler that changes its children.
  latest_value<typename Router::routes> routes;

  using Base::enqueue;
  void enqueue(caf::mailbox_element_ptr message, caf::execution_unit* context) override {
    // A mailbox is blocked only when every earlier message has been handled.
    auto current = this->mailbox().blocked() ? routes.get() : nullptr;
    if (!current || !Router::forward(*current, message->content()))
      Base::enqueue(std::move(message), context);
    else if (message->sender && message->mid.is_request())
      message->sender->enqueue(this->ctrl(), message->mid.response_id(), caf::message{}, context);
  }
};

} // namespace troupe::supervision
