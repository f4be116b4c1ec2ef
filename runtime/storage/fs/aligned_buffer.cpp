#include "runtime/storage/fs/aligned_buffer.hpp"

#include <algorithm>
#include <new>

#include <sys/mman.h>

namespace troupe::storage {

namespace {

constexpr std::size_t round_up(std::size_t n, std::size_t unit) { return (n + unit - 1) / unit * unit; }

} // namespace

void aligned_buffer::reserve(std::size_t capacity) {
  if (capacity <= capacity_)
    return;
  capacity = std::max(capacity, capacity_ + capacity_ / 2);
  auto is_huge = capacity >= huge_page_size_bytes / 2;
  auto unit = is_huge ? huge_page_size_bytes : block_size_bytes;
  capacity = round_up(capacity, unit);
  auto* memory = static_cast<char*>(std::aligned_alloc(unit, capacity));
  if (!memory)
    throw std::bad_alloc{};
  // A disk gets a large write in a few pieces then, not in one for each 4 KiB. A system without huge pages refuses.
  if (is_huge)
    static_cast<void>(::madvise(memory, capacity, MADV_HUGEPAGE));
  if (size_ > 0)
    std::memcpy(memory, data_.get(), size_);
  data_.reset(memory);
  capacity_ = capacity;
}

} // namespace troupe::storage
