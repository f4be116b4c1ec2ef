#define CAF_SUITE node_lives
#include "caf/test/unit_test.hpp"

#include "actors/node/node_supervisor.hpp"
#include "actors/testing/virtual_clock.hpp"
#include "runtime/simulated/simulated_file_system.hpp"

#include <optional>
#include <string>
#include <string_view>

#include <caf/all.hpp>
#include <caf/scheduler/test_coordinator.hpp>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

struct virtual_time : caf::actor_system_config {
  virtual_time() { set("scheduler.policy", caf::atom("testing")); }
};

/// A node on a disk in memory, in virtual time, its supervisor in the hands of the test.
struct fixture {
  fixture() {
    scheduler.advance_time(1h); // no moment is 0, which some take for "none"
    disk.on_operation = [this](std::string_view kind, const std::string&) { times_locked += kind == "lock"; };
    start();
  }
  ~fixture() {
    caf::anon_send_exit(supervisor, caf::exit_reason::user_shutdown);
    run();
  }

  void start() {
    config::node_options options;
    options.data_directory = "data";
    options.journal_file_bytes = 32 << 20;
    options.cache_bytes = 64 << 20;
    node_ports ports{&disk, &clock, ++lives};
    ports.own_threads = false;
    ports.open_listeners = false;
    auto parts = open_node(options, ports);
    CAF_REQUIRE(parts);
    node_events events;
    events.ready = [this](const node_access& node) { ++times_ready, sessions = node.sessions; };
    events.ended = [this](const std::string& why) { end = why; };
    times_ready = 0;
    supervisor = system.spawn(node_supervisor, std::make_shared<node_parts>(std::move(*parts)), events);
    CAF_REQUIRE(gets_ready(1));
  }

  /// Everybody does what there is to do; only the actors of that name wait for the disk.
  void run(std::string_view but = {}) {
    scheduler.run_jobs_filtered([but](caf::resumable* job) {
      auto* actor = dynamic_cast<caf::scheduled_actor*>(job);
      return !actor || actor->name() != but;
    });
  }

  void pass(std::chrono::milliseconds time, std::string_view but = {}) {
    for (run(but); time > 0ms; time -= 1ms) {
      scheduler.advance_time(1ms);
      run(but);
    }
  }

  bool gets_ready(int times) {
    for (int ms = 0; times_ready < times && ms < 20'000; ++ms)
      pass(1ms);
    return times_ready == times;
  }

  caf::strong_actor_ptr find(const std::string& child) {
    caf::strong_actor_ptr found;
    caf::scoped_actor self{system, true};
    auto asked = self->request(supervisor, caf::infinite, find_child{child});
    run();
    asked.receive([&](caf::strong_actor_ptr& which) { found = std::move(which); },
                  [](const caf::error&) { CAF_FAIL("the supervisor has ended"); });
    return found;
  }

  void kill(const std::string& child) { caf::anon_send_exit(find(child), caf::exit_reason::kill); }

  /// Something to do: who has nothing ends with the last one that knows it.
  void employ_reader() {
    caf::anon_send(caf::actor_cast<reader_keeper_actor>(find("reader_keeper")), partitions_forgotten{});
  }

  bool is_locked() {
    auto taken = disk.lock("data/lock");
    return !taken && taken.error() == errc::in_use;
  }

  virtual_time config;
  caf::actor_system system{config};
  caf::scheduler::test_coordinator& scheduler = dynamic_cast<caf::scheduler::test_coordinator&>(system.scheduler());
  testing::virtual_clock clock{scheduler.clock()};
  test::simulated_file_system disk;
  const std::size_t actors_without_node = system.registry().running();
  std::uint64_t lives = 0;
  int times_locked = 0;
  int times_ready = 0;
  std::optional<std::string> end;
  kafka::session_environment sessions;
  node_supervisor_actor supervisor;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(node_lives_tests, fixture)

CAF_TEST(who writes to the disk takes all others along) {
  kill("disk");
  run();
  CAF_REQUIRE(end);
  CAF_CHECK(end->find("disk ended") == 0);
  CAF_CHECK_EQUAL(system.registry().running(), actors_without_node);
}

CAF_TEST(the directory stays locked until the last one who writes to it has ended) {
  for (auto* last : {"raft_driver", "disk", "flusher", "reader"}) {
    employ_reader();
    caf::anon_send_exit(supervisor, caf::exit_reason::user_shutdown);
    run(last);
    CAF_CHECK(is_locked());
    run();
    CAF_CHECK(!is_locked());
    start();
  }
}

CAF_TEST(nothing begins anew while somebody of before writes and nobody else gets the directory) {
  auto controller = find("controller");
  employ_reader();
  caf::anon_send_exit(controller, caf::exit_reason::kill);
  pass(1s, "reader");
  CAF_CHECK_EQUAL(times_ready, 1);
  CAF_CHECK(gets_ready(2));
  CAF_CHECK_EQUAL(times_locked, 1);
}

CAF_TEST(who is told to stop does not wait to begin anew) {
  kill("controller");
  run();
  CAF_REQUIRE(!end);
  caf::anon_send(supervisor, stop_node{});
  run(); // no time passes
  CAF_REQUIRE(end);
  CAF_CHECK(end->empty());
}

CAF_TEST(requests are served while the root or the broker is stalled and also after a restart) {
  for (auto* stalled : {"node_supervisor", "broker"}) {
    caf::scoped_actor client{system, true};
    caf::anon_send(sessions.groups,
                   group_request{{}, "g", coordinator::list_groups{}, caf::actor_cast<group_client>(client)});
    caf::anon_send(sessions.producer_ids,
                   producer_id_request{{}, caf::actor_cast<decltype(producer_id_request::reply_to)>(client)});
    pass(100ms, stalled);
    int served = 0;
    for (int i = 0; i < 2; ++i)
      client->receive([&](const group_reply& reply) { served += reply.code == errc::none; },
                      [&](const producer_id_reply& reply) { served += reply.code == errc::none; },
                      caf::after(0s) >> [] {});
    CAF_CHECK_EQUAL(served, 2);
    kill("coordinator_host");
    kill("producer_ids");
    pass(100ms);
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
