// The placed actors on one node. Instances are summed per actor, so metadata::actors_max bounds the series.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/metrics/registry.hpp"
#include "runtime/worker/placement/report.hpp"

namespace troupe::monitoring {

/// Thread-safe.
class actor_metrics {
public:
  /// The actors of the cluster. The series of all others end.
  void define(const metadata::actor_table& actors);
  /// The instances that this node runs now. Counters keep what earlier instances added to them.
  void update(const std::vector<worker::instance_status>& instances);
  void update_standbys(const std::vector<worker::instance_status>& standbys);
  void collect(metrics::sink& to) const;

private:
  struct totals {
    std::uint64_t paused = 0;
    std::uint64_t handled = 0;
    std::uint64_t restarts = 0;
    std::uint64_t dead_letters = 0;
    std::uint64_t store_bytes = 0;
    std::uint64_t timers = 0;
    std::uint64_t warm_standbys = 0;
    std::uint64_t late_records = 0;
    std::uint64_t open_calls = 0;
    std::uint64_t failing_calls = 0;
    std::uint64_t input_gaps = 0;
    std::uint64_t state_lost = 0;
    std::uint64_t waiting = 0;
    std::uint64_t stalled = 0;
    std::uint64_t waiting_keys = 0;
    std::uint64_t dropped_late_records = 0;
    std::uint64_t expired_calls = 0;
    std::map<worker::instance_state, std::size_t> states{};
    std::map<std::string, std::int64_t> gauges{};
  };

  mutable std::mutex mutex_;
  std::map<std::string, totals> actors_;
  std::map<std::pair<std::string, std::int32_t>, worker::instance_status> counted_;
};

} // namespace troupe::monitoring
