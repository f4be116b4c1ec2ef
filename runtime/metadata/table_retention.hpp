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
/// The configs of a new topic, without a retention if an actor reads it as a table already.
config_overrides with_table_retention(const metadata_image& image, std::string_view topic_name,
                                      config_overrides configs);

} // namespace troupe::metadata
