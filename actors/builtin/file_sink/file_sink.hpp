// The actor type `file_sink`. It appends to one file, or rolls immutable files into a directory or a bucket.
#pragma once

#include "actors/builtin/column_map.hpp"
#include "actors/builtin/http_endpoint.hpp"

namespace troupe::builtin {

enum class folder_period : std::uint8_t { hour, day };

/// Exactly one of `path`, `directory` and `url` is set.
struct file_sink_options {
  explicit file_sink_options(option_reader& read);

  std::string path;
  std::optional<std::string> key_separator;

  std::string directory;
  std::string url;
  folder_period folders = folder_period::hour;
  std::chrono::milliseconds roll = std::chrono::minutes{5};
  column_map columns;
};

handler_type file_sink_type(const node_permissions& node);

} // namespace troupe::builtin
