// Opens a node's data directories. The first holds the metadata log; the others hold replicas only, and may fail alone.
#pragma once

#include "actors/node/node_parts.hpp"
#include "runtime/storage/directories/directory_survey.hpp"

namespace troupe {

/// One directory's part of the node's caches and open files. With `scheduler`, that schedules its I/O.
node_sizes directory_share_of(node_sizes sizes, const config::node_options& options,
                              const storage::io_scheduler_ptr& scheduler = nullptr);

/// For directory number `index`.
storage::data_directory_options directory_options(const node_parts& parts, std::size_t index, const node_sizes& sizes);

/// Logs what recovery has found.
storage_metrics_ptr report_recovery(const storage::data_directory& directory, const node_sizes& sizes,
                                    std::int64_t duration_ns);

/// Once the first directory is open: opens the others, and sets `directories`, `extra_directories`, `recovered` and
/// `lock`. Errors are those of a directory that must not count as failed, such as one that another process uses.
result<void> open_extra_directories(node_parts& parts, storage::data_directory& first,
                                    storage::directory_survey survey);

/// Notes the cluster and the broker's epoch in them. errc::wrong_format: one belongs to another cluster.
result<void> register_extra_directories(const node_parts& parts, const std::string& cluster_id,
                                        std::int64_t broker_epoch);

void collect_directories(const directory_board& board, metrics::sink& to);

} // namespace troupe
