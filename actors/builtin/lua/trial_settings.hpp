// How `troupe try` controls its scripts while they run.
#pragma once

namespace troupe::builtin::lua {

struct trial_settings {
  bool repeats_timers = true; ///< false: expired() sets no timers, so that the trial ends
};

} // namespace troupe::builtin::lua
