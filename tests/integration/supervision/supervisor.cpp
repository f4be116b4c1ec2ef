#define CAF_SUITE supervisor
#include "caf/test/dsl.hpp"

#include "actors/supervision/stable_address.hpp"
#include "actors/supervision/supervisor.hpp"

using namespace troupe;
using namespace troupe::supervision;
using namespace std::chrono_literals;

namespace {

using lines = std::vector<std::string>;

constexpr child_spec base{"base"};
constexpr child_spec middle{.name = "middle", .stage = 1};
constexpr child_spec top{.name = "top", .stage = 2};
constexpr child_spec branch{.name = "branch", .type = child_type::subtree};
constexpr child_spec limited{.name = "limited", .type = child_type::dynamic, .intensity = {2, 1'000}};

struct parent_state {
  explicit parent_state(caf::event_based_actor* self) : children(self, "parent") {}
  supervisor children;
};

struct fixture : test_coordinator_fixture<> {
  fixture() {
    parent = sys.spawn([this](caf::stateful_actor<parent_state>* actor) -> caf::behavior {
      children = &actor->state.children;
      children->log_to(log);
      actor->set_down_handler([this](caf::down_msg& down) { children->on_down(down); });
      return {[](int) {}};
    });
    sched.run();
  }
  ~fixture() override {
    caf::anon_send_exit(parent, caf::exit_reason::kill);
    run();
  }

  caf::actor worker(const std::string& name) {
    seen.push_back("+" + name);
    auto actor = sys.spawn([this, name]() -> caf::behavior { return {[this, name](int) { seen.push_back(name); }}; });
    actor->attach_functor([this, name] { seen.push_back("-" + name); });
    return actor;
  }

  child_id add(const child_spec& spec, child_options options = {}) {
    options.start = [this, name = std::string{spec.name} + options.instance] { return worker(name); };
    auto id = children->add(spec, std::move(options));
    after(0ms);
    return id;
  }

  void crash(std::string_view label) { caf::anon_send_exit(children->find(label), caf::exit_reason::kill); }

  void stop(int last_stage = 0) {
    auto done = [this] { seen.emplace_back("done"); };
    children->stop(1s, done, last_stage);
  }

  /// Who started (+) and terminated (-) since the last call.
  lines after(std::chrono::milliseconds time) {
    sched.run();
    sched.advance_time(time);
    sched.run();
    // The tests call the supervisor from outside the parent, whose last execution unit is gone by then.
    caf::actor_cast<caf::local_actor*>(parent)->context(nullptr);
    return std::exchange(seen, {});
  }

  const child_options ignores_stop{.stop = [](const caf::actor&) {}};
  system_clock clock;
  supervision_log_ptr log = std::make_shared<supervision_log>(clock);
  lines seen;
  caf::actor parent;
  supervisor* children = nullptr;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(supervisor_tests, fixture)

CAF_TEST(each child has its own doubling delay) {
  add(base, {"1"});
  add(base, {"2"});
  for (auto delay : {10ms, 20ms, 40ms}) {
    crash("base 1");
    CAF_CHECK_EQUAL(after(delay - 1ms), lines{"-base1"});
    CAF_CHECK_EQUAL(after(1ms), lines{"+base1"});
  }
  crash("base 2");
  CAF_CHECK_EQUAL(after(10ms), (lines{"-base2", "+base2"}));
  CAF_CHECK_EQUAL(log->count().restarts, 4u);
}

CAF_TEST(only failures within the period count towards the intensity) {
  add(base);
  add(limited);
  for (auto pause : {1000ms, 1000ms, 100ms, 100ms}) {
    crash("limited");
    CAF_CHECK_EQUAL(after(pause), (lines{"-limited", "+limited"}));
  }
  crash("limited");
  CAF_CHECK_EQUAL(after(1min), (lines{"-limited", "-base"}));
  CAF_CHECK_EQUAL(log->count().waiting, 0u);
}

CAF_TEST(a removed child does not restart) {
  children->remove(add(base));
  CAF_CHECK_EQUAL(after(1min), lines{"-base"});
  auto waiting = add(limited);
  crash("limited");
  after(0ms);
  CAF_CHECK_EQUAL(log->count().waiting, 1u);
  children->remove(waiting);
  CAF_CHECK_EQUAL(after(1min), lines{});
  CAF_CHECK_EQUAL(log->count().actors, 0u);
}

CAF_TEST(stages stop in reverse and a slow child is killed) {
  add(top);
  add(base);
  add(middle, ignores_stop);
  stop();
  CAF_CHECK_EQUAL(after(999ms), lines{"-top"});
  CAF_CHECK_EQUAL(after(1ms), (lines{"-middle", "-base", "done"}));
}

CAF_TEST(a subtree gets no deadline) {
  add(branch, ignores_stop);
  stop();
  CAF_CHECK_EQUAL(after(1min), lines{});
  crash("branch");
  CAF_CHECK_EQUAL(after(0ms), (lines{"-branch", "done"}));
}

CAF_TEST(a stop cancels restarts except in the stages that it spares) {
  add(base);
  add(middle);
  add(top, ignores_stop);
  crash("middle");
  after(0ms);
  stop(1);
  crash("base");
  CAF_CHECK_EQUAL(after(10ms), (lines{"-base", "+base"}));
  stop();
  CAF_CHECK_EQUAL(after(1s), (lines{"-top", "-base", "done"}));
}

CAF_TEST(the deadline of a finished stop spares later children) {
  add(base);
  stop();
  after(0ms);
  add(base);
  CAF_CHECK_EQUAL(after(1min), lines{});
}

CAF_TEST(a stable address delivers to the current target without another hop) {
  stable_address address{sys};
  auto handle = address.as<caf::actor>();
  caf::anon_send(handle, 0);
  for (const auto* name : {"first", "second"}) {
    address.point_to(worker(name));
    after(0ms);
    caf::anon_send(handle, 1);
    sched.run_once();
    CAF_CHECK_EQUAL(seen, lines{name});
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
