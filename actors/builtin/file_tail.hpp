// Reads the lines of a growing file, across rotation by rename or by copy and truncate.
#pragma once

#include "actors/builtin/user_file.hpp"

namespace troupe::builtin {

class file_tail {
public:
  /// The size of one read. A longer line is split.
  static constexpr std::int64_t line_max_bytes = 512 * 1024;

  /// Without a position, starts at the beginning of the file and skips the files rotated earlier.
  file_tail(file_location location, std::optional<file_mark> position);

  /// The next complete lines, without their line ends; none if there are none yet.
  std::vector<std::string> read();
  /// After the lines returned so far.
  const file_mark& position() const { return position_; }

private:
  struct generation {
    std::string name;
    file_mark end;
  };

  /// The files that have data: NAME.1, NAME-20260131 and so on, oldest first, then NAME.
  std::vector<generation> generations() const;
  std::optional<user_file> find_current() const;
  std::optional<user_file> find_next() const;
  bool is_rotated(const user_file& file) const;
  std::vector<std::string> read_lines(const user_file& file, file_mark from, bool is_complete);

  file_location location_;
  file_mark position_;
  std::optional<user_file> current_; ///< the file of the position, if it still exists
};

} // namespace troupe::builtin
