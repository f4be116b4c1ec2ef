// The commands that concern the states of partitions: in-sync sets (KIP-841, KIP-903), elections (KIP-460) and
// offline replicas.
#pragma once

#include "runtime/metadata/controller/draft.hpp"
#include "runtime/metadata/controller/network_watch.hpp"

namespace troupe::metadata {

class log_comparison;

class partition_control : public subject_control {
public:
  partition_control(draft& into, const network_watch& network, log_comparison& logs)
      : subject_control(into), network_(network), logs_(logs) {}

  alter_partition_reply decide(const alter_partition& what);
  elect_leaders_reply decide(const elect_leaders& what);
  fencing_reply decide(const report_replicas& what);
  fencing_reply decide(const report_logs& what);

private:
  error check_in_sync_set(const alter_partition::item& wanted, const partition& known) const;
  error check_alteration(const alter_partition::item& wanted, const partition& known, node_id leader) const;
  alter_partition_reply::item alter_one(const alter_partition::item& wanted, node_id leader, partition_round& round);
  error elect_one(const topic& t, std::size_t number, election_kind kind, partition_round& round);
  /// errc::busy until every replica that can lead has reported its log.
  errc elect_best_log(const topic_partition& name, const broker_standing& brokers, partition_change& change);
  elect_leaders_reply elect_all(election_kind kind, partition_round& round);
  void report_one(node_id node, const report_replicas::item& replica, partition_round& round);

  const network_watch& network_;
  log_comparison& logs_;
};

} // namespace troupe::metadata
