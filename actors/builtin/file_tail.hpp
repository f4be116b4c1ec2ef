// Reads the lines of one growing file across its rotations: a log_follower for callers without a clock.
#pragma once

#include "actors/builtin/user_file.hpp"

namespace troupe::builtin {

class log_follower;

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
  std::shared_ptr<log_follower> follower_;
  std::string position_;
  std::int64_t now_ms_ = 0;
};

} // namespace troupe::builtin
