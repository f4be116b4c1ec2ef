// Lets a process record why it dies. When a guarded thread gets a fatal signal, it waits in the signal handler while
// the other threads commit the crash and log its stack trace. The signal then takes its default action, so the exit
// status and the core dump stay as they were. A signal for which the program has its own handler is left alone.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include <caf/fwd.hpp>

namespace troupe::worker {

/// The longest that a crashed process lives on, to commit and for other crashed nodes to restart. Its memory may be
/// corrupt, and the crashed thread may hold a lock that the others need.
constexpr std::int64_t crash_grace_ms = 10'000;

struct fatal_signal {
  int signal = 0;
};
/// The process ends when the last copy is destroyed.
using crash_report = std::shared_ptr<const fatal_signal>;

/// Guards the thread that creates and destroys it. They do not nest.
class crash_guard {
public:
  /// `on_crash` is called on another thread.
  explicit crash_guard(std::function<void(const crash_report&)> on_crash);
  ~crash_guard();
  crash_guard(const crash_guard&) = delete;
  crash_guard& operator=(const crash_guard&) = delete;

  /// Whether the calling thread has one.
  static bool is_active() noexcept;

  struct thread_state;

private:
  std::unique_ptr<thread_state> state_;
};

/// Guards whichever worker of a node's scheduler runs `actor`.
class actor_crash_guard {
public:
  /// `on_crash` is called on another thread, which the destructor waits for.
  actor_crash_guard(const caf::actor& actor, std::function<void(const crash_report&)> on_crash);
  ~actor_crash_guard();
  actor_crash_guard(const actor_crash_guard&) = delete;
  actor_crash_guard& operator=(const actor_crash_guard&) = delete;

private:
  friend struct guarded_actors;

  const void* job_;
  std::function<void(const crash_report&)> on_crash_;
};

} // namespace troupe::worker
