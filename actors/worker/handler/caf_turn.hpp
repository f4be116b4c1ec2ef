// One call of a CAF handler. It ends when the actor has responded and every hold is released, or with the first error.
// That happens on the actor's thread, so the actor never reaches the call state once the host has it back. Thread-safe.
#pragma once

#include "actors/worker/handler/call_state.hpp"

#include <caf/all.hpp>

#include <mutex>

namespace troupe::worker {

constexpr std::string_view late_use_error =
    "a CAF actor used a context or a store after its call had ended, which has no effect: "
    "call make_response_promise() in the handler, and deliver the promise after the last use";

/// Logs late_use_error, marks it for the host, and throws it as std::logic_error.
[[noreturn]] void reject_late_use(const call_state& state);

class caf_turn {
public:
  /// `on_end` is called once, with the response or the error.
  caf_turn(std::function<void(caf::message)> on_end, bool is_start) : on_end_(std::move(on_end)), is_start_(is_start) {}

  bool is_open() const noexcept { return is_open_; }
  /// The context that the handler received is valid only in this turn, but its copies are valid in every turn.
  void set_argument(const context& argument) noexcept { argument_ = is_start_ ? nullptr : &argument; }
  bool is_argument(const context& used) const noexcept { return &used == argument_; }
  void respond(caf::message response);
  void hold();
  void release(const caf::error& failure);
  void fail(const caf::error& why) { respond(caf::make_message(why)); }

private:
  void end_if_complete();

  std::mutex mutex_;
  std::function<void(caf::message)> on_end_;
  std::optional<caf::message> response_;
  int holds_ = 0;
  const context* argument_ = nullptr;
  const bool is_start_; ///< a source's `started` ignores holds, because it may begin an endless chain of requests
  std::atomic<bool> is_open_{true};
};

} // namespace troupe::worker
