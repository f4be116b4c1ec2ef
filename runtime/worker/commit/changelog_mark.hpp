// Each commit of an instance records where its changelog ends, in the offsets' metadata. A restore must get that far:
// a new partition leader may report an older end for a moment, and a changelog that lost records must not go unnoticed.
//
//     mark = topic id '@' next offset
//
// The words of input_mark.hpp may follow.
#pragma once

#include <troupe/group_types.hpp>

#include <algorithm>
#include <charconv>

namespace troupe::worker {

inline std::string changelog_mark(const topic_id& changelog, offset end) {
  return changelog.to_string() + "@" + std::to_string(end.value());
}

struct parsed_changelog_mark {
  topic_id changelog;
  offset end;
  std::string words; ///< what follows the mark
};

inline std::optional<parsed_changelog_mark> parse_changelog_mark(std::string_view metadata) {
  auto at = metadata.find('@');
  auto id = at == std::string_view::npos ? std::nullopt : topic_id::parse(metadata.substr(0, at));
  if (!id)
    return std::nullopt;
  std::int64_t end = 0;
  const auto* last = metadata.data() + metadata.size();
  auto [rest, problem] = std::from_chars(metadata.data() + at + 1, last, end);
  if (problem != std::errc{})
    return std::nullopt;
  return parsed_changelog_mark{*id, offset{end}, {rest, last}};
}

/// The largest end among the marks of this changelog or, with `of_others`, among those of all other topics.
inline offset marked_changelog_end(const topic_id& changelog, const client::offset_map& commit,
                                   bool of_others = false) {
  offset largest{0};
  for (const auto& [input, position] : commit)
    if (auto mark = parse_changelog_mark(position.metadata); mark && (mark->changelog == changelog) != of_others)
      largest = std::max(largest, mark->end);
  return largest;
}

/// Whether the commit has its state in a changelog that was deleted since.
inline bool has_lost_changelog(const topic_id& changelog, const client::offset_map& commit) {
  auto is_current = [id = changelog.to_string()](const auto& one) { return one.second.metadata.starts_with(id); };
  return std::ranges::none_of(commit, is_current) && marked_changelog_end(changelog, commit, true) > offset{0};
}

} // namespace troupe::worker
