// Divides the process's file descriptors, so that connections can never take those that storage needs.
#pragma once

#include "actors/interface/threads.hpp"
#include "config/node/data_directories.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace troupe {

/// Upper bounds. Each component also keeps its own, usually lower, limit.
struct descriptor_budget {
  std::size_t written_segments = SIZE_MAX; ///< two descriptors each: the log and its index
  std::size_t read_segments = SIZE_MAX;
  std::size_t admin_connections = SIZE_MAX;
  std::size_t peer_handshakes = SIZE_MAX;
  std::size_t client_connections = SIZE_MAX; ///< of all Kafka listeners together
  std::size_t registry_connections = SIZE_MAX;
  std::size_t call_attempts = 0; ///< in flight; 0 if http actors may call no URL, so that none are reserved
  std::size_t http_connections = 0;
  std::size_t http_spare_connections = 0;
};

/// Only brokers replicate partitions, so other nodes need one.
inline std::size_t connections_per_peer(const config::node_options& options) {
  if (!options.is_broker())
    return 1;
  return options.peer_connections > 0 ? static_cast<std::size_t>(options.peer_connections)
                                      : std::clamp<std::size_t>(available_cpus() / 4, 1, 8);
}

/// `limit` is RLIMIT_NOFILE. Clients get what the other components leave, which may be nothing.
inline descriptor_budget divide_descriptors(std::size_t limit, const config::node_options& options,
                                            std::size_t client_threads = 0) {
  // Standard streams, event loops, the directory lock, the metadata log, compaction and checkpoints.
  constexpr std::size_t fixed = 32;
  // The connections that its thread keeps open, and libcurl's sockets for waking up and resolving names.
  constexpr std::size_t per_attempt = 8;
  auto share = [limit](std::size_t divisor, std::size_t most) {
    return std::clamp<std::size_t>(limit / divisor, 1, most);
  };
  descriptor_budget budget;
  budget.written_segments = share(16, 512);
  budget.admin_connections = share(16, 64);
  auto admin_probes = budget.admin_connections / 2;
  budget.read_segments = std::max(share(16, 256), share(64, 4'096)) - admin_probes;
  budget.peer_handshakes = share(32, 128);
  budget.registry_connections = options.has_schema_registry() ? share(8, 1'024) : 0;
  if (options.has_http_listener()) {
    budget.http_connections = share(3, static_cast<std::size_t>(options.http_connections_max));
    budget.http_spare_connections = share(32, 128);
  }
  budget.call_attempts = options.allowed_urls.empty() ? 0 : share(4 * per_attempt, 4'096);
  auto per_peer = connections_per_peer(options);
  auto peer_links =
      std::max((per_peer + 1) * options.peers.size(), share(32, 256 * per_peer)); // brokers may join later
  auto reserved = fixed + config::data_directories_of(options).size() * static_cast<std::size_t>(options.journal_files)
                  + 2 * options.listeners.size() + peer_links + 2 * budget.written_segments + budget.read_segments
                  + budget.admin_connections + admin_probes + budget.http_connections + budget.http_spare_connections
                  + budget.registry_connections + budget.peer_handshakes + per_attempt * budget.call_attempts
                  + 3 * client_threads;
  budget.client_connections = limit - std::min(limit, reserved);
  return budget;
}

} // namespace troupe
