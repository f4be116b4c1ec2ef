#include "actors/builtin/log_renaming.hpp"

#include "actors/builtin/log_names.hpp"
#include "actors/builtin/log_position.hpp"

#include <ranges>

namespace troupe::builtin {

namespace {

/// In ascending order of certainty.
enum class log_evidence : std::uint8_t { none, name, content, inode };

struct log_match {
  log_evidence evidence = log_evidence::none;
  std::string log{};
};

bool has_content_of(const log_listing& listing, const std::string& name, const file_position& file) try {
  return file.head.offset + file.next.offset > 0 && file.is_in(listing.open(name));
} catch (const std::runtime_error&) {
  return false; // the log that the file belongs to reports this
}

/// The log that has this file now, or has been rotated to it. Empty if there is none.
std::string log_of_file(const log_listing& listing, const std::string& file) {
  auto log = listing.matches().contains(file) ? listing.matches().at(file) : "";
  for (const auto& [name, candidate] : listing.matches())
    if ((is_rotated_name(name, file) || is_dated_name(name, file)) && (log.empty() || candidate.size() < log.size()))
      log = candidate;
  return log;
}

/// A pattern may also match the directory into which a log is rotated.
bool is_rotation_of(const std::string& log, const std::string& other) {
  return file_name_of(other) != file_name_of(log) && is_numbered_name(log, other);
}

log_match match_stored_log(const log_listing& listing, const std::string& stored, const log_position& position) {
  const auto still_matches = listing.includes(stored);
  for (auto file = position.files.rbegin(); file != position.files.rend(); ++file)
    for (const auto& name : listing.names_of(file->next.inode)) {
      if (still_matches && directory_of(name) == directory_of(listing.file_of(stored)))
        return {log_evidence::inode, stored};
      if (auto log = log_of_file(listing, name); !log.empty() && has_content_of(listing, name, *file))
        return {log_evidence::inode, still_matches && is_rotation_of(stored, log) ? stored : log};
    }
  if (still_matches)
    return {log_evidence::name, stored};
  for (const auto& [name, log] : listing.matches()) // its file may have been copied or compressed since
    if (log.ends_with('/' + stored) || stored.ends_with('/' + log))
      for (const auto& relative : listing.relatives_of(name))
        if (relative != name && !position.files.empty() && has_content_of(listing, relative, position.files.back()))
          return {log_evidence::content, log};
  return {};
}

} // namespace

std::map<std::string, std::string> match_stored_logs(const log_listing& listing,
                                                     const std::map<std::string, std::string>& positions) {
  std::map<std::string, std::string> stored_names;
  std::map<std::string, std::pair<log_evidence, std::int64_t>> best;
  for (const auto& [stored, text] : positions) {
    const auto position = log_position::parse(text);
    auto match = match_stored_log(listing, stored, position);
    if (positions.contains(match.log) && listing.includes(stored))
      match.log = stored; // both logs go on, and find their files by inode
    if (const std::pair rank{match.evidence, position.since_ns}; !match.log.empty() && rank > best[match.log]) {
      best[match.log] = rank;
      stored_names[match.log] = stored;
    }
  }
  return stored_names;
}

std::optional<found_position> find_stored_file(const log_listing& listing, const std::string& log,
                                               const std::string& position) {
  for (const auto& file : std::views::reverse(log_position::parse(position).files)) {
    auto names = listing.names_of(file.next.inode);
    names.append_range(listing.relatives_of(listing.file_of(log)));
    for (const auto& name : names)
      if (has_content_of(listing, name, file))
        return found_position{name, file.next.offset};
  }
  return std::nullopt;
}

} // namespace troupe::builtin
