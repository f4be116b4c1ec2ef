// Cluster-wide features (KIP-584): each node supports a range of levels, and the metadata log finalizes one.
#pragma once

#include "runtime/base/types.hpp"
#include "runtime/metadata/metadata_version.hpp"

#include <map>
#include <optional>
#include <string>

namespace troupe::metadata {

/// Both ends are included.
struct version_range {
  std::int16_t min = 0;
  std::int16_t max = 0;

  bool contains(std::int16_t version) const { return min <= version && version <= max; }
  /// "7" or "7-8".
  std::string to_string() const;
  friend bool operator==(const version_range&, const version_range&) = default;
};

/// What a node supports, by feature name. Of a feature that is not listed it supports level 0, disabled.
using feature_ranges = std::map<std::string, version_range>;
/// Finalized levels, by feature name.
using feature_levels = std::map<std::string, std::int16_t>;

/// Of this release.
const feature_ranges& supported_features();

version_range range_of(const feature_ranges& supported, const std::string& feature);
/// The level in force, also if the metadata log has no record of it.
std::int16_t level_of(const feature_levels& finalized, const std::string& feature);

/// Why the node cannot run in a cluster with these levels; nothing if it can.
std::optional<std::string> feature_mismatch(node_id node, const feature_ranges& supported,
                                            const feature_levels& finalized);

} // namespace troupe::metadata
