// Which dead letters beyond a replay's committed offset have been sent back. It is kept in that offset's metadata, as
// the selections of earlier replays, so its size does not depend on how many letters they matched. Pure.
//
//     metadata = *(' sent=' offset *(',' term) | ' refused=' offset)
//     term     = ('k' | 'w' | 't' | 'o') base64
//
// A term is a key, a condition, the number of instances whose timers were sent, or the offset of one letter. Release
// 0.9.0 takes the last for an invalid condition, so it refuses to replay rather than send that letter twice.
//
// Other words are those of input_mark.hpp.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace troupe::worker {

struct replay_progress {
  /// By the terms of a selection: the letters that match it were sent up to this offset.
  std::map<std::string, std::int64_t> sent;
  /// Exceptions to that.
  std::set<std::int64_t> refused;

  /// Forgets what concerns only the letters below `start`.
  void trim(std::int64_t start);
  friend bool operator==(const replay_progress&, const replay_progress&) = default;
};

/// Ignores whatever is not a valid word.
replay_progress parse_replay_progress(std::string_view metadata);
std::string to_words(const replay_progress& progress);
/// Any commit's metadata without the terms of selections, which may quote a record.
std::string without_selections(std::string_view metadata);

} // namespace troupe::worker
