// Supervises the children of one actor: applies their restart policies, stops them in order and logs their failures.
//
// A supervisor is a member of the parent's state, and the parent passes its down messages to on_down(). Every callback
// runs in the parent. However the parent ends, its remaining children get an exit message.
#pragma once

#include "actors/supervision/child_spec.hpp"
#include "actors/supervision/supervision_log.hpp"
#include "runtime/base/restart_backoff.hpp"
#include <troupe/error.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include <caf/all.hpp>

namespace troupe::supervision {

/// Calls `action` in `self` after `delay`, unless `self` has terminated. Needs no entry in a typed interface.
void run_after(caf::scheduled_actor* self, std::chrono::milliseconds delay, std::function<void()> action);

template <class Handle>
caf::actor untyped(const Handle& actor) {
  return caf::actor_cast<caf::actor>(actor);
}

/// Identifies a child across its restarts. Never 0 and never reused.
using child_id = std::uint64_t;

struct child_options {
  std::string instance{}; ///< tells children of one kind apart: "orders-3"
  /// Spawns the child; required by restart_policy::restart. An error counts as a failure of the child. A null handle
  /// means that the parent calls restarted() later.
  std::function<result<caf::actor>()> start{};
  /// Called before the policy applies. It may remove the child instead.
  std::function<void(const std::string& why)> on_failure{};
  std::function<void(const caf::actor&)> stop{}; ///< asks the child to stop; default: an exit message
  std::function<std::int64_t()> backoff_ms{};    ///< default: restart_backoff
};

class supervisor {
public:
  /// Receives the failures that a supervisor cannot handle: escalate, restart_all and exit.
  using escalation = std::function<void(restart_policy, const std::string& why)>;

  /// `name` is for logs and outlives the supervisor. Without `escalate`, an escalation makes the parent quit.
  supervisor(caf::scheduled_actor* parent, std::string_view name, escalation escalate = {})
      : parent_(parent), name_(name), escalate_(std::move(escalate)) {}
  ~supervisor() { abandon(); }
  supervisor(const supervisor&) = delete;
  supervisor& operator=(const supervisor&) = delete;

  /// Records events in `log`, which may be null.
  void log_to(supervision_log_ptr log) { log_ = std::move(log); }

  /// Adds a child, which options.start spawns unless it is `running` already. `spec` outlives the supervisor.
  child_id add(const child_spec& spec, child_options options, const caf::actor& running = {});
  /// Adds a running child and returns its handle.
  template <class Handle>
  Handle adopt(const child_spec& spec, Handle running, child_options options = {}) {
    add(spec, std::move(options), untyped(running));
    return running;
  }
  /// Completes a restart for which options.start returned a null handle.
  void restarted(child_id id, const caf::actor& actor);
  /// Kills a running child and applies its policy, without waiting for it to terminate.
  void kill(child_id id, const std::string& why);
  /// Stops a child for good, or cancels its restart. The parent still gets its down message. Ignores an unknown id.
  void remove(child_id id);

  /// False if the message is not about a child.
  bool on_down(const caf::down_msg& down);
  /// The child with this label ("disk", "partition orders-3"); null unless it is running.
  caf::strong_actor_ptr find(std::string_view label) const;

  /// Stops the stages down to `last_stage` and calls `done`. Kills a child that takes longer than `timeout`. A second
  /// call takes over from the first; it may lower `last_stage`.
  void stop(std::chrono::milliseconds timeout, std::function<void()> done, int last_stage = 0);
  /// Sends all children an exit message at once and forgets them.
  void abandon();

private:
  struct child {
    const child_spec* spec = nullptr;
    child_options options;
    caf::actor actor{}; ///< null while it waits for its restart
    restart_backoff backoff{};
    std::vector<std::int64_t> failures_ms{}; ///< within the intensity's period
    bool is_stopping = false;

    std::string label() const;
    /// Counts a failure and returns the policy that applies to it.
    restart_policy failed(std::int64_t now_ms);
  };
  struct stop_order {
    std::chrono::milliseconds timeout{};
    std::function<void()> done; ///< empty: no stop is in progress
    int last_stage = 0;

    bool covers(const child& one) const { return done && one.spec->stage >= last_stage; }
  };

  caf::actor spawn(child_id id);
  void attach(child_id id, const caf::actor& actor);
  void on_terminated(child_id id, const std::string& why);
  void apply_policy(child_id id, const std::string& why);
  void ask_to_stop(const child& one);
  void stop_next_stage();
  void forget(child_id id);

  caf::scheduled_actor* parent_;
  std::string_view name_;
  escalation escalate_;
  supervision_log_ptr log_;
  std::map<child_id, child> children_;
  std::map<caf::actor_addr, child_id> running_;
  child_id last_id_ = 0;
  stop_order stop_;
  std::size_t stopping_ = 0; ///< children that the current stage waits for
};

} // namespace troupe::supervision
