#define CAF_SUITE deadline_timer

#include "actors/scheduler/deadline_timer.hpp"

#include <caf/test/unit_test.hpp>

#include <limits>

#include <caf/all.hpp>
#include <caf/scheduler/test_coordinator.hpp>

namespace {

using times = std::vector<std::int64_t>;

struct timer_fixture {
  timer_fixture() {
    actor = system.spawn([this](caf::event_based_actor* self) -> caf::behavior {
      owner = self;
      return {[](int) {}};
    });
    scheduler.run();
    create_timer();
  }
  ~timer_fixture() {
    caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
    scheduler.run();
    system.clock().cancel_all();
  }

  void create_timer(std::function<std::int64_t()> clock = {}) {
    timer.emplace(
        owner,
        [this] {
          fired_ms.push_back(timer->now_ms());
          then();
        },
        std::move(clock));
  }

  std::int64_t system_ms() { return system.clock().now().time_since_epoch() / std::chrono::milliseconds{1}; }
  std::size_t pending_messages() { return scheduler.clock().schedule().size(); }

  void run_to(std::int64_t end_ms) {
    while (system_ms() < end_ms) {
      scheduler.advance_time(std::chrono::milliseconds{1});
      scheduler.run();
    }
  }

  caf::actor_system_config config;
  caf::actor_system system{config.set("scheduler.policy", caf::atom("testing"))};
  caf::scheduler::test_coordinator& scheduler = dynamic_cast<caf::scheduler::test_coordinator&>(system.scheduler());
  caf::actor actor;
  caf::event_based_actor* owner = nullptr;
  std::optional<troupe::deadline_timer> timer;
  times fired_ms;
  std::function<void()> then = [] {};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(deadline_timer_tests, timer_fixture)

CAF_TEST(it fires once at the earliest deadline) {
  for (auto at_ms : {30, 10, 20})
    timer->set(at_ms);
  run_to(100);
  CAF_CHECK_EQUAL(fired_ms, times{10});
}

CAF_TEST(no deadline sends no message) {
  timer->set(std::nullopt);
  timer->set(std::numeric_limits<std::int64_t>::max());
  CAF_CHECK_EQUAL(pending_messages(), 0u);
}

CAF_TEST(a deadline in the past is due in a millisecond) {
  run_to(50);
  timer->set(10);
  run_to(60);
  CAF_CHECK_EQUAL(fired_ms, times{51});
}

CAF_TEST(cancelling allows a later deadline) {
  timer->set(10);
  timer->cancel();
  timer->set(40);
  run_to(50);
  timer->set(60);
  timer->cancel();
  run_to(100);
  CAF_CHECK_EQUAL(fired_ms, times{40});
}

CAF_TEST(short deadlines before a long one do not pile up messages) {
  then = [this] { timer->set(1000); };
  timer->set(1000);
  for (std::int64_t at_ms = 5; at_ms <= 500; at_ms += 5) {
    timer->set(at_ms);
    run_to(at_ms);
    CAF_REQUIRE_EQUAL(pending_messages(), 1u);
  }
  run_to(1000);
  CAF_CHECK_EQUAL(fired_ms.size(), 101u);
  CAF_CHECK_EQUAL(fired_ms.back(), 1000);
}

CAF_TEST(a distant deadline is met without a distant message) {
  timer->set(150'000);
  for (auto expected_ms : {60'000, 120'000, 150'000}) {
    CAF_CHECK(fired_ms.empty());
    scheduler.trigger_timeout();
    scheduler.run();
    CAF_CHECK_EQUAL(system_ms(), expected_ms);
  }
  CAF_CHECK_EQUAL(fired_ms, times{150'000});
}

CAF_TEST(deadlines may be on another clock) {
  create_timer([this] { return system_ms() + 5000; });
  timer->set(5020);
  run_to(30);
  CAF_CHECK_EQUAL(fired_ms, times{5020});
}

CAF_TEST(a destroyed timer does not fire and does not disturb its successor) {
  timer->set(10);
  create_timer();
  timer->set(20);
  then = [this] { timer.reset(); };
  run_to(30);
  CAF_CHECK_EQUAL(fired_ms, times{20});
}

CAF_TEST(it does not fire in a terminated actor) {
  timer->set(10);
  caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
  run_to(30);
  CAF_CHECK(fired_ms.empty());
}

CAF_TEST_FIXTURE_SCOPE_END()
