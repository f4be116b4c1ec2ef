// The header of a dead letter that was sent back to its topic. See runtime/worker/failures/replayed_letter.hpp.
#pragma once

#include <string_view>

namespace troupe::record {

constexpr std::string_view replay_header = "troupe.replay";

} // namespace troupe::record
