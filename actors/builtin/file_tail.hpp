// Reads the lines of a growing file, across rotation by rename or by copy and truncate.
#pragma once

#include "actors/builtin/user_file.hpp"

namespace troupe::builtin {

class file_tail {
public:
  /// The size of one read. A longer line is split.
  static constexpr std::int64_t line_max_bytes = 512 * 1024;

  /// This many rotated files are watched for lines from writers that reopen the file late.
  static constexpr std::size_t finished_max = 8;

  /// Without a position, starts at the beginning of the file and skips what the files rotated earlier have.
  file_tail(file_location location, const std::optional<std::string>& position);

  /// The next complete lines, without their line ends; none if there are none yet.
  std::vector<std::string> read();
  /// After the lines returned so far.
  std::string position() const;

private:
  struct generation {
    std::string name;
    file_mark end;
  };

  struct finished_file {
    user_file file;
    file_mark end;
  };

  /// The files that have data: NAME.1, NAME-20260131 and so on, oldest first, then NAME.
  std::vector<generation> generations() const;
  std::optional<user_file> find_current() const;
  std::optional<user_file> find_next() const;
  bool is_rotated(const user_file& file) const;
  bool is_finished(const generation& one) const;
  void finish(user_file file, file_mark end);
  std::vector<std::string> read_late_lines();

  file_location location_;
  file_mark position_;
  std::optional<user_file> current_;    ///< the file of the position, if it still exists
  std::vector<finished_file> finished_; ///< oldest first
};

} // namespace troupe::builtin
