// The line that a record becomes in a rolled file, and the folder of that file.
#pragma once

#include "actors/builtin/file_sink/file_sink.hpp"

namespace troupe::builtin {

class json_lines {
public:
  json_lines(column_map columns, folder_period folders) : columns_(std::move(columns)), folders_(folders) {}

  /// One JSON object and a newline, valid until the next call. Throws decode_error only if there are `columns`.
  std::string_view line_of(const message& input);
  /// Such as "utc_date=2026-01-31/utc_hour=13". A time before 1970 or after 9999 counts as the nearest one within.
  const std::string& folder_of(std::int64_t timestamp_ms);

private:
  void print_part(const field_path& part, std::string_view bytes);

  column_map columns_;
  folder_period folders_;
  record_fields record_{message{}};
  std::string line_;
  std::optional<std::int64_t> period_; ///< of `folder_`, counted from 1970
  std::string folder_;
};

} // namespace troupe::builtin
