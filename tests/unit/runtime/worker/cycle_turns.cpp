#define CAF_SUITE cycle_turns
#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "runtime/worker/progress/cycle_turns.hpp"

using namespace troupe;
using namespace troupe::worker;

namespace {

turn_marks of_one_instance(const turn_mark& mark) { return {{{"saga", {"in", partition_id{0}}}, mark}}; }

} // namespace

CAF_TEST(a watch sees a turn once) {
  turn_log log;
  turn_watch watch;
  CAF_CHECK(log.mark(steady_instant{0}) == turn_mark{});
  log.note(event_instant{50});
  log.note(event_instant{40});
  CAF_CHECK(watch.add(of_one_instance(log.mark(steady_instant{100}))) == event_instant{40});
  CAF_CHECK(!watch.add(of_one_instance(log.mark(steady_instant{200}))));
}

CAF_TEST(newer turns hide an old one after two seconds however rare the commits are) {
  for (const std::int64_t commit_interval_ms : {100, 30'000}) {
    turn_log log;
    turn_watch watch;
    std::optional<event_instant> earliest;
    log.note(event_instant{5});
    for (std::int64_t now_ms = 0; now_ms <= 2 * std::max<std::int64_t>(commit_interval_ms, 1'000);
         now_ms += commit_interval_ms) {
      log.note(event_instant{900});
      earliest = watch.add(of_one_instance(log.mark(steady_instant{now_ms})));
    }
    CAF_CHECK(earliest == event_instant{900});
  }
}

CAF_TEST(a watch misses no turn through restarts and skipped commits) {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    random_source random{seed};
    turn_log log;
    turn_watch watch;
    std::optional<event_instant> unseen;
    for (std::int64_t now_ms = 0; now_ms < 60'000; now_ms += static_cast<std::int64_t>(random.below(900))) {
      for (auto turns = random.below(3); turns > 0; --turns) {
        const event_instant time{1 + static_cast<std::int64_t>(random.below(1'000))};
        log.note(time);
        unseen = earlier_of(unseen, std::optional{time});
      }
      const auto committed = log.mark(steady_instant{now_ms});
      if (random.one_in(10)) {
        log = {};
        log.load(committed);
      }
      if (!random.one_in(3))
        continue;
      const auto earliest = watch.add(of_one_instance(committed));
      CAF_REQUIRE(earliest.has_value() == unseen.has_value() && earliest <= unseen);
      unseen.reset();
    }
  }
}
