#include "runtime/storage/fs/write_parts.hpp"

#include "runtime/storage/fs/aligned_buffer.hpp"
#include "runtime/storage/fs/file_system.hpp"

namespace troupe::storage {

write_parts::write_parts(std::span<const std::string_view> parts) noexcept : parts_(parts) {
  for (auto part : parts)
    left_bytes_ += part.size();
}

std::vector<std::string_view> write_parts::take(std::size_t size_bytes) {
  std::vector<std::string_view> slice;
  while (size_bytes > 0 && !parts_.empty()) {
    auto piece = parts_.front().substr(taken_bytes_, size_bytes);
    if (!piece.empty())
      slice.push_back(piece);
    size_bytes -= piece.size();
    left_bytes_ -= piece.size();
    taken_bytes_ += piece.size();
    if (taken_bytes_ == parts_.front().size()) {
      parts_ = parts_.subspan(1);
      taken_bytes_ = 0;
    }
  }
  return slice;
}

result<void> file::write_parts_at(std::uint64_t position, std::span<const std::string_view> parts) {
  aligned_buffer joined{write_parts{parts}.left_bytes()};
  for (auto part : parts)
    joined.append(part);
  return write_at(position, joined.view());
}

} // namespace troupe::storage
