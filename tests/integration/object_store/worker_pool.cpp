#define CAF_SUITE worker_pools
#include "caf/test/unit_test.hpp"

#include "runtime/base/worker_pool.hpp"

#include <future>
#include <latch>

using namespace troupe;

CAF_TEST(a pool grows to its limit and then bounds the waiting jobs) {
  std::latch running{2};
  std::latch released{1};
  std::promise<void> last;
  worker_pool pool{"test", {.threads_max = 2, .waiting_max = 2}};
  for (int i = 0; i < 2; ++i)
    CAF_CHECK(pool.post([&] {
      running.count_down();
      released.wait();
    }));
  running.wait();
  CAF_CHECK(pool.post([] {}) && pool.post([&] { last.set_value(); }));
  CAF_CHECK(!pool.post([] {}));
  released.count_down();
  CAF_CHECK(last.get_future().wait_for(std::chrono::seconds{60}) == std::future_status::ready);
  pool.stop();
  CAF_CHECK(!pool.post([] {}));
}

CAF_TEST(a job may destroy its pool) {
  auto pool = std::make_unique<worker_pool>("test", 2);
  auto destroyed = std::make_shared<std::promise<void>>();
  auto outcome = destroyed->get_future();
  pool->post([&pool, destroyed] {
    pool.reset();
    destroyed->set_value();
  });
  CAF_CHECK(outcome.wait_for(std::chrono::seconds{60}) == std::future_status::ready);
}
