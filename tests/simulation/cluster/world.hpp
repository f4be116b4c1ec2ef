// One run: a cluster of nodes, each on its simulated machine, its clients, and what goes wrong; then everything heals,
// all must come to an end and be whole again, and what is there is compared with what was acknowledged.
#pragma once

#include "tests/simulation/cluster/stage.hpp"
#include "tests/simulation/queues/queue_workload.hpp"
#include "tests/simulation/tiering/tiering_run.hpp"
#include "tests/simulation/transactions/workload.hpp"
#include "tests/simulation/write_caching/caching_workload.hpp"

#include <optional>

namespace troupe::simulation::cluster {

class world {
public:
  /// `messages`: the history shows what nodes say to each other, too.
  world(const plan& drawn, bool verbose, bool messages = false);
  ~world();

  run_result run();

private:
  void make_clients();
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
  void look_at_disks();

  stage stage_;
  site& site_;
  const plan& plan_ = site_.drawn;
  history& report_ = stage_.report;
  int next_producer_ = 1'000; ///< nobody else's
  transaction_checker transactions_{report_, plan_.compaction};
  queue_run queue_{queue_checker{report_}};
  window_checker window_{report_, window_promise_of(plan_)};
  std::optional<tiering_run> tiering_;
};

} // namespace troupe::simulation::cluster
