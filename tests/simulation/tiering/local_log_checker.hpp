// What must hold for the replicas' logs beside an object store. None lacks a record that is neither in the store nor
// deleted, also after tiering was turned off. A new one copies only what the others still have on their disks.
#pragma once

#include "runtime/metadata/image.hpp"
#include "tests/simulation/history.hpp"

#include <map>

namespace troupe::simulation::cluster {

class local_log_checker {
public:
  /// `removes_untiered`: the run removes records of topics while they are not tiered, so any start is possible.
  local_log_checker(history& report, bool removes_untiered) : report_(report), removes_untiered_(removes_untiered) {}

  /// The newest committed metadata.
  void learn(const metadata::image_ptr& image);
  /// The node gets an empty disk, or an older copy of its own.
  void wiped(node_id node, bool is_empty = true);
  /// The node's segments have the offsets from `start` up to `end`.
  void saw(node_id node, const topic_partition& partition, offset start, offset end);

private:
  struct local_log {
    offset start{0};
    offset copies_from{0}; ///< at least, since it became a new replica
  };
  struct partition_logs {
    std::string name;
    std::vector<node_id> replicas;
    offset tiered_end{0}; ///< or, while tiering is off, the log start
    std::map<node_id, local_log> logs;

    void begin_copy(node_id node);
  };

  history& report_;
  bool removes_untiered_;
  std::map<topic_partition, partition_logs> partitions_; ///< of topics that are not compacted
};

} // namespace troupe::simulation::cluster
