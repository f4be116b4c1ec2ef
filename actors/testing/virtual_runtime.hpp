// An actor system in one thread and virtual time, whose jobs run in an order that a seed decides.
#pragma once

#include "actors/simulated/job_pool.hpp"
#include "actors/testing/virtual_store.hpp"

namespace troupe::testing {

struct virtual_runtime {
  /// An empty `log_level` leaves the process's log as it is.
  virtual_runtime(std::uint64_t seed, const std::string& log_level);

  /// Until there is nothing to do at this moment.
  void run();
  /// Asks `done` after each job, and lets time pass in steps of 1 ms when there is none.
  bool run_until(const std::function<bool()>& done, std::chrono::milliseconds limit);
  void advance(std::chrono::milliseconds time);
  /// After all actors were told to end: some do so only at a deadline, and the actor system waits for them.
  void wind_down();

  caf::actor_system_config config;
  caf::actor_system system;
  simulated::job_pool jobs;
  virtual_clock clock;
  random_source random;
  virtual_store store; ///< stands in for whatever object_store names
};

} // namespace troupe::testing
