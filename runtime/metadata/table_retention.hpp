// A table is read again at each start of its actor, so its topic keeps all records unless the user has chosen how it
// loses them.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/metadata/records.hpp"

#include <algorithm>
#include <array>

namespace troupe::metadata {

inline bool chooses_retention(const auto& topic_configs) {
  return std::ranges::any_of(std::array{"cleanup.policy", "retention.ms", "retention.bytes"},
                             [&](const char* key) { return topic_configs.contains(key); });
}

/// Ends the retention of the tables that this change of an actor's definition adds.
std::vector<record> table_retention_records(const metadata_image& image, const config_overrides& before,
                                            const config_overrides& after);
/// The same for the tables of all actors.
std::vector<record> table_retention_records(const metadata_image& image);

} // namespace troupe::metadata
