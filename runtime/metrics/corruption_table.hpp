// What a node knows about corruption in its segments, and how far its background scan is.
#pragma once

#include "runtime/base/types.hpp"
#include "runtime/metrics/registry.hpp"

#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace troupe::metrics {

/// A replica with corruption that is not repaired yet.
struct corrupt_replica {
  std::string topic;
  offset from; ///< of the first range
  offset end;  ///< behind the last range
  std::size_t ranges = 0;
  std::string cause; ///< of the first range, with file and position
};

/// Safe from any thread.
class corruption_table {
public:
  counter found;
  counter repaired;
  counter rebuilt_indexes;
  counter scan_read_bytes;
  gauge scan_interval_ms; ///< 0: this node does not scan
  gauge scan_permille;    ///< of the current pass; 1000 between passes
  gauge scan_completed_at_ms;

  /// Nothing: the replica is intact, or gone.
  void set(const topic_partition& partition, std::optional<corrupt_replica> replica);
  std::map<topic_partition, corrupt_replica> replicas() const;
  /// A message for each of the first few replicas, and one for all others.
  std::vector<std::string> messages() const;
  std::size_t size() const;

  void collect(sink& to) const;

private:
  mutable std::mutex mutex_;
  std::map<topic_partition, corrupt_replica> replicas_;
};

} // namespace troupe::metrics
