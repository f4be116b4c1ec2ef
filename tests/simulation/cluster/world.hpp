// One run: a cluster of nodes, each on its simulated machine, its clients, and what goes wrong; then everything heals,
// all must come to an end and be whole again, and what is there is compared with what was acknowledged.
#pragma once

#include "tests/simulation/cluster/client.hpp"
#include "tests/simulation/cluster/faults.hpp"
#include "tests/simulation/cluster/synced_logs.hpp"
#include "tests/simulation/queues/queue_workload.hpp"
#include "tests/simulation/tiering/tiering_run.hpp"
#include "tests/simulation/transactions/workload.hpp"
#include "tests/simulation/write_caching/caching_workload.hpp"

#include <memory>
#include <vector>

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

class world {
public:
  /// `messages`: the history shows what nodes say to each other, too.
  world(const plan& drawn, bool verbose, bool messages = false);
  ~world();

  run_result run();

private:
  void make_nodes();
  void make_clients();
  world_parts parts();
  observations watch(int node);
  /// What a node sends to another.
  void overhear(node_id from, const peer_send& what, bool is_lost);
  /// One event: a job, a client's step, or time.
  /// Returns the node whose job ran.
  std::optional<int> turn();
  bool let_a_client_act();
  void let_time_pass();
  void live();
  void live_through_lasting_fault();
  /// Turns until all clients are through, and the cluster is whole. It must not take for ever.
  void settle(const char* what, std::int64_t limit_ms);
  std::uint64_t records_seen() const;
  void write_everywhere();
  /// Nothing goes wrong any more: all that is under way comes to its end, and every partition takes writes, which a
  /// consumer then has at once.
  void recover();
  /// The backlog is uploaded, then a new write within the interval; and all orphans are removed.
  void settle_store();
  void audit();
  void audit_after_blackout();
  /// The node must report the corrupt group, skip it and keep everything after it.
  void survive_journal_corruption();
  /// Whether all that a node has synced is there still.
  void look_at_disk(int node);
  void look_at_disks();
  bool all_done() const;
  run_result sum_up();

  plan plan_;
  history report_;
  caf::actor_system_config config_;
  caf::actor_system system_;
  simulated::job_pool jobs_;
  virtual_clock clock_;
  testing::virtual_store store_{clock_, plan_.seed ^ 0xb0c4e7};
  blocking_jobs blocking_{jobs_, clock_};
  simulated::simulated_network network_;
  random_source random_;
  ledger known_;
  told_by_epoch told_;
  bool messages_;
  quorum_leader quorum_leader_; ///< of the newest term that had one
  int next_producer_ = 1'000;   ///< nobody else's
  std::int64_t look_at_ms_ = 0;
  simulation::judge checks_;
  members nodes_;
  synced_logs disks_{nodes_};
  judge cluster_checks_;
  faults faults_;
  transaction_checker transactions_{report_, plan_.compaction};
  queue_run queue_{queue_checker{report_}};
  window_checker window_{report_, window_promise_of(plan_)};
  std::optional<tiering_run> tiering_;
  std::vector<std::unique_ptr<client>> clients_;
};

} // namespace troupe::simulation::cluster
