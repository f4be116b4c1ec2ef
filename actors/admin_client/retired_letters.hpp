// Where the dead letters of a deleted or renamed actor end. A later actor of its name begins its replays there.
#pragma once

#include <string>
#include <string_view>

namespace troupe::admin_requests {

inline std::string retired_letters_group(const std::string& actor) { return actor + "-replay"; }

/// The metadata of each such commit. A group that has a commit without it belongs to some consumer.
constexpr std::string_view retired_letters_mark = "retired dead letters";

} // namespace troupe::admin_requests
