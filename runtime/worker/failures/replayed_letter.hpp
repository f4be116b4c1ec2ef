// A dead letter that a replay has sent back. That of an actor goes through NAME-replay or NAME-repartition. That of a
// queue returns to its topic, and so does an actor's below metadata.version 16. There, whoever has had the original
// skips it: other actors and consumers of Troupe, and the actor itself after a later reset. Pure.
//
//     header troupe.replay = actor ' ' topic ' ' the time of the replay
//
// The copy for a stored timer, window or result also has troupe.replay.row, and troupe.replay.X for each
// troupe.origin.X of its letter.
#pragma once

#include "runtime/record/replay_header.hpp"

#include <cstdint>
#include <string>

namespace troupe::worker {

using record::replay_header;
constexpr std::string_view replayed_row_header = "troupe.replay.row";
/// Names the input of a record in a repartition or replay topic. Its dead letter keeps it, because it returns there.
constexpr std::string_view repartitioned_from_header = "troupe.input";

inline std::string replay_header_value(std::string_view actor, std::string_view topic, std::int64_t wall_ms) {
  return std::string{actor}.append(" ").append(topic).append(" ").append(std::to_string(wall_ms));
}

/// Whether a record of `topic` with this header value was sent back for another group, whose name may contain spaces.
inline bool is_replay_for_other(std::string_view value, std::string_view group, const std::string& topic) {
  const auto target = value.substr(0, value.rfind(' '));
  return target.ends_with(' ' + topic) && target.substr(0, target.rfind(' ')) != group;
}

} // namespace troupe::worker
