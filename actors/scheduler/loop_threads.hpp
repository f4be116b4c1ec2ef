// A pool of threads that each run an event loop. Thread-safe.
#pragma once

#include "runtime/net/event_loop.hpp"

#include <mutex>
#include <string>
#include <vector>

#include <caf/fwd.hpp>

namespace troupe {

class loop_threads {
public:
  /// The loop of a thread, which runs until its last lease is destroyed and its jobs are done.
  using lease = std::shared_ptr<net::event_loop>;

  /// Threads are called `name`-N. `system` waits for them when it is destroyed.
  loop_threads(caf::actor_system& system, std::string name) : system_(system), name_(std::move(name)) {}

  /// Errors: io_error if a thread cannot start.
  result<void> resize(std::size_t count);
  /// The thread with the fewest leases; null if the pool is empty.
  lease assign();

private:
  caf::actor_system& system_;
  const std::string name_;
  std::mutex mutex_;
  std::vector<lease> threads_;
};

/// A thread outside any pool. `system` waits for it when it is destroyed. Errors: io_error.
result<loop_threads::lease> start_loop_thread(caf::actor_system& system, const std::string& name);

} // namespace troupe
