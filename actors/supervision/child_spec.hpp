// Describes one kind of supervised actor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace troupe::supervision {

/// What follows when a child terminates, for any reason, without having been told to stop.
enum class restart_policy : std::uint8_t {
  restart,     ///< it is replaced after a back-off
  temporary,   ///< nothing; its parent starts another one on demand
  escalate,    ///< its parent fails
  restart_all, ///< the node stops its actors and recovers from disk
  exit,        ///< the node ends
};

enum class child_type : std::uint8_t {
  fixed,   ///< always listed in the supervision log
  dynamic, ///< there may be thousands: listed only after a failure
  subtree, ///< like fixed, but never killed for stopping slowly, because it sets deadlines for its own children
};

/// A child that fails more than `restarts_max` times within `period_ms` escalates. The default is no limit.
struct restart_intensity {
  std::size_t restarts_max = SIZE_MAX;
  std::int64_t period_ms = 0;
};

struct child_spec {
  std::string_view name; ///< one word; appears in logs, /v1 pages and metric labels
  const child_spec* parent = nullptr;
  restart_policy policy = restart_policy::restart;
  int stage = 0; ///< siblings stop from the highest stage down to 0, those of one stage together
  child_type type = child_type::fixed;
  restart_intensity intensity{};
};

} // namespace troupe::supervision
