// The sizes that brokers last reported, and the progress of moves that follows from them. Kept only by the active
// controller, and not in the metadata log.
#pragma once

#include "runtime/metadata/commands.hpp"
#include "runtime/metadata/image.hpp"

#include <map>
#include <optional>

namespace troupe::metadata {

class load_reports {
public:
  struct disk_usage {
    std::int64_t capacity_bytes = 0;           ///< 0: unknown
    std::int64_t other_bytes = 0;              ///< used by anything but replicas
    std::vector<std::int64_t> room_bytes = {}; ///< see report_directory_load; empty: unknown
  };

  void take(const report_load& report, std::int64_t now_ms);
  /// Returns the records that keep partition::move_bytes up to date where that broker leads.
  std::vector<record> take(const report_directory_load& report, const metadata_image& image, std::int64_t now_ms);
  /// Forgets reports from before `oldest_ms`, and the progress of moves that have ended.
  void expire(const metadata_image& image, std::int64_t oldest_ms);

  /// Nothing: there is no report.
  std::optional<disk_usage> disks_of(node_id node) const;
  /// The largest of the in-sync replicas; -1: unknown.
  std::int64_t size_of(const topic_partition& name, const partition& state) const;

  /// Whether the broker's report includes that replica, and so has set space aside for it.
  bool has_started(node_id node, const topic_partition& name) const { return size_on(node, name) >= 0; }
  /// Why a replica that is being added waits for disk space; empty if none does.
  std::string lack_of_room(const topic_partition& name, const partition& state) const;

  /// Of a partition that is being reassigned. `expected_rate`, in bytes per second, applies until a lower one is
  /// measured; 0: none is expected.
  move_progress measure(const topic& of, partition_id id, std::int64_t expected_rate, std::int64_t now_ms);

private:
  struct broker_load {
    disk_usage disks;
    std::map<topic_id, std::vector<std::int64_t>> sizes; ///< by partition; -1: no replica
    std::int64_t at_ms = 0;
  };
  struct sample {
    std::int64_t left_bytes = 0;
    std::int64_t at_ms = 0;
  };
  /// The rate is measured from `older`, which is between one and two windows old.
  struct history {
    sample older;
    sample newer;
  };

  std::int64_t size_on(node_id node, const topic_partition& name) const;

  std::map<node_id, broker_load> brokers_;
  std::map<topic_partition, history> moves_;
};

} // namespace troupe::metadata
