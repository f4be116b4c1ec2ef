// The catalog: the file `directories` in a node's first data directory, which says where each replica is. It tells a
// replica whose disk is gone from a new one, and replacing it is what completes a move. See docs/design/formats.md.
#pragma once

#include "runtime/base/types.hpp"
#include <troupe/error.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace troupe::directories {

struct catalog_entry {
  topic_id id;                   ///< the directory id of its meta file
  std::int64_t broker_epoch = 0; ///< its meta file has at least this one, unless it is an older copy
  std::string path;              ///< where it was last seen
  std::vector<topic_partition> replicas = {};
  std::vector<topic_partition> futures = {}; ///< replicas that are moving here

  friend bool operator==(const catalog_entry&, const catalog_entry&) = default;
};

using catalog = std::vector<catalog_entry>;

std::string catalog_path(const std::string& first_directory);
/// A catalog with one entry, which `troupe recover --rejoin` leaves: the partitions of which the node had no replica.
inline std::string unassigned_path(const std::string& first_directory) { return first_directory + "/unassigned"; }
std::string encode_catalog(const catalog& entries);
/// errc::corrupt.
result<catalog> decode_catalog(std::string_view file);

} // namespace troupe::directories
