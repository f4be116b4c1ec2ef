#include "runtime/memory/free_memory.hpp"

#include <algorithm>
#include <mutex>

#include <malloc.h>

namespace troupe::memory {

namespace {

std::mutex allocator_mutex;
int kept_free_bytes = 0; ///< 0: the allocator has its defaults

void set_kept_top(int size_bytes) {
  ::mallopt(M_TRIM_THRESHOLD, size_bytes);
  ::mallopt(M_TOP_PAD, std::min(size_bytes, 64 << 20)); // or an arena calls mprotect() for each batch that it grows by
}

} // namespace

void keep_free_memory(int size_bytes) {
  const std::lock_guard lock{allocator_mutex};
  ::mallopt(M_MMAP_THRESHOLD, std::min(size_bytes, 32 << 20)); // glibc's maximum
  set_kept_top(kept_free_bytes = size_bytes);
}

void release_free_memory() {
  constexpr int trimming_block_bytes = 128 << 10; // glibc trims an arena when a block of 64 KiB or more is freed
  const std::lock_guard lock{allocator_mutex};
  if (kept_free_bytes > 0) {
    set_kept_top(trimming_block_bytes);
    auto* volatile block = new char[trimming_block_bytes];
    delete[] block;
    set_kept_top(kept_free_bytes);
  }
  ::malloc_trim(0);
}

} // namespace troupe::memory
