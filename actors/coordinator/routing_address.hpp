// An address without a mailbox, so that requests reach their actor without passing through its supervisor.
#pragma once

#include <functional>
#include <utility>

#include <caf/all.hpp>

namespace troupe {

namespace detail {

template <class Request>
class request_router : public caf::monitorable_actor {
public:
  request_router(caf::actor_config& config, std::function<void(Request&)> route)
      : caf::monitorable_actor(config), route_(std::move(route)) {}

  using caf::monitorable_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr element, caf::execution_unit*) override {
    if (auto message = element->move_content_to_message(); message.match_elements<Request>())
      route_(message.get_mutable_as<Request>(0));
  }

private:
  std::function<void(Request&)> route_;
};

} // namespace detail

/// Sending a request to the result calls `route` on the sender's thread, so `route` must be thread-safe.
template <class Request>
caf::typed_actor<caf::reacts_to<Request>> routing_address(caf::actor_system& system,
                                                          std::function<void(Request&)> route) {
  caf::actor_config config;
  return caf::actor_cast<caf::typed_actor<caf::reacts_to<Request>>>(
      caf::make_actor<detail::request_router<Request>, caf::strong_actor_ptr>(system.next_actor_id(), system.node(),
                                                                              &system, config, std::move(route)));
}

} // namespace troupe
