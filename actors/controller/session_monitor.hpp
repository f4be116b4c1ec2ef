// Logs and counts what the active controller finds out about brokers' sessions.
#pragma once

#include "runtime/metadata/controller/controller_core.hpp"
#include "runtime/metrics/registry.hpp"

#include <array>
#include <map>
#include <mutex>
#include <set>

namespace troupe {

/// The controller updates it; any thread may collect.
class session_monitor {
public:
  /// Call it before the verdicts are carried out. A broker that stays spared counts once.
  void update(const metadata::controller_core& core, std::int64_t configured_timeout_ms, std::int64_t now_ms);
  void count_stall(std::int64_t stall_ms);
  /// This node is no longer the active controller.
  void resign();
  void collect(metrics::sink& to) const;

private:
  static constexpr std::size_t verdict_count =
      static_cast<std::size_t>(metadata::silence_verdict::controller_cut_off) + 1;

  mutable std::mutex mutex_;
  std::map<node_id, std::int64_t> timeouts_ms_;
  std::set<node_id> spared_;
  std::array<std::uint64_t, verdict_count> verdicts_{};
  std::int64_t stalled_ms_ = 0;
};

} // namespace troupe
