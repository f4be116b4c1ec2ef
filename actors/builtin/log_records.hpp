// Divides the content of a log file into records.
#pragma once

#include "actors/builtin/user_file.hpp"

namespace troupe::builtin {

/// Whether a line starts a record. If it is empty, every line does.
using record_start = std::function<bool(std::string_view line)>;

/// What may still be appended to the end of a file.
enum class file_end : std::uint8_t {
  growing,  ///< more of its last record
  quiet,    ///< only the rest of an unfinished line
  complete, ///< nothing
};

struct log_records {
  std::vector<std::string> values{};
  std::int64_t end_offset = 0;
};

/// A writer without O_APPEND continues at its old offset after a truncation, which leaves zeros in front.
std::int64_t first_written_byte(const user_file& file);

/// The error for a file in a format such as "zstd".
std::string describe_unreadable(const user_file& file, std::string_view format);

/// The complete records among the next file_tail::line_max_bytes. The lines of a record are joined by LF.
log_records read_records(const user_file& file, std::int64_t offset, const record_start& starts_record, file_end end);

} // namespace troupe::builtin
