// An address without a mailbox, so that messages reach their actor without passing through its supervisor.
#pragma once

#include "actors/scheduler/incoming_message.hpp"

#include <functional>
#include <utility>

namespace troupe {

namespace detail {

template <class Handler>
class direct_actor final : public caf::monitorable_actor {
public:
  direct_actor(caf::actor_config& config, Handler handler)
      : caf::monitorable_actor(config), handler_(std::move(handler)) {}

  using caf::monitorable_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr element, caf::execution_unit* context) override {
    incoming_message message{std::move(element), context};
    handler_(message);
  }

private:
  const Handler handler_;
};

} // namespace detail

/// Sending to the result calls `handler(incoming_message&)` on the sender's thread, so it must be thread-safe.
template <class Handle = caf::actor, class Handler>
Handle direct_address(caf::actor_system& system, Handler handler) {
  caf::actor_config config;
  return caf::actor_cast<Handle>(caf::make_actor<detail::direct_actor<Handler>, caf::strong_actor_ptr>(
      system.next_actor_id(), system.node(), &system, config, std::move(handler)));
}

/// A direct_address for one type of message. It drops all others.
template <class Request>
caf::typed_actor<caf::reacts_to<Request>> routing_address(caf::actor_system& system,
                                                          std::function<void(Request&)> route) {
  return direct_address<caf::typed_actor<caf::reacts_to<Request>>>(
      system, [route = std::move(route)](incoming_message& incoming) {
        if (auto message = incoming.take_content(); message.match_elements<Request>())
          route(message.get_mutable_as<Request>(0));
      });
}

} // namespace troupe
