// The clients of one cluster and their checkers, from its start or its recovery on. In the end everything heals, all
// must come to an end and be whole again, and what is there is compared with what was acknowledged.
#pragma once

#include "tests/simulation/cluster/driver.hpp"
#include "tests/simulation/queues/queue_workload.hpp"
#include "tests/simulation/transactions/transaction_checker.hpp"
#include "tests/simulation/write_caching/caching_workload.hpp"

namespace troupe::simulation::cluster {

class workloads {
public:
  /// `has_restored_actor`: a restore has brought back the actor with its state.
  workloads(driver& runs, site& at, bool has_restored_actor);

  void finish();
  std::uint64_t records_seen() const;

private:
  void add(std::unique_ptr<client> one) { site_.clients.push_back(std::move(one)); }
  /// One turn of the healed cluster. If a late upload of its predecessor has detached it, the operator attaches it.
  void take_turn();
  /// Turns until all clients are through, and the cluster is whole. It must not take for ever.
  void settle(const char* what, std::int64_t limit_ms);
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

  driver& driver_;
  site& site_;
  bool has_restored_actor_;
  stage& stage_ = driver_.world;
  const plan& plan_ = site_.drawn;
  history& report_ = stage_.report;
  int next_producer_ = first_producer(plan_) + 1'000; ///< nobody else's
  transaction_checker transactions_{report_, plan_.has(feature::compaction)};
  queue_run queue_{queue_checker{report_}};
  window_checker window_{report_, window_promise_of(plan_)};
};

/// Has the cluster's admin create the plan's topics, unless they exist.
void ask_for_topics(site& at);

} // namespace troupe::simulation::cluster
