// A dead letter that `troupe actor replay` has sent back to its topic. Whoever has had the original skips it: other
// actors and consumers of Troupe, and the actor itself after a later reset. Pure.
//
//     header troupe.replay = actor ' ' topic ' ' the time of the replay
#pragma once

#include "runtime/base/strings.hpp"

#include <troupe/message.hpp>

namespace troupe::worker {

constexpr std::string_view replay_header = "troupe.replay";

inline std::string replay_header_value(std::string_view actor, std::string_view topic, std::int64_t wall_ms) {
  return std::string{actor}.append(" ").append(topic).append(" ").append(std::to_string(wall_ms));
}

/// The header has no meaning in another topic, to which a handler may have copied it.
inline bool is_surplus_replay(const message& input, std::string_view actor, std::int64_t reset_at_ms) {
  const auto value = input.header(replay_header);
  if (!value)
    return false;
  const auto words = strings::split(*value, ' ');
  return words.size() == 3 && words[1] == input.topic()
         && (words[0] != actor || strings::to_number<std::int64_t>(words[2]).value_or(0) < reset_at_ms);
}

} // namespace troupe::worker
