// Stored data whose last four bytes are the big-endian CRC-32C of all bytes before them.
#pragma once

#include "runtime/base/crc32c.hpp"
#include "runtime/base/cursor.hpp"

namespace troupe {

constexpr std::size_t checksum_trailer_bytes = 4;

/// `size` includes the trailer.
inline void store_checksum_trailer(char* data, std::size_t size) noexcept {
  store_be(data + size - checksum_trailer_bytes, crc32c({data, size - checksum_trailer_bytes}));
}

/// For a string or a vector of characters.
void append_checksum_trailer(auto& content) {
  content.resize(content.size() + checksum_trailer_bytes);
  store_checksum_trailer(content.data(), content.size());
}

/// Whether `data` begins with `size` bytes that end with their checksum.
inline bool has_checksum_trailer(std::string_view data, std::size_t size) noexcept {
  auto covered = size - checksum_trailer_bytes;
  return size >= checksum_trailer_bytes && size <= data.size()
         && load_be<std::uint32_t>(data.data() + covered) == crc32c(data.substr(0, covered));
}

} // namespace troupe
