// Divides the content of a log file into records.
#pragma once

#include "actors/builtin/record_joiner.hpp"
#include "actors/builtin/user_file.hpp"

namespace troupe::builtin {

/// The first offset from `offset` on that has no NUL byte, or the end of the file. A sparse file, a power loss, and a
/// writer without O_APPEND that continues after a truncation all leave such bytes.
std::int64_t first_written_byte(const user_file& file, std::int64_t offset = 0);
/// The offset after the last line end.
std::int64_t end_of_last_line(const user_file& file);

constexpr std::int64_t format_sample_bytes = 64 * 1024;
/// Such as "zstd", "UTF-16" or "binary", for the first written bytes of a file. Empty if they are lines of text.
std::string_view unreadable_format_of(std::string_view sample);
/// The error for a file in such a format.
std::string describe_unreadable(const user_file& file, std::string_view format);

/// The complete records among the next file_tail::line_max_bytes. The lines of a record are joined by LF. NUL bytes
/// before a line are skipped, and a run of them inside a line ends it.
log_records read_records(const user_file& file, std::int64_t offset, const record_start& starts_record, file_end end);

} // namespace troupe::builtin
