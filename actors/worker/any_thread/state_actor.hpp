// An actor whose state takes constructor arguments, which caf::stateful_actor does not allow.
#pragma once

#include "actors/scheduler/blocking_pool.hpp"

#include <optional>

#include <caf/all.hpp>

namespace troupe::worker {

/// `State` has a `name`, a constructor (self, Settings) and start(), which returns the behavior.
template <class State, class Settings, class Base = caf::event_based_actor>
class state_actor final : public Base {
public:
  state_actor(caf::actor_config& config, Settings settings) : Base(config), settings_(std::move(settings)) {}

  const char* name() const override { return State::name; }
  caf::behavior make_behavior() override { return state_.emplace(this, *std::exchange(settings_, {})).start(); }
  void on_exit() override { state_.reset(); }

private:
  std::optional<Settings> settings_;
  std::optional<State> state_;
};

template <class State, caf::spawn_options Options = caf::no_spawn_options, class Settings>
caf::actor spawn_state(caf::actor_system& system, Settings settings) {
  return system.spawn<state_actor<State, Settings>, Options>(std::move(settings));
}

/// With `may_block`, on the blocking pool instead of the scheduler.
template <class State, class Settings>
caf::actor spawn_state_to_block(caf::actor_system& system, bool may_block, Settings settings) {
  if (may_block)
    return system.spawn<state_actor<State, Settings, pooled_actor>>(std::move(settings));
  return spawn_state<State>(system, std::move(settings));
}

/// Asks an actor of this module to commit what it has handled and terminate. An exit message ends it at once.
struct finish_work {};

inline void ask_to_finish(const caf::actor& actor) { caf::anon_send(actor, finish_work{}); }

} // namespace troupe::worker

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::finish_work)
