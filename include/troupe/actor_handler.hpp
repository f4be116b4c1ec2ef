// A CAF actor as a handler.
//
//     caf::behavior shout(caf::event_based_actor*) {
//       return {[](const troupe::message& line, troupe::context& context) { context.send("loud", line.forwarded()); }};
//     }
//     application.add("shout", troupe::actor_handler(shout));
//
// The actor gets one request (message, context) at a time. It may use the context until it responds, which it can defer
// with a response promise or delegate to another actor. An error response, an exception or its exit fails the record.
// It runs on the actor system's scheduler, so it must not block.
#pragma once

#include <troupe/handler.hpp>

#include <caf/all.hpp>

namespace troupe {

namespace detail {

struct spawning_handler final : any_handler {
  std::function<caf::actor(caf::actor_system&)> spawn;
};

} // namespace detail

/// Each handler is the actor that spawn(system) returns, typed or not.
template <std::invocable<caf::actor_system&> Spawn>
handler_type actor_handler_from(Spawn spawn) {
  auto make = [spawn = std::move(spawn)] {
    auto made = std::make_unique<detail::spawning_handler>();
    made->spawn = [spawn](caf::actor_system& system) { return caf::actor_cast<caf::actor>(spawn(system)); };
    return made;
  };
  return {std::move(make), false};
}

/// Each handler is system.spawn(behavior, arguments...).
template <class Behavior, class... Arguments>
handler_type actor_handler(Behavior behavior, Arguments... arguments) {
  return actor_handler_from([=](caf::actor_system& system) { return system.spawn(behavior, arguments...); });
}

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::message)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::context)
