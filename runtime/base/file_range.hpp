// Bytes that stay in a file until a socket takes them from there.
#pragma once

#include "runtime/base/bytes.hpp"

#include <cstdint>
#include <memory>

namespace troupe {

struct file_range {
  std::shared_ptr<const void> owner; ///< keeps the descriptor open
  int descriptor = -1;
  std::uint64_t position = 0;
  std::size_t size_bytes = 0;
};

/// Bytes that stand for `range`. Their memory has only what the caller writes there, so whoever gets them must ask
/// range_of() for the content, and must not copy them.
bytes bytes_for(file_range range);
/// Where the content of such bytes, or of a slice of them, is.
file_range range_of(const bytes& data);

} // namespace troupe
