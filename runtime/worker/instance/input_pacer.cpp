#include "runtime/worker/instance/input_pacer.hpp"

#include <algorithm>
#include <utility>

namespace troupe::worker {

std::int64_t input_pacer::begin_commit(steady_instant now, std::int64_t work) {
  if (now < rests_until_) // these records were on their way when the rest began
    return 0;
  auto debt_ms = std::max<std::int64_t>(paid_until_.value_or(now) - now, 0) + period_ms;
  if (std::exchange(rests_until_, {})) {
    lonely_rests_ = work > 1 ? 0 : lonely_rests_ + 1;
    if (work > 1) {
      debt_ms -= (burst_ - first_burst) * period_ms;
      burst_ = first_burst;
    } else if (lonely_rests_ == lonely_rests_max) {
      lonely_rests_ = 0;
      burst_ = std::min(2 * burst_, burst_max);
      debt_ms = period_ms;
    }
  }
  paid_until_ = now + debt_ms;
  const auto rest_ms = std::max<std::int64_t>(debt_ms - burst_ * period_ms, 0);
  if (rest_ms > 0)
    rests_until_ = now + rest_ms;
  return rest_ms;
}

bool input_pacer::serve_caller(steady_instant now) {
  paid_until_.reset();
  return now < std::exchange(rests_until_, {});
}

} // namespace troupe::worker
