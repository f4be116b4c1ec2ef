// Spawns an actor that must not wait behind others, or make them wait.
#pragma once

#include "actors/interface/threads.hpp"

#include <caf/all.hpp>

namespace troupe {

/// With `own_thread` the actor gets a thread of its name; otherwise it runs on the scheduler. `parent` is an actor
/// system or an actor.
template <class Parent, class F, class... Ts>
auto spawn_on_thread(Parent& parent, bool own_thread, F behavior, Ts... arguments) {
  auto named = [behavior](caf::infer_impl_from_fun_t<F>* self, Ts... own) {
    name_thread(self->name());
    return behavior(self, std::move(own)...);
  };
  return own_thread ? parent.template spawn<caf::detached>(named, std::move(arguments)...)
                    : parent.spawn(behavior, std::move(arguments)...);
}

} // namespace troupe
