// A CAF actor as a handler.
//
//     caf::behavior shout(caf::event_based_actor*) {
//       return {[](const troupe::message& line, troupe::context& context) { context.send("loud", line.forwarded()); }};
//     }
//     application.add("shout", troupe::actor_handler(shout));
//
// The actor gets one request at a time:
//
//     (const troupe::message&, troupe::context&)    a record, or the result of a durable call
//     (const troupe::timer&, troupe::context&)      a stored timer; likewise a troupe::window
//     (const troupe::started&, troupe::context&)    first, if it is a source: an [[actor]] without inputs
//
// It may use the context until it responds, which it can defer with a response promise or delegate to another actor. A
// response that is text or a number is the reply to an ask; for other types, respond with troupe::encoded(value). An
// error response, an exception or its exit fails the call. It runs on the scheduler, so it must not block.
//
// troupe::request() keeps the call open for its continuation. Using a context after its call throws std::logic_error.
// To test the actor without a cluster, see <troupe/test_handler.hpp>.
#pragma once

#include "actors/scheduler/caf_mistakes.hpp"

#include <troupe/handler.hpp>

#include <caf/all.hpp>

namespace troupe {

struct started {
  /// Each message to it comes back as a request, with a context as its last argument. A request() to it is answered
  /// after that call, and before its commit.
  caf::actor turns;
};

/// As a response, it has the effect of retry_later. Throwing that works too, but ends the actor, which is spawned
/// again.
caf::error retry_error(const std::string& why, std::chrono::milliseconds delay = {});

/// Lets retry_later and decode_error keep their meaning when `self` throws them. actor_handler() does this itself.
void pass_exceptions(caf::scheduled_actor* self);

namespace detail {

/// Prepares an actor that was spawned with caf::lazy_init, and lets it initialize.
caf::actor wake_handler(caf::actor lazy);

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
  if constexpr (detail::spawnable_with<Behavior, Arguments...>) {
    return actor_handler_from([=](caf::actor_system& system) {
      return detail::wake_handler(caf::actor_cast<caf::actor>(system.spawn<caf::lazy_init>(behavior, arguments...)));
    });
  } else {
    static_assert(false, "actor_handler(f, arguments...) needs `caf::behavior f(caf::event_based_actor*, "
                         "ARGUMENTS...)`, which returns `{[](const troupe::message&, troupe::context&) { ... }}`");
    return {nullptr, false};
  }
}

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::message)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::context)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::timer)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::window)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::started)
