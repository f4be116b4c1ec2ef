// Reports a broker's replica sizes and disk usage to the active controller, as often as the metadata asks for it.
// While it asks for none, the actor has no timer. It reports at once when a new replica waits to learn its size.
#pragma once

#include "actors/interface/controller_messages.hpp"
#include "runtime/metrics/partition_table.hpp"

#include <functional>
#include <memory>

namespace troupe {

struct load_reporter_settings {
  node_id self;
  controller_actor controller;
  metadata_cache_actor cache;
  std::shared_ptr<metrics::partition_table> partitions;
  /// Fills in the capacity and the free space of the data directories.
  std::function<void(metadata::report_load&)> measure_disks;
  /// Returns report_directory_load::room_bytes.
  std::function<std::vector<std::int64_t>()> measure_room = [] { return std::vector<std::int64_t>{}; };
};

caf::actor spawn_load_reporter(caf::actor_system& system, load_reporter_settings settings);

} // namespace troupe
