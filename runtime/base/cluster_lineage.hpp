// The cluster id that nodes store and compare with each other. `troupe recover` appends a suffix to it, so that nodes
// of every release refuse to mix the recovered quorum with the old one. Clients see the id without the suffix.
//
//   lineage = cluster-id [ "+r" recoveries ".n" survivor ".i" last-index ".t" time-s ]
#pragma once

#include "runtime/base/types.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe {

struct cluster_lineage {
  std::string cluster_id;
  std::uint32_t recoveries = 0; ///< the other members describe the last one
  node_id survivor{-1};
  std::uint64_t last_index = 0; ///< of the survivor's metadata log
  std::uint64_t time_s = 0;     ///< since the Unix epoch

  /// Text without a valid suffix is a cluster id as a whole.
  static cluster_lineage parse(std::string_view text);
  std::string to_string() const;

  /// Whether nodes of `other` must stop: this is a later recovery of the same cluster. Of two recoveries from the same
  /// state the first one wins, because clients may have used it already.
  bool supersedes(const cluster_lineage& other) const;

  friend bool operator==(const cluster_lineage&, const cluster_lineage&) = default;
};

/// The random rest tells two clusters of one file apart, such as a lost one and the one that is restored from it.
inline std::string new_cluster_id(const std::string& prefix, const topic_id& random) {
  return random.to_string().replace(0, prefix.size(), prefix);
}

} // namespace troupe
