// Appends lines to a file.
#pragma once

#include "actors/builtin/user_file.hpp"

#include <functional>
#include <utility>

namespace troupe::builtin {

/// What claim() does with a file that has content but no matching commit.
enum class unknown_content : std::uint8_t {
  set_aside, ///< renames it to NAME.old-N, since the content may be someone else's
  keep,
};

/// Creates an empty file beside `location`. False if the directory takes no new files, as when only the file itself is
/// writable.
bool create_marker(const file_location& location, const std::string& name);

class line_writer {
public:
  /// Creates the file. It may be shared with other writers and rotated, unless claim() is called.
  explicit line_writer(file_location location);

  /// Locks the file for the life of this writer and truncates it to its committed end.
  /// `committed` is kept, for the file in another directory to which the path may lead later.
  void claim(const std::function<std::optional<file_mark>(std::uint64_t inode)>& committed,
             unknown_content unknown = unknown_content::set_aside);
  /// For the actor that has claimed the file before, and now only appends.
  void end_claim() const;
  /// Throws outage if a writer has claimed the file, even one that is not running.
  void require_unclaimed() const;
  /// The path to which a claim has renamed a file since the last call.
  std::optional<std::string> take_old_name() { return std::exchange(old_name_, {}); }
  file_mark end() const { return file_.mark(file_.status().st_size); }
  /// The lines up to the next sync() go to the file that the path names at the first of them.
  void add(std::string_view line);
  /// Makes the lines durable. Returns the end of the file if any were added since the last call.
  std::optional<file_mark> sync();

private:
  user_file open() const;
  void follow_path();
  void write_buffer();

  file_location location_;
  user_file file_;
  std::string buffer_;
  std::optional<std::string> old_name_;
  std::function<std::optional<file_mark>(std::uint64_t)> committed_; ///< set by claim()
  bool has_unsynced_ = false;
};

} // namespace troupe::builtin
