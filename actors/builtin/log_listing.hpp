// The files in the directories of a pattern at one moment, and which of them a log has claimed.
//
// A log is named by the path that the pattern matches, which may contain symbolic links. A file is named by its path
// without links, which may start with "../". So a linked log is followed through the rotations beside its target.
#pragma once

#include "actors/builtin/log_records.hpp"

#include <map>
#include <set>

namespace troupe::builtin {

struct follow_options {
  record_start starts_record{};
  std::function<void(const std::string&)> warn = [](const std::string&) {};
  std::function<void()> on_progress = [] {}; ///< called during long work
  std::vector<std::string> allowed{};        ///< the directories into which links may lead; empty: that of the pattern
  std::int64_t line_timeout_ms = 0;          ///< completes a last line without a line end; 0: never
  std::vector<std::string> exclusions{};     ///< as for matches_exclusion()
  /// Of the logs without a position at the first listing, the files that were last written earlier start at their end.
  std::optional<std::int64_t> skip_before_ns{};
  /// If only the exclusions have changed since files were skipped, just the logs that these left out are skipped now.
  std::optional<std::vector<std::string>> former_exclusions{};
};

/// All zero for a missing file.
struct file_stamp {
  std::uint64_t device = 0;
  std::uint64_t inode = 0;
  std::int64_t size = 0;
  std::int64_t modified_ns = 0;
  mode_t mode = 0;

  static file_stamp of(const struct stat& status);
  friend bool operator==(const file_stamp&, const file_stamp&) = default;
};

/// Thrown when a file has been renamed, truncated or deleted since the listing.
struct outdated_listing : std::exception {};

class log_listing {
public:
  /// The pattern and all names are relative to the directory of `base`.
  log_listing(file_location base, std::string pattern, follow_options options)
      : base_(std::move(base)), pattern_(std::move(pattern)), options_(std::move(options)) {}

  /// Lists the files again, without claims, in the directory that the path of `base` names now.
  void refresh();
  /// Also lists the directories beside the log, to which it may be rotated.
  void add_directories_beside(const std::string& log);
  /// Also lists the directories in which the log's file may be if its path has since come to name another directory.
  /// `linked_path` is an earlier result of linked_path_of().
  void add_former_directories(const std::string& log, const std::string& linked_path);
  /// By the directories' times, which are too coarse to show every change.
  bool is_current() const;
  /// Whether a file that starts with the log's stem has come, gone or been replaced since it was listed. It reads a
  /// directory only once until look_again().
  bool have_relatives_changed(const std::string& log);
  void look_again() { later_names_.clear(); }

  const std::map<std::string, file_stamp>& files() const { return files_; }
  /// The files that the pattern matches, each with the name of its log.
  const std::map<std::string, std::string>& matches() const { return matches_; }
  /// Whether the pattern matches the log's name, and no exclusion does.
  bool includes(const std::string& log) const;
  /// follow_options::skip_before_ns, if it applies to the log.
  std::optional<std::int64_t> skip_before_ns(const std::string& log) const;
  /// The absolute path of a file of the log, if a symbolic link leads to the log, or the file has kept its name in
  /// another directory. Otherwise empty.
  std::string linked_path_of(const std::string& log, const std::string& file) const;
  /// The file that a log's name leads to, whether or not it exists.
  std::string file_of(const std::string& log) const;
  std::vector<std::string> names_of(std::uint64_t inode) const;
  /// The unclaimed regular files that start with the log's stem, in its directory and the listed ones beside it.
  std::vector<std::string> relatives_of(const std::string& log) const;
  bool is_unclaimed(const std::string& name) const;
  void claim(const std::string& name) { claimed_.emplace(files_.at(name).device, files_.at(name).inode); }

  /// Asks the file system.
  file_stamp stamp_now(const std::string& name) const;
  /// Unpacks gzip. Throws outdated_listing unless it is still the listed file.
  user_file open(const std::string& name) const;

  const std::string& pattern() const { return pattern_; }
  const follow_options& options() const { return options_; }
  std::string path_of(const std::string& name) const;
  /// Warns of a lasting problem, unless the previous listing had it too.
  void report(const std::string& problem);
  const std::set<std::string>& problems() const { return problems_; }
  /// Warns that lines may have been lost, which no later listing can undo.
  void report_gap(const std::string& file, const std::string& cause);
  const std::string& last_gap() const { return last_gap_; }

private:
  struct directory {
    file_stamp stamp;
    std::vector<std::string> children{};
    std::vector<std::string> links{};
    std::error_code error{};
  };

  void follow_base();
  bool is_excluded_by(const std::string& exclusion, const std::string& log) const;
  /// Whether the pattern leads into the directory, and no exclusion leaves out all that is below it.
  bool includes_directory(const std::string& path) const;
  const directory& add_directory(const std::string& name);
  /// The log's directory and the listed ones beside it.
  std::vector<std::string> directories_of(const std::string& log) const;
  const std::set<std::string>& later_names_in(const std::string& name);
  const directory& add_required_directory(const std::string& name);
  /// `path` is how the pattern has reached the directory `name`.
  void match_directory(const std::string& path, const std::string& name);
  void follow_link(const std::string& path);
  /// Throws std::runtime_error unless the file's directory exists and is allowed.
  file_location locate(const std::filesystem::path& file) const;

  file_location base_;
  std::filesystem::path former_base_; ///< where the previous base_ was when it was replaced
  std::string pattern_;
  follow_options options_;
  std::map<std::string, directory> directories_;
  std::map<std::string, file_stamp> files_;
  std::map<std::string, std::string> matches_;
  std::map<std::string, std::string>
      targets_; ///< the names of the matched directories and linked files, by their paths
  std::set<std::string> matched_directories_;
  std::set<std::string> unfollowed_links_;
  std::map<std::uint64_t, std::vector<std::string>> names_; ///< by inode
  std::set<std::pair<std::uint64_t, std::uint64_t>> claimed_;
  std::set<std::string> problems_;
  std::set<std::string> previous_problems_;
  std::string last_gap_;
  std::map<std::string, std::set<std::string>> later_names_; ///< by directory
};

} // namespace troupe::builtin
