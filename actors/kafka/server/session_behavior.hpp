// The message handlers of an actor that hosts a session.
#pragma once

#include "actors/interface/broker_view.hpp"
#include "actors/interface/controller_messages.hpp"

#include <utility>

namespace troupe::kafka {

template <class Interface>
struct handlers_of_interface;

template <template <class...> class List, class... Messages>
struct handlers_of_interface<caf::typed_actor<caf::typed_mpi<List<Messages>, caf::output_tuple<void>>...>> {
  template <class Message, class Deliver>
  static auto one(const Deliver& deliver) {
    return [deliver](Message& message) { deliver(message); };
  }

  template <class Behavior, class Deliver, class... Own>
  static Behavior make(const Deliver& deliver, Own... own) {
    return {std::move(own)..., one<Messages>(deliver)...};
  }
};

/// A behavior with the handlers `own` that calls `deliver(auto& message)` for every message of session_client.
template <class Behavior = caf::behavior, class Deliver, class... Own>
Behavior session_handlers(const Deliver& deliver, Own... own) {
  return handlers_of_interface<session_client>::make<Behavior>(deliver, std::move(own)...);
}

} // namespace troupe::kafka
