// Runs a CAF actor for a test_handler: in the caller's thread, in an actor system of its own, and in virtual time.
// Each call returns when the actor has responded, so it looks like the call of any other handler.
#pragma once

#include "actors/worker/handler/caf_handler.hpp"

#include <caf/scheduler/test_coordinator.hpp>

namespace troupe::testing {

class local_caf_handler final : public detail::any_handler {
public:
  struct settings {
    std::function<caf::actor(caf::actor_system&)> spawn;
    bool is_source = false; ///< it gets troupe::started
    /// Time has passed during a call, because the actor has waited for a delayed message or a timeout.
    std::function<void(std::chrono::milliseconds)> on_wait;
  };

  local_caf_handler(worker::call_state& state, settings given);
  ~local_caf_handler() override;

  void start(context& in) override;
  void handle(const message& input, context& in) override;
  /// Throws if the actor has ended or has used a context since its last call.
  void flush(context& in) override;
  void expired(const timer& due, context& in) override;
  void closed(const window& done, context& in) override;
  bool has_expired() const override { return true; }
  bool has_closed() const override { return true; }
  /// Calls a source with the next message that it has sent to started::turns. False if there is none.
  bool take_turn(context& in);

  /// Until the next delayed message or timeout, if there is one.
  std::optional<std::chrono::milliseconds> next_delay() const;
  /// Delivers those that come due.
  void advance(std::chrono::milliseconds time);

private:
  worker::caf_handler& living_actor(context& in);
  void check_alive();
  void finish_call(context& in);
  bool try_to_run_jobs();
  void run_jobs();

  worker::call_state& state_;
  settings settings_;
  caf::actor_system_config config_;
  caf::actor_system system_;
  caf::scheduler::test_coordinator& scheduler_;
  caf::actor host_;                          ///< receives the responses and the turns
  std::optional<worker::caf_handler> actor_; ///< empty after the actor has ended, until the next call
  std::size_t turns_at_this_time_ = 0;
};

} // namespace troupe::testing
