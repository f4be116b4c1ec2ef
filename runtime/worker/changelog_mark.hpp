// Each commit of an instance records where its changelog ends, in the offsets' metadata. A restore must get that far:
// a new partition leader may report an older end for a moment, and a changelog that lost records must not go unnoticed.
//
//     mark = topic id '@' next offset
#pragma once

#include <troupe/group_types.hpp>

#include <algorithm>
#include <charconv>

namespace troupe::worker {

inline std::string changelog_mark(const topic_id& changelog, offset end) {
  return changelog.to_string() + "@" + std::to_string(end.value());
}

/// 0 if the offsets were reset, or the changelog was deleted and created again.
inline offset marked_changelog_end(const topic_id& changelog, const client::offset_map& commit) {
  auto prefix = changelog.to_string() + "@";
  offset largest{0};
  for (const auto& [input, position] : commit) {
    std::int64_t end = 0;
    if (const auto& mark = position.metadata; mark.starts_with(prefix))
      std::from_chars(mark.data() + prefix.size(), mark.data() + mark.size(), end);
    largest = std::max(largest, offset{end});
  }
  return largest;
}

} // namespace troupe::worker
