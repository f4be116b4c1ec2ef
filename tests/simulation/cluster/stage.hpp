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
  exercised features;
  loss_counts exceptions{};
};

class stage {
public:
  /// `messages`: the history shows what nodes say to each other, too.
  stage(std::uint64_t seed, bool verbose, bool messages);

  /// The first cluster's plan decides how jobs and time interleave.
  site& add(plan drawn);
  /// Ends its clients and cuts the power of its nodes. It stays valid.
  void retire(site& one);
  /// Those that are not retired.
  const std::vector<site*>& sites() const { return running_; }

  /// One event: a job, a client's step, or time. Returns the plan::first_process plus the place of the node whose job
  /// ran.
  std::optional<int> turn();
  run_result sum_up(std::uint64_t records_seen);
  /// Ends all clients and actors. The owner calls it while the clusters' callbacks are still valid.
  void shut_down();

  /// Called when time has passed.
  std::function<void()> on_time = [] {};

  std::function<void(const site&, const metadata::metadata_image&)> on_image = [](auto&, auto&) {};
  remote::link_factory open_link_source; ///< for cluster links; set it before the nodes start

  const bool shows_messages;
  history report;
  caf::actor_system_config config;
  caf::actor_system system;
  simulated::job_pool jobs;
  virtual_clock clock;
  testing::virtual_store store;
  blocking_jobs blocking{jobs, clock};
  random_source random;
  conservation records{report, [this] { return clock.wall().value(); }};
  exercised features;
  std::map<std::string, std::int64_t> put_at_ms; ///< of each object

private:
  const plan& pace() const { return sites_.front()->drawn; }
  void look_after(int process);
  bool let_a_client_act();
  std::int64_t next_ms() const;
  void let_time_pass();

  std::vector<std::unique_ptr<site>> sites_;
  std::vector<site*> running_;
  std::int64_t look_at_ms_ = 0;
};

} // namespace troupe::simulation::cluster
