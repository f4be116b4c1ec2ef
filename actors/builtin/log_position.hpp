// How far the files of one log have been read, and its stored form.
//
//     position = file ' ' since_ns ' ' index [ ' ' path ] { LF file [ ' ' path ] }
//     file     = file_mark ' ' head offset ' ' head checksum ' ' is_drained ' ' is_latest
//     path     = hexadecimal digits
//
// The first line is the last file that has been begun, and `index` is its place among the others. Releases up to 0.5.0
// write only the file_mark of each line and ignore what follows it, so each release reads the other's positions.
#pragma once

#include "actors/builtin/user_file.hpp"

namespace troupe::builtin {

struct file_position {
  file_mark next{};
  file_mark head{};          ///< near the start, to recognize a file that has not been read or a copy that ends early
  bool is_drained = false;   ///< it had no further record at the last read
  bool is_latest = false;    ///< it has the log's name, or has had it and has no successor yet
  std::string linked_path{}; ///< see log_listing::linked_path_of(); finds the file after a link or directory has moved

  bool is_in(const user_file& file) const { return file.matches(head) && file.matches(next); }
};

struct log_position {
  std::vector<file_position> files{}; ///< oldest first
  std::int64_t since_ns = 0;          ///< rotated files that were modified earlier have been read or skipped
  bool predates_gzip = false;         ///< an older release has read nothing yet, and has ignored compressed files

  std::string to_string() const;
  /// Throws std::runtime_error.
  static log_position parse(const std::string& text);
};

} // namespace troupe::builtin
