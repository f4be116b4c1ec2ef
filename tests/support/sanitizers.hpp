#pragma once

namespace troupe::test {

/// A sanitizer's allocator keeps freed memory, so the size of the process says nothing about the code under test.
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
constexpr bool memory_tells = false;
#else
constexpr bool memory_tells = true;
#endif

} // namespace troupe::test
