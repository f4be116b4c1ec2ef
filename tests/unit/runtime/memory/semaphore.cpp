#define CAF_SUITE semaphore
#include "caf/test/unit_test.hpp"

#include "runtime/memory/byte_semaphore.hpp"

using troupe::memory::byte_semaphore;

namespace {

struct fixture {
  byte_semaphore::permit take(std::size_t size_bytes, char name) {
    return pool.acquire(size_bytes, [this, name] { woken += name; });
  }

  std::string woken;
  byte_semaphore pool{100};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(semaphore_tests, fixture)

CAF_TEST(permits of any size are granted in order) {
  auto a = take(100, 'a');
  auto b = take(500, 'b');
  auto c = take(1, 'c');
  auto d = take(1, 'd');
  CAF_CHECK(!a.was_queued() && b.was_queued());
  a = {};
  CAF_CHECK_EQUAL(woken, "b");
  b.resize(10);
  CAF_CHECK_EQUAL(woken, "bcd");
  CAF_CHECK_EQUAL(pool.used_bytes(), 12u);
  CAF_CHECK_EQUAL(pool.waits(), 3u);
}

CAF_TEST(a pause queues all and a cancelled permit leaves nothing behind) {
  pool.set_paused(true);
  auto a = take(10, 'a');
  auto b = take(20, 'b');
  a = {};
  CAF_CHECK_EQUAL(pool.waiting(), 1u);
  pool.set_paused(false);
  CAF_CHECK_EQUAL(woken, "b");
  b = {};
  CAF_CHECK_EQUAL(pool.used_bytes(), 0u);
}

CAF_TEST_FIXTURE_SCOPE_END()
