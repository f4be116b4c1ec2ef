// Reads what is left of a damaged file. Unreadable blocks and a missing end come back as bytes that are no part of a
// valid batch, so a segment_walk reports them like any other corruption.
#pragma once

#include "runtime/storage/segment/segment_walk.hpp"

#include <set>

namespace troupe::storage {

/// What stands in for the byte at `position`. Never zero, which is padding, and never a batch's magic byte.
constexpr char lost_byte(std::uint64_t position) noexcept { return static_cast<char>(0x80 | (position * 37 % 128)); }

class salvaging_source final : public chunk_source {
public:
  /// `from` is null if the file is missing.
  salvaging_source(const file* from, std::size_t chunk_size, std::uint64_t size)
      : chunk_source(chunk_size, size), from_(from) {}

  /// Whether a block that was read in [begin, end) failed with an I/O error.
  bool has_unreadable(std::uint64_t begin, std::uint64_t end) const;
  /// Several blocks have failed and none was read. That points to the disk, not to sectors.
  bool is_all_unreadable() const noexcept { return unreadable_.size() > 1 && !has_read_; }
  std::uint64_t read_bytes() const noexcept { return read_bytes_; }

protected:
  result<bytes> chunk(std::uint64_t number) override;

private:
  result<bytes> read_by_blocks(std::uint64_t begin, std::uint64_t end);

  const file* from_;
  std::set<std::uint64_t> unreadable_; ///< positions of blocks; not tried again, since one attempt can take seconds
  bool has_read_ = false;
  std::uint64_t read_bytes_ = 0;
  std::uint64_t number_ = 0;
  bytes current_;
};

} // namespace troupe::storage
