// How much freed memory the allocator keeps.
#pragma once

namespace troupe::memory {

/// At the top of each thread's arena, where malloc_trim() does not reach it.
void keep_free_memory(int size_bytes);
/// Returns free memory to the system, including that at the top of the calling thread's arena.
void release_free_memory();

} // namespace troupe::memory
