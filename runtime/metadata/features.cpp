#include "runtime/metadata/features.hpp"

#include "runtime/metadata/configs/group_config.hpp"
#include "runtime/metadata/configs/share_config.hpp"

namespace troupe::metadata {

namespace {

constexpr auto initial_level = static_cast<std::int16_t>(metadata_level::initial);
constexpr auto latest_level = static_cast<std::int16_t>(metadata_level::latest);

} // namespace

// A new feature is one more row, with a range that starts at 0.
const feature_ranges& supported_features() {
  static const feature_ranges table{
      {std::string{group_version_feature}, {0, 1}},
      {std::string{metadata_version_feature}, {initial_level, latest_level}},
      {std::string{share_version_feature}, {0, 2}},
      {std::string{streams_version_feature}, {0, 1}},
      {"transaction.version", {0, 2}}, // tells clients to use KIP-890; brokers serve both flows at any level
  };
  return table;
}

std::string version_range::to_string() const {
  return std::to_string(min) + (min == max ? "" : "-" + std::to_string(max));
}

version_range range_of(const feature_ranges& supported, const std::string& feature) {
  auto found = supported.find(feature);
  return found == supported.end() ? version_range{} : found->second;
}

std::int16_t level_of(const feature_levels& finalized, const std::string& feature) {
  auto found = finalized.find(feature);
  if (found != finalized.end())
    return found->second;
  return feature == metadata_version_feature ? initial_level : std::int16_t{0};
}

std::optional<std::string> feature_mismatch(node_id node, const feature_ranges& supported,
                                            const feature_levels& finalized) {
  for (const auto& [feature, level] : finalized)
    if (auto range = range_of(supported, feature); !range.contains(level))
      return "node " + std::to_string(node.value()) + " does not support " + feature + " " + std::to_string(level)
             + " (only " + range.to_string() + "): run " + (level > range.max ? "a newer" : "an older")
             + " release on it";
  return std::nullopt;
}

} // namespace troupe::metadata
