#include "actors/testing/virtual_runtime.hpp"

#include <spdlog/spdlog.h>

namespace troupe::testing {

virtual_runtime::virtual_runtime(std::uint64_t seed, const std::string& log_level)
    : system(config.set("scheduler.policy", caf::atom("testing"))), jobs(system), clock(jobs.scheduler().clock()),
      random(seed ^ 0x7e57), store(clock, seed) {
  // As on a machine that has been up for a while: no moment is 0, which some take for "none".
  jobs.scheduler().advance_time(std::chrono::hours{1});
  if (!log_level.empty())
    spdlog::set_level(spdlog::level::from_str(log_level));
}

void virtual_runtime::run() {
  while (jobs.run_one(random)) {
  }
}

bool virtual_runtime::run_until(const std::function<bool()>& done, std::chrono::milliseconds limit) {
  for (auto end_ms = clock.ms() + limit.count(); !done();) {
    if (jobs.run_one(random))
      continue;
    if (clock.ms() >= end_ms)
      return false;
    jobs.scheduler().advance_time(std::chrono::milliseconds{1});
    store.run_due();
  }
  return true;
}

void virtual_runtime::advance(std::chrono::milliseconds time) {
  run_until([] { return false; }, time);
}

void virtual_runtime::wind_down() {
  run();
  for (int minutes = 0; minutes < 10 && system.registry().running() > 0; ++minutes) {
    jobs.scheduler().advance_time(std::chrono::minutes{1});
    run();
  }
}

} // namespace troupe::testing
