// Appends lines to a file.
#pragma once

#include "actors/builtin/user_file.hpp"

#include <functional>

namespace troupe::builtin {

class line_writer {
public:
  /// Creates the file. It may be shared with other writers and rotated, unless claim() is called.
  explicit line_writer(file_location location);

  /// Locks the file for the life of this writer and truncates it to its committed end. A file that has content but no
  /// matching commit is renamed to NAME.old-N instead, since the content may be someone else's.
  /// `committed` is kept, for the file in another directory to which the path may lead later.
  void claim(const std::function<std::optional<file_mark>(std::uint64_t inode)>& committed);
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
  std::function<std::optional<file_mark>(std::uint64_t)> committed_; ///< set by claim()
  bool has_unsynced_ = false;
};

} // namespace troupe::builtin
