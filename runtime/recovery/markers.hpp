// Marker files in a data directory, by which the offline commands and the node tell each other about the quorum.
//
//   recovering    a recovery has begun and is not complete; holds the new lineage
//   fenced        the node has met a recovery that supersedes its own quorum; holds that lineage
//   new-cluster   the operator has confirmed that the cluster is new; empty
#pragma once

#include "runtime/base/cluster_lineage.hpp"
#include "runtime/storage/fs/file_system.hpp"

#include <optional>

namespace troupe::recovery {

enum class marker : std::uint8_t { recovering, fenced, new_cluster };

/// Both are durable on return.
result<void> write_marker(storage::file_system& fs, const std::string& directory, marker which,
                          const cluster_lineage& content = {});
result<void> remove_marker(storage::file_system& fs, const std::string& directory, marker which);
/// Nothing if the marker does not exist.
result<std::optional<cluster_lineage>> read_marker(storage::file_system& fs, const std::string& directory,
                                                   marker which);

/// Why a node of the old quorum cannot run, and what to do.
std::string fenced_message(const cluster_lineage& successor);

/// errc::wrong_format, with instructions, if the directory is fenced or its recovery was interrupted.
result<void> check_may_start(storage::file_system& fs, const std::string& directory);

} // namespace troupe::recovery
