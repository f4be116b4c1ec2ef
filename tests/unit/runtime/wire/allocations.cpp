#include "tests/unit/runtime/wire/allocations.hpp"

#include <atomic>
#include <cstdlib>
#include <new>

namespace {

std::atomic<std::size_t> allocated_total{0};

} // namespace

std::size_t allocated_bytes() noexcept { return allocated_total.load(); }

#ifdef TROUPE_THREAD_SANITIZER

// Its runtime defines operator new, and calls this for each allocation.
extern "C" void __sanitizer_malloc_hook(const volatile void*, std::size_t size) { allocated_total += size; }

#else

void* operator new(std::size_t size) {
  allocated_total += size;
  if (auto* memory = std::malloc(size))
    return memory;
  throw std::bad_alloc{};
}

void operator delete(void* memory) noexcept { std::free(memory); }

void operator delete(void* memory, std::size_t) noexcept { std::free(memory); }

#endif
