// Bounded reading of the files that users supply: configurations, keys, certificates, secrets and JSON.
#pragma once

#include "runtime/base/limits.hpp"
#include <troupe/error.hpp>

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe {

struct input_limits {
  std::size_t max_bytes = 4 * limits::mib; ///< a whole number of MiB
  std::int64_t writer_wait_ms = 3'000;     ///< until a process opens a named pipe for writing
  std::int64_t end_wait_ms = 60'000;       ///< until a pipe or device ends; its writer may prompt for a passphrase
};

/// The content of a file, pipe or device. The detail of an error is the cause, without the path.
result<std::string> read_input_file(const std::string& path, const input_limits& limit = {});

/// Of arrays and objects in JSON, and of arrays, tables and dotted keys in TOML.
constexpr std::size_t input_depth_max = 64;

/// Whether JSON text nests deeper than input_depth_max. The text need not be valid.
bool is_json_too_deep(std::string_view text) noexcept;

} // namespace troupe
