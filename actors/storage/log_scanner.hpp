// Drives the background scan of all replicas on a node. It reads nothing itself: each step goes to the partition, which
// knows its segments, and from there to the reader of the partition's data directory.
#pragma once

#include "actors/storage/disk_messages.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/metrics/corruption_table.hpp"
#include "runtime/storage/scan/scan_schedule.hpp"

#include <functional>
#include <memory>

namespace troupe {

struct log_scanner_settings {
  storage::scan_options options; ///< with an interval of 0, no scanner is started
  const clock_port* clock = nullptr;
  /// What was saved last. The scanner updates it, for its successor after a restart.
  std::shared_ptr<storage::scan_state> state = std::make_shared<storage::scan_state>();
  /// Writes it in the background. False if the previous write has not finished.
  std::function<bool(const storage::scan_state&)> save;
  std::shared_ptr<metrics::corruption_table> corruption;
  std::shared_ptr<const metrics::partition_table> partitions;
};

caf::actor spawn_log_scanner(caf::actor_system& system, log_scanner_settings settings, view_source partitions);

} // namespace troupe
