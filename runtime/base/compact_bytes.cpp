#include "runtime/base/compact_bytes.hpp"

namespace troupe {

bytes compacted(bytes slice) {
  constexpr std::size_t header_bytes = 128;
  if (slice.retained_bytes() > slice.size() + slice.size() / 8 + header_bytes)
    return bytes::copy_of(slice.view());
  return slice;
}

void compact(std::span<bytes> slices) {
  std::size_t size = 0;
  std::size_t retained = 0;
  const char* previous_end = nullptr;
  for (const auto& slice : slices) {
    size += slice.size();
    if (slice.data() != previous_end) // adjacent slices share a chunk
      retained += slice.retained_bytes();
    previous_end = slice.data() + slice.size();
  }
  if (retained > 3 * size)
    for (auto& slice : slices)
      slice = compacted(std::move(slice));
}

} // namespace troupe
