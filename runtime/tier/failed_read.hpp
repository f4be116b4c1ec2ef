#pragma once

#include <string_view>

namespace troupe::tier {

/// Begins a broker's problem that lasts until its next read succeeds, and so may be long over.
constexpr std::string_view failed_read_text = "the last read from the object store failed: ";

} // namespace troupe::tier
