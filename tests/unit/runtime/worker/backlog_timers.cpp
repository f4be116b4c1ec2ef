#define CAF_SUITE backlog_timers
#include "caf/test/unit_test.hpp"

#include "runtime/worker/progress/backlog_timers.hpp"

using namespace troupe;
using namespace troupe::worker;

namespace {

const client::named_partition input{"in", partition_id{0}};

/// Its last step has stopped at a record that no scan covers.
struct stopped_instance {
  std::shared_ptr<input_order> update(std::int64_t position = 0) {
    return core.update(limits, seen, {{input, {offset{position}}}});
  }

  backlog_timers core;
  timer_limits limits{.order = nullptr, .wants_scan = true, .awaits_scan = true};
  backlog_timers::situation seen{
      .now = {}, .wall_now = {}, .handled = {}, .first_timer = {}, .is_input_in_order = true};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(scans, stopped_instance)

CAF_TEST(a record waits for one scan until that is complete) {
  const auto order = update();
  CAF_REQUIRE(order != nullptr);
  CAF_CHECK(update() == nullptr && limits.awaits_scan);
  order->add({input}, offset{0}, wall_instant{5});
  core.add({.order = order}, seen.now);
  CAF_CHECK(update() == nullptr && !limits.awaits_scan && limits.order == order);
}

CAF_TEST(records pass a scan that cannot read yet and do not count in its result) {
  const auto order = update();
  core.add({input_scanned::outcome::undecided}, seen.now);
  CAF_CHECK(update() == nullptr && !limits.awaits_scan && limits.is_scan_detached);
  for (std::int64_t at = 0; at < 3; ++at)
    order->add({input}, offset{at}, wall_instant{at});
  core.add({.order = order}, seen.now);
  update(2);
  CAF_CHECK(!limits.is_scan_detached && limits.order->size() == 1);
}

CAF_TEST(after a failed scan timers wait for their rounds for a minute) {
  update();
  core.add({input_scanned::outcome::failed}, seen.now);
  CAF_CHECK(update() == nullptr && !limits.awaits_scan && !limits.is_input_in_order);
  seen.now = seen.now + 60'000;
  update();
  CAF_CHECK(limits.is_input_in_order);
}

CAF_TEST_FIXTURE_SCOPE_END()
