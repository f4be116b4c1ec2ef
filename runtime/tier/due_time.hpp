// The times at which the cores of this module ask to be advanced.
#pragma once

#include <cstdint>
#include <limits>

namespace troupe::tier {

/// What due_ms() returns if only an event can give the core work. It is later than any time, so std::min() skips it.
constexpr std::int64_t never_due_ms = std::numeric_limits<std::int64_t>::max();

} // namespace troupe::tier
