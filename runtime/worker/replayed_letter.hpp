// A dead letter that `troupe actor replay` has sent back to its topic. Other actors and consumers of Troupe skip it,
// because they have had the original. Pure.
//
//     header troupe.replay = actor ' ' topic
#pragma once

#include <troupe/message.hpp>

namespace troupe::worker {

constexpr std::string_view replay_header = "troupe.replay";

inline std::string replay_header_value(std::string_view actor, std::string_view topic) {
  return std::string{actor}.append(" ").append(topic);
}

/// The header has no meaning in another topic, to which a handler may have copied it.
inline bool is_replayed_for_another(const message& input, std::string_view actor) {
  const auto value = input.header(replay_header).value_or("");
  const auto space = value.find(' ');
  return space != std::string_view::npos && value.substr(space + 1) == input.topic() && value.substr(0, space) != actor;
}

} // namespace troupe::worker
