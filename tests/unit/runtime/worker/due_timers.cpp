#define CAF_SUITE due_timers
#include "caf/test/unit_test.hpp"

#include "runtime/worker/instance/due_timers.hpp"

using namespace troupe;
using namespace troupe::worker;

namespace {

constexpr wall_instant timer_time{1'000'000};
constexpr steady_instant steady_time{5};

struct stored_timer {
  stored_timer() { CAF_REQUIRE(tables.schedule({"key"}, timer_time)); }

  due_timers at(wall_instant time) { return advance_timers(tables, event_time, limits, {steady_time, time, time}); }

  state_store store{1 << 20};
  time_tables tables{store};
  watermark event_time{tables};
  timer_limits limits;
};

} // namespace

CAF_TEST(a timer wakes the instance at its time or to read the wall clock again) {
  stored_timer timer;
  CAF_CHECK(timer.at(timer_time - 500'000).wake_at == steady_time + 60'000);
  CAF_CHECK(timer.at(timer_time - 7).wake_at == steady_time + 7);
  CAF_CHECK(!timer.at(timer_time - 1).is_due);
  CAF_CHECK(timer.at(timer_time).is_due);
}

CAF_TEST(a timer asks for a survey until the input is handled up to its time) {
  stored_timer timer;
  timer.limits.timers_cleared = wall_bound{timer_time - 1};
  CAF_CHECK(!timer.at(timer_time - 1).survey);
  CAF_CHECK(timer.at(timer_time).survey == progress_core::urgency::soon);
  CAF_CHECK(!timer.at(timer_time).is_due);
  timer.limits.timers_cleared = wall_bound{timer_time};
  CAF_CHECK(timer.at(timer_time).is_due);
  CAF_CHECK(!timer.at(timer_time).survey);
}
