// The actor system of a process that is there for a node.
#pragma once

#include <caf/actor_system_config.hpp>

namespace troupe {

/// `configured` is the option num_io_threads.
std::size_t worker_threads_for(std::int32_t configured);

/// How CAF runs a node best; measured.
struct node_system_config : caf::actor_system_config {
  node_system_config() : node_system_config(0) {}
  /// `workers` is the option num_io_threads.
  explicit node_system_config(std::int32_t workers);
};

} // namespace troupe
