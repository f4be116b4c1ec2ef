#define CAF_SUITE nonblocking_clock

#include <troupe/nonblocking_clock.hpp>

#include "actors/scheduler/standby_sharing.hpp"

#include <caf/test/unit_test.hpp>

#include <atomic>
#include <future>
#include <thread>

#include <caf/all.hpp>
#include <caf/scheduler/test_coordinator.hpp>

namespace {

using namespace std::chrono_literals;

/// More than fit into the queue of CAF's clock.
constexpr int many_actors = 200;
constexpr auto deadline = 20s;

using configure = std::function<void(caf::actor_system_config&)>;

std::vector<configure> every_scheduler() {
  return {[](auto& config) { troupe::use_nonblocking_clock(config); },
          [](auto& config) {
            troupe::use_nonblocking_clock(config);
            config.set("scheduler.policy", caf::atom("sharing"));
          },
          [](auto& config) { config.template load<troupe::standby_coordinator>(); }};
}

/// Runs `body` and destroys the system. A deadlock ends the test program, since the thread cannot be joined.
void run_to_exit(const configure& how, const std::function<void(caf::actor_system&)>& body) {
  auto ended = std::async(std::launch::async, [&] {
    caf::actor_system_config config;
    how(config);
    caf::actor_system system{config};
    body(system);
  });
  CAF_REQUIRE(ended.wait_for(deadline) == std::future_status::ready);
}

/// Lazy, so that the scheduler never holds a handle to it.
template <caf::spawn_options Options = caf::lazy_init>
caf::actor idle_actor(caf::actor_system& system, const std::function<void()>& on_exit) {
  auto actor = system.spawn<Options>([]() -> caf::behavior { return {[](int) {}}; });
  actor->attach_functor([on_exit] { on_exit(); });
  return actor;
}

template <caf::spawn_options Options = caf::lazy_init>
std::vector<caf::actor> idle_actors(caf::actor_system& system, const std::function<void()>& on_exit) {
  std::vector<caf::actor> actors;
  for (int i = 0; i < many_actors; ++i)
    actors.push_back(idle_actor<Options>(system, on_exit));
  return actors;
}

caf::actor terminated_actor(caf::actor_system& system) {
  auto actor = system.spawn([] {});
  caf::scoped_actor { system } -> wait_for(actor);
  return actor;
}

struct clock_config : caf::actor_system_config {
  clock_config() { troupe::use_nonblocking_clock(*this); }
};

struct clock_fixture {
  int receive_number() {
    int number = -1;
    self->receive([&](int received) { number = received; }, caf::after(deadline) >> [] {});
    return number;
  }

  clock_config config;
  caf::actor_system system{config};
  caf::scoped_actor self{system};
};

} // namespace

CAF_TEST(an undeliverable delayed message may hold the last handles of many actors) {
  for (const auto& how : every_scheduler()) {
    std::atomic<int> ended{0};
    run_to_exit(how, [&](caf::actor_system& system) {
      caf::delayed_anon_send(terminated_actor(system), 1ms, idle_actors(system, [&] { ++ended; }));
    });
    CAF_CHECK_EQUAL(ended.load(), many_actors);
  }
}

CAF_TEST(actors that are destroyed on the clock thread may send delayed messages) {
  for (const auto& how : every_scheduler()) {
    std::atomic<int> received{0};
    run_to_exit(how, [&](caf::actor_system& system) {
      auto counter = system.spawn([&]() -> caf::behavior { return {[&](int) { ++received; }}; });
      caf::delayed_anon_send(terminated_actor(system), 1ms,
                             idle_actors(system, [counter] { caf::delayed_anon_send(counter, 1ms, 1); }));
    });
    CAF_CHECK_EQUAL(received.load(), many_actors);
  }
}

CAF_TEST(messages and timeouts that are pending at shutdown may hold the last handles of many actors) {
  for (const auto& how : every_scheduler()) {
    std::atomic<int> ended{0};
    run_to_exit(how, [&](caf::actor_system& system) {
      auto spawn_many = [&] { return idle_actors<caf::lazy_init + caf::hidden>(system, [&] { ++ended; }); };
      for (const auto& actor : spawn_many())
        caf::delayed_anon_send(actor, 1h, 1);
      for (const auto& actor : spawn_many())
        system.clock().set_request_timeout(system.clock().now() + 1h, caf::actor_cast<caf::abstract_actor*>(actor),
                                           caf::make_message_id(1).response_id());
    });
    CAF_CHECK_EQUAL(ended.load(), 2 * many_actors);
  }
}

