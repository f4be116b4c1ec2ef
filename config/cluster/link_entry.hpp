// A topology's [[link]] entry.
#pragma once

#include "runtime/metadata/link_settings.hpp"

#include <map>
#include <optional>

namespace troupe::config {

using link_entries = std::map<std::string, metadata::link_settings>; ///< by name

/// Bytes a second: a size, with or without "/s".
std::optional<std::int64_t> parse_rate_bytes(std::string_view text);

} // namespace troupe::config
