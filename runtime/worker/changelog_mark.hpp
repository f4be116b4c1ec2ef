// Each commit of an instance records where its changelog ends, in the offsets' metadata. A restore must get that far:
// a new partition leader may report an older end for a moment, and a changelog that lost records must not go unnoticed.
//
//     mark = topic id '@' next offset
//
// The words of crash_mark.hpp may follow.
#pragma once

#include <troupe/group_types.hpp>

#include <algorithm>
#include <charconv>

namespace troupe::worker {

inline std::string changelog_mark(const topic_id& changelog, offset end) {
  return changelog.to_string() + "@" + std::to_string(end.value());
}

/// The largest end among the marks of this changelog or, with `of_others`, among those of all other topics.
inline offset marked_changelog_end(const topic_id& changelog, const client::offset_map& commit,
                                   bool of_others = false) {
  auto id = changelog.to_string();
  offset largest{0};
  for (const auto& [input, position] : commit) {
    std::int64_t end = 0;
    const auto& mark = position.metadata;
    if (mark.find('@') == id.size() && mark.starts_with(id) != of_others)
      std::from_chars(mark.data() + id.size() + 1, mark.data() + mark.size(), end);
    largest = std::max(largest, offset{end});
  }
  return largest;
}

/// Whether the commit has its state in a changelog that was deleted since.
inline bool has_lost_changelog(const topic_id& changelog, const client::offset_map& commit) {
  auto is_current = [id = changelog.to_string()](const auto& one) { return one.second.metadata.starts_with(id); };
  return std::ranges::none_of(commit, is_current) && marked_changelog_end(changelog, commit, true) > offset{0};
}

} // namespace troupe::worker
