// The envelope that Docker or a Kubernetes runtime (CRI) puts around each line that a container writes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::builtin {

struct container_line {
  std::string_view stream{}; ///< stdout or stderr
  std::string_view time{};
  std::string_view prefix{}; ///< all that precedes `text`
  std::string_view text{};   ///< without its line end
  bool is_escaped = false;   ///< `text` is the inside of a JSON string
  bool is_partial = false;   ///< the next line of the stream continues `text`

  /// `text` as the container wrote it.
  std::string message() const;
};

/// `TIME STREAM TAG TEXT`.
std::optional<container_line> parse_cri_line(std::string_view line);
/// A line of CRI with a valid time, or a line as Docker's driver json-file writes it.
std::optional<container_line> parse_container_line(std::string_view line);

} // namespace troupe::builtin
