// What the clusters of a run share: the actor system, virtual time and the history. It runs them event by event.
#pragma once

#include "tests/simulation/cluster/site.hpp"

namespace troupe::simulation::cluster {

struct run_result {
  outcome what = outcome::good;
  std::string why;
  std::uint64_t trace = 0; ///< the same for every run of a seed
  std::uint64_t jobs = 0;
  std::uint64_t records = 0;  ///< that were seen
  std::uint64_t messages = 0; ///< between nodes
  std::int64_t virtual_ms = 0;
  int lives = 0;
};

class stage {
public:
  /// `messages`: the history shows what nodes say to each other, too.
  stage(std::uint64_t seed, bool verbose, bool messages);

  /// The first cluster's plan decides how jobs and time interleave.
  site& add(plan drawn);
  /// One event: a job, a client's step, or time. Returns the plan::first_process plus the place of the node whose job
  /// ran.
  std::optional<int> turn();
  run_result sum_up(std::uint64_t records);
  /// Ends all clients and actors. The owner calls it while the clusters' callbacks are still valid.
  void shut_down();

  /// Called when time has passed, and told whether no job was waiting.
  std::function<void(bool was_idle)> on_time = [](bool) {};

  const bool shows_messages;
  history report;
  caf::actor_system_config config;
  caf::actor_system system;
  simulated::job_pool jobs;
  virtual_clock clock;
  testing::virtual_store store;
  blocking_jobs blocking{jobs, clock};
  random_source random;

private:
  const plan& pace() const { return sites_.front()->drawn; }
  void look_after(int process);
  bool let_a_client_act();
  std::int64_t next_ms() const;
  void let_time_pass();

  std::vector<std::unique_ptr<site>> sites_;
  std::int64_t look_at_ms_ = 0;
};

} // namespace troupe::simulation::cluster
