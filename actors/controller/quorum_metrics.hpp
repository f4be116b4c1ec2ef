// The metadata quorum as one node sees it.
#pragma once

#include "runtime/metrics/registry.hpp"
#include "runtime/raft/core.hpp"

namespace troupe {

/// The Raft driver updates it; any thread may collect.
class quorum_metrics {
public:
  void update(const raft::raft_core& core);
  void collect(metrics::sink& to) const;

private:
  mutable std::mutex mutex_;
  raft::term term_;
  raft::term led_term_; ///< the last one with a known leader
  std::uint64_t elections_ = 0;
  bool is_leader_ = false;
  std::size_t voters_ = 0;
  raft::log_index committed_;
  raft::log_index last_;
  std::vector<raft::member_progress> others_;
};

} // namespace troupe
