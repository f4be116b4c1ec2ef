// Compares a node's configured data directories with what it had before. Writes nothing.
#pragma once

#include "runtime/directories/replica_locations.hpp"
#include "runtime/storage/data_directory.hpp"

namespace troupe::storage {

struct directory_survey {
  /// The configured ones in their order, then those that are gone and still have replicas. An online one with a zero id
  /// is new.
  std::vector<directories::directory> directories;
  directories::catalog catalog;
  bool has_older_copy = false; ///< an extra directory is an older copy of the one that was last used
};

/// An extra directory that cannot be read, or is not the one that it was, has failed. Errors are for what an operator
/// must correct: invalid_argument (the list), wrong_format (another node's or cluster's directory), corrupt (the
/// catalog). `first`: the meta file of the first directory, null if it has none. `has_peers`: the node can get its
/// metadata back from others.
result<directory_survey> survey_directories(file_system& fs, const std::vector<std::string>& paths,
                                            const directory_meta* first, node_id node, bool has_peers);

} // namespace troupe::storage