CAF_TEST(the configuration still chooses the scheduler) {
  clock_config simulated;
  simulated.set("scheduler.policy", caf::atom("testing"));
  caf::actor_system first{simulated};
  CAF_CHECK(dynamic_cast<caf::scheduler::test_coordinator*>(&first.scheduler()) != nullptr);

  caf::actor_system_config own;
  own.load<troupe::standby_coordinator>();
  troupe::use_nonblocking_clock(own);
  caf::actor_system second{own};
  CAF_CHECK(dynamic_cast<troupe::standby_coordinator*>(&second.scheduler()) != nullptr);
}

CAF_TEST_FIXTURE_SCOPE(nonblocking_clock_tests, clock_fixture)

CAF_TEST(messages arrive by due time and then in the order of sending) {
  auto start = system.clock().now();
  self->delayed_send(self, 1h, 0);
  self->scheduled_send(self, start + 2ms, 1);
  self->scheduled_send(self, start + 2ms, 2);
  self->scheduled_send(self, start + 20ms, 3);
  for (int expected : {1, 2, 3})
    CAF_CHECK_EQUAL(receive_number(), expected);
  CAF_CHECK(system.clock().now() >= start + 20ms);
}

CAF_TEST(a delayed message reaches the members of a group) {
  auto group = system.groups().anonymous();
  self->join(group);
  system.clock().schedule_message(system.clock().now() + 1ms, group, nullptr, caf::make_message(7));
  CAF_CHECK_EQUAL(receive_number(), 7);
  self->leave(group);
}

CAF_TEST(a request times out) {
  const caf::scoped_actor silent{system};
  system.spawn([to = caf::actor{silent}, report = caf::actor{self}](caf::event_based_actor* me) {
    me->request(to, 1ms, 1)
        .then([=] { me->send(report, 0); },
              [=](const caf::error& why) { me->send(report, why == caf::sec::request_timeout ? 1 : 0); });
  });
  CAF_CHECK_EQUAL(receive_number(), 1);
}

CAF_TEST(a receive timeout replaces the previous one) {
  auto* actor = caf::actor_cast<caf::abstract_actor*>(self);
  auto references = actor->ctrl()->strong_refs.load();
  auto set = [&](auto delay, std::uint64_t id) {
    system.clock().set_ordinary_timeout(system.clock().now() + delay, actor, caf::atom("receive"), id);
  };
  set(1h, 1);
  auto with_one = actor->ctrl()->strong_refs.load();
  set(2h, 2);
  CAF_CHECK_EQUAL(actor->ctrl()->strong_refs.load(), with_one);
  system.clock().cancel_ordinary_timeout(actor, caf::atom("receive"));
  CAF_CHECK_EQUAL(actor->ctrl()->strong_refs.load(), references);

  system.spawn([report = caf::actor{self}](caf::event_based_actor* me) -> caf::behavior {
    return {caf::after(1ms) >> [=] {
      me->send(report, 1);
      me->quit();
    }};
  });
  CAF_CHECK_EQUAL(receive_number(), 1);
}

CAF_TEST(cancelling the timeouts of an actor leaves those of others) {
  const caf::scoped_actor other{system};
  auto references = [](const caf::scoped_actor& of) { return of->ctrl()->strong_refs.load(); };
  auto before = references(self);
  for (auto* actor : {self.ptr(), other.ptr()}) {
    system.clock().set_request_timeout(system.clock().now() + 1h, actor, caf::make_message_id(1).response_id());
    system.clock().set_multi_timeout(system.clock().now() + 1h, actor, caf::atom("stream"), 1);
  }
  auto of_other = references(other);
  system.clock().cancel_timeouts(self.ptr());
  CAF_CHECK_EQUAL(references(self), before);
  CAF_CHECK_EQUAL(references(other), of_other);
}

CAF_TEST_FIXTURE_SCOPE_END()
