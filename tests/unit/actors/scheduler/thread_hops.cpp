#define CAF_SUITE thread_hops

#include "actors/scheduler/loop_threads.hpp"
#include "actors/scheduler/migrating_actor.hpp"
#include "actors/supervision/routing_actor.hpp"

#include <caf/test/unit_test.hpp>

#include <future>
#include <thread>

namespace {

using namespace troupe;

/// A message is the number of its wake_on.
struct policy_in_message {
  static wake_on of(const caf::type_erased_tuple& content) {
    return content.match_elements<int>() ? static_cast<wake_on>(content.get_as<int>(0)) : wake_on::scheduler;
  }
};

struct even_numbers {
  using routes = caf::actor;

  static bool forward(const caf::actor& child, const caf::type_erased_tuple& content) {
    auto is_even = content.match_elements<int>() && content.get_as<int>(0) % 2 == 0;
    if (is_even)
      caf::anon_send(child, content.get_as<int>(0));
    return is_even;
  }
};

void await_idle(const caf::actor& actor) {
  while (!static_cast<caf::scheduled_actor*>(caf::actor_cast<caf::abstract_actor*>(actor))->mailbox().blocked())
    std::this_thread::yield();
}

struct fixture {
  fixture() { CAF_REQUIRE(pool.resize(1)); }

  caf::actor spawn_migrating() {
    auto actor = system.spawn([this](migrating_actor<caf::event_based_actor, policy_in_message>*) -> caf::behavior {
      return {[this](int) { ++(current_loop().expired() ? on_scheduler : on_loop); }};
    });
    await_idle(actor);
    return actor;
  }

  /// Sends from the loop's thread or from this one. Returns how many ran on the loop.
  int wake(const std::vector<caf::actor>& actors, wake_on where, bool from_loop) {
    on_loop = on_scheduler = 0;
    auto send = [actors, where] {
      for (const auto& actor : actors)
        caf::anon_send(actor, static_cast<int>(where));
    };
    from_loop ? run_on(pool.assign(), send) : send();
    while (on_loop + on_scheduler < std::ssize(actors))
      std::this_thread::yield();
    std::ranges::for_each(actors, await_idle);
    return on_loop;
  }

  std::atomic<int> on_loop{0}, on_scheduler{0};
  caf::actor_system_config config;
  caf::actor_system system{config};
  loop_threads pool{system, "test"};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(thread_hop_tests, fixture)

CAF_TEST(an actor follows its last sender and outlives its home) {
  const std::vector actor{spawn_migrating()};
  CAF_CHECK_EQUAL(wake(actor, wake_on::home_loop, true), 0);
  CAF_CHECK_EQUAL(wake(actor, wake_on::sending_loop, true), 1);
  CAF_CHECK_EQUAL(wake(actor, wake_on::scheduler, true), 0);
  CAF_CHECK_EQUAL(wake(actor, wake_on::home_loop, false), 1);
  CAF_CHECK_EQUAL(wake(actor, wake_on::sending_loop, false), 0);
  CAF_CHECK_EQUAL(wake(actor, wake_on::home_loop, false), 0);
  CAF_CHECK_EQUAL(wake(actor, wake_on::sending_loop, true), 1);
  CAF_REQUIRE(pool.resize(0));
  CAF_CHECK_EQUAL(wake(actor, wake_on::home_loop, false), 0);
}

CAF_TEST(a full round leaves actors to the scheduler) {
  std::vector<caf::actor> actors(40);
  std::ranges::generate(actors, [this] { return spawn_migrating(); });
  CAF_CHECK_EQUAL(wake(actors, wake_on::sending_loop, true), 16);
  CAF_CHECK_EQUAL(wake(actors, wake_on::home_loop_always, true), 40);
}

CAF_TEST(what a full round leaves runs on a worker in rounds of 64) {
  std::atomic<int> rounds{0}, finished{0};
  {
    const wakeup_batch together;
    for (int i = 0; i < 130; ++i)
      run_on_worker(system, [&] {
        thread_local bool is_in_round = false;
        if (!std::exchange(is_in_round, true))
          ++rounds;
        after_round([&] {
          is_in_round = false;
          ++finished;
        });
      });
  }
  while (finished < 130)
    std::this_thread::yield();
  CAF_CHECK_EQUAL(rounds.load(), 3);
}

CAF_TEST(the jobs of a batch run in one round before any of their wakeups) {
  std::string order;
  auto done = std::make_shared<std::promise<void>>();
  auto finished = done->get_future();
  {
    const wakeup_batch together;
    for (char job : {'a', 'b', 'c'})
      run_on(pool.assign(), [&order, job] {
        after_round([&order] { order += '!'; });
        order += job;
      });
    run_on(pool.assign(), [done] { after_round([done] { done->set_value(); }); });
  }
  finished.wait();
  CAF_CHECK_EQUAL(order, "abc!!!");
}

CAF_TEST(routed messages skip an idle supervisor and never overtake what it forwards) {
  caf::scoped_actor self{system};
  auto forwarded = std::make_shared<std::atomic<int>>(0);
  auto parent =
      system.spawn([forwarded, child = caf::actor_cast<caf::actor>(self)](
                       supervision::routing_actor<caf::event_based_actor, even_numbers>* me) -> caf::behavior {
        me->routes.set(std::make_shared<caf::actor>(child));
        return {[forwarded, child](int number) {
          ++*forwarded;
          caf::anon_send(child, number);
        }};
      });
  await_idle(parent);
  self->request(parent, std::chrono::minutes{1}, 0).receive([] {}, [](caf::error&) { CAF_FAIL("no response"); });
  CAF_CHECK_EQUAL(forwarded->load(), 0);
  constexpr int count = 5'000;
  for (int i = 1; i < count; ++i) {
    caf::anon_send(parent, i);
    if (i % 101 == 0)
      await_idle(parent);
  }
  int in_place = 0;
  for (int i = 0; i < count; ++i)
    self->receive([&](int number) { in_place += number == i; });
  CAF_CHECK_EQUAL(in_place, count);
}

CAF_TEST_FIXTURE_SCOPE_END()
