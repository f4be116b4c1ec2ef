// How `troupe produce` turns its input into records.
#pragma once

#include <troupe/new_record.hpp>

namespace troupe::command {

enum class input_kind { lines, json_lines, whole };

struct input_format {
  input_kind kind = input_kind::lines;
  std::string key_separator{}; ///< for `lines`; empty: no keys
  bool is_raw = false;
  bool empty_is_null = false;
  bool keeps_partitions = false; ///< for `json_lines`
  /// A schema will encode it. In `json_lines` it is then any JSON, and the record gets its text.
  bool has_json_key = false;
  bool has_json_value = false;

  /// A blank line among lines of JSON.
  bool is_filler(std::string_view line) const;
  /// The line without its CR and, if it is a file's first, without a byte order mark. Error: the file is UTF-16.
  result<std::string_view> clean(std::string_view line, bool is_first) const;
  /// Error: a line of `json_lines` is not like those of `troupe consume --json`. What is valid but probably a mistake
  /// is added to `warnings`, in words that are the same for every such line.
  result<client::new_record> parse(std::string_view text, std::vector<std::string>* warnings = nullptr) const;
};

} // namespace troupe::command
