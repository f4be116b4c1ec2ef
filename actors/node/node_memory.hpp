// The memory pools of a node, sized from its one budget. They survive a restart of all its actors.
#pragma once

#include "actors/node/node_parts.hpp"
#include "runtime/memory/memory_plan.hpp"

namespace troupe {

namespace kafka {
struct byte_budget;
}

struct node_memory {
  /// `disk` is marked as full while writes are refused for lack of memory. `clock` outlives this object.
  node_memory(const config::node_options& options, const clock_port& clock);

  /// Fits the buffers of the readers, the flusher and the log cleaner into their pools.
  void limit(node_sizes& sizes) const;
  /// `tier` is null without an object store.
  void collect(const tier_resources* tier, metrics::sink& to) const;

  const memory::process_limits process;
  const memory::memory_plan plan;
  const disk_wait_ptr disk = std::make_shared<disk_wait>();
  const std::shared_ptr<kafka::byte_budget> clients;
  const std::shared_ptr<unflushed_budget> unflushed;
  const std::shared_ptr<cache_budget> cache;
  const std::shared_ptr<catch_up_window> catching_up;
  const std::shared_ptr<catch_up_window> catching_up_slowly;
  const std::shared_ptr<catch_up_window> streaming;
  metrics::counter trims;
};

} // namespace troupe
