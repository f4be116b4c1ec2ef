#include "runtime/metrics/corruption_table.hpp"

namespace troupe::metrics {

void corruption_table::set(const topic_partition& partition, std::optional<corrupt_replica> replica) {
  std::lock_guard lock{mutex_};
  if (replica)
    replicas_.insert_or_assign(partition, std::move(*replica));
  else
    replicas_.erase(partition);
}

std::map<topic_partition, corrupt_replica> corruption_table::replicas() const {
  std::lock_guard lock{mutex_};
  return replicas_;
}

std::vector<std::string> corruption_table::messages() const {
  constexpr std::size_t named_max = 10;
  std::lock_guard lock{mutex_};
  std::vector<std::string> all;
  for (auto& [partition, replica] : replicas_) {
    if (all.size() == named_max) {
      all.push_back(std::to_string(replicas_.size() - named_max) + " more replicas are corrupt");
      break;
    }
    all.push_back(replica.topic + '/' + std::to_string(partition.partition.value()) + " is corrupt "
                  + (replica.ranges > 1 ? "in " + std::to_string(replica.ranges) + " places " : "") + "from offset "
                  + std::to_string(replica.from.value()) + " to " + std::to_string(replica.end.value() - 1)
                  + " and not repaired: " + replica.cause);
  }
  return all;
}

std::size_t corruption_table::size() const {
  std::lock_guard lock{mutex_};
  return replicas_.size();
}

void corruption_table::collect(sink& to) const {
  auto of = [](const auto& instrument) { return static_cast<double>(instrument.value()); };
  to.counter("troupe_corruption_found_total", "Corrupt, missing or unreadable ranges found in segments.", of(found));
  to.counter("troupe_corruption_repaired_total", "Corrupt ranges that were repaired and verified.", of(repaired));
  to.gauge("troupe_corrupt_replicas", "Replicas on this node with corruption that is not repaired yet.",
           static_cast<double>(size()));
  to.counter("troupe_scan_rebuilt_indexes_total", "Damaged or missing indexes that a check found and rebuilt.",
             of(rebuilt_indexes));
  to.counter("troupe_scan_read_bytes_total", "Bytes that the background scan read.", of(scan_read_bytes));
  to.gauge("troupe_scan_interval_seconds", "The time between passes of the background scan; 0 if it is off.",
           of(scan_interval_ms) / 1000);
  to.gauge("troupe_scan_progress_ratio", "The finished part of the scan's current pass; 1 between passes.",
           of(scan_permille) / 1000);
  to.gauge("troupe_scan_last_completed_timestamp_seconds", "When the scan last completed a pass; 0 if never.",
           of(scan_completed_at_ms) / 1000);
}

} // namespace troupe::metrics
