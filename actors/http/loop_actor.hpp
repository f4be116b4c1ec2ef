// The actors of an HTTP server. They all run on one loop thread and never on the scheduler, so they share their site
// without locks, and answer a health probe while every worker thread is busy.
#pragma once

#include "actors/scheduler/loop_threads.hpp"
#include "actors/scheduler/pinned_actor.hpp"

#include <optional>

namespace troupe::http {

/// `State` is constructed from the actor, the loop and the further arguments. It must hold the loop, so that the thread
/// runs while the actor lives. Its start() returns the behavior when the first message arrives.
template <class State>
class loop_actor final : public pinned_actor {
public:
  template <class... Arguments>
  loop_actor(caf::actor_config& config, const char* actor_name, const loop_ptr& loop, Arguments&&... arguments)
      : pinned_actor(config, loop, loop), name_(actor_name) {
    state.emplace(this, loop, std::forward<Arguments>(arguments)...);
  }

  const char* name() const override { return name_; }
  caf::behavior make_behavior() override { return state->start(); }
  void on_exit() override { state.reset(); }

  std::optional<State> state; ///< empty once the actor has terminated

private:
  const char* name_;
};

template <class State, class... Arguments>
caf::actor spawn_on_loop(caf::actor_system& system, const char* name, const loop_ptr& loop, Arguments&&... arguments) {
  return system.spawn<loop_actor<State>, caf::lazy_init>(name, loop, std::forward<Arguments>(arguments)...);
}

/// Starts the thread `name`-0, which ends when its loop is no longer held. Errors: io_error.
inline result<loop_ptr> start_loop(caf::actor_system& system, std::string name) {
  loop_threads pool{system, std::move(name)};
  return pool.resize(1).transform([&] { return pool.assign(); });
}

} // namespace troupe::http
