// The version of the handler type that an instance's state was written by or migrated to. It is a row of a reserved
// table, so it commits with the state and survives a reset of the offsets. State without that row has version 1.
#pragma once

#include "runtime/worker/state/state_store.hpp"

namespace troupe::worker {

constexpr std::string_view version_table = "__troupe.version";
constexpr std::string_view version_key = "state";

/// Errors: malformed; unsupported_version if it is above `supported`. Each detail is a complete message.
result<int> state_version(state_store& stores, int supported);
/// Error: no_space.
result<void> set_state_version(state_store& stores, int version);

/// As a member of the actor's group announces it. Version 1 is empty, as in release 0.2.0.
std::string announce_version(int version);
/// Follows the version of a member that has met a type of message which only other nodes know, or a full disk.
constexpr std::string_view outdated_word = " outdated";
inline bool announces_outdated(std::string_view text) { return text.find(outdated_word) != std::string_view::npos; }
/// 1 for whatever is not a version. Other words may follow.
int announced_version(std::string_view text);

} // namespace troupe::worker
