// The files in the directories of a pattern at one moment, and which of them a log has claimed.
#pragma once

#include "actors/builtin/log_records.hpp"

#include <map>
#include <set>

namespace troupe::builtin {

struct follow_options {
  record_start starts_record{};
  std::function<void(const std::string&)> warn = [](const std::string&) {};
  std::function<void()> on_progress = [] {}; ///< called during long work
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

  /// Lists the files again, without claims. With `tolerates_changes`, require_current() passes in a busy directory.
  void refresh(bool tolerates_changes);
  /// Also lists the directories beside the log, to which it may be rotated.
  void add_directories_beside(const std::string& log);
  bool is_current() const;
  void require_current() const;

  const std::map<std::string, file_stamp>& files() const { return files_; }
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
  std::string path_of(const std::string& name) const { return base_.directory().path() + '/' + name; }
  /// Warns of a lasting problem, unless the previous listing had it too.
  void report(const std::string& problem);

private:
  struct directory {
    file_stamp stamp;
    std::vector<std::string> children{};
  };

  void add_directory(const std::string& name);

  file_location base_;
  std::string pattern_;
  follow_options options_;
  std::map<std::string, directory> directories_;
  std::map<std::string, file_stamp> files_;
  std::map<std::uint64_t, std::vector<std::string>> names_; ///< by inode
  std::set<std::pair<std::uint64_t, std::uint64_t>> claimed_;
  std::set<std::string> problems_;
  std::set<std::string> previous_problems_;
  bool tolerates_changes_ = false;
};

} // namespace troupe::builtin
