// How the text of a failed ask tells its caller more than that the handler has failed. A caller of an earlier release
// shows the text as it is. For a refusal with a status, see <troupe/refusal.hpp>.
#pragma once

#include <string_view>

namespace troupe::worker {

/// Starts the text if the ask has met a limit that passes with time, so that the caller should repeat it later.
constexpr std::string_view overloaded_prefix = "the instance is overloaded: ";

} // namespace troupe::worker
