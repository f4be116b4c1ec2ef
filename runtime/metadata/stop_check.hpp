// Whether a node can be stopped without harm to the cluster. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace troupe::metadata {

struct stop_facts {
  struct node {
    std::int32_t id = -1;
    bool is_voter = false;
    bool is_broker = false;
    bool is_fenced = false;
    bool follows_quorum = true; ///< it has just shown the quorum's leader that it has the whole metadata log
    std::string sickness{};     ///< the cause; empty if it is healthy
  };
  struct partition {
    std::string name;                   ///< "orders/0"
    std::vector<std::int32_t> replicas; ///< without those that a reassignment is adding
    std::vector<std::int32_t> in_sync;
    std::int32_t min_in_sync = 1;
    bool has_leader = true;
  };

  std::vector<node> nodes;
  std::vector<partition> partitions;
};

struct stop_obstacle {
  /// node_down, node_sick, node_catching_up, quorum, offline, below_min_isr; and those that no waiting removes:
  /// small_quorum, single_replica, no_spare_replica.
  std::string kind;
  std::string message;
  std::vector<std::string> partitions{}; ///< the first few
  bool is_permanent = false;

  /// The message with the partitions.
  std::string text() const;
};

struct stop_verdict {
  std::vector<stop_obstacle> obstacles;
  bool is_known = false;   ///< the node is a broker, a voter or an observer
  bool is_stopped = false; ///< it is down already, so there is no obstacle
  /// The nodes that the cluster depends on: voters, and brokers with replicas.
  std::vector<std::int32_t> members{};

  /// `accepts_downtime`: permanent obstacles do not count.
  bool allows(bool accepts_downtime) const;
};

stop_verdict check_stop(const stop_facts& facts, std::int32_t node);

} // namespace troupe::metadata
