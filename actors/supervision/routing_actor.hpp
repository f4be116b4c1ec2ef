// A supervisor whose address also takes messages for its children. While it is idle, the sender's thread puts them
// straight into the child's mailbox. Otherwise they queue behind its own work, such as a change of leadership, so a
// child sees the same order as if the supervisor had forwarded everything.
#pragma once

#include "actors/scheduler/intercepting_actor.hpp"
#include "actors/supervision/latest_value.hpp"

#include <caf/all.hpp>

namespace troupe::supervision {

/// `Router::forward(routes, content)` sends the message to a child, or returns false to leave it to the supervisor.
template <class Base, class Router>
class routing_actor : public intercepting_actor<Base> {
public:
  explicit routing_actor(caf::actor_config& config) : intercepting_actor<Base>(config) {}

  /// The supervisor sets them in the handler that changes its children.
  latest_value<typename Router::routes> routes;

private:
  void intercept(incoming_message& message) override {
    auto current = this->is_idle() ? routes.get() : nullptr;
    if (current && Router::forward(*current, message.content()))
      this->acknowledge(message);
    else
      this->admit(message);
  }
};

} // namespace troupe::supervision
