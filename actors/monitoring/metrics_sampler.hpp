// Keeps the metrics current that no single actor can count: it follows the metadata, and measures the lag of the groups
// that this node coordinates. A scrape reads the last result and so never waits for another node.
#pragma once

#include "actors/interface/metadata_messages.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/metrics/group_table.hpp"
#include "runtime/monitoring/actor_metrics.hpp"
#include "runtime/monitoring/isr_metrics.hpp"

namespace troupe::monitoring {

struct sampler_settings {
  node_id self;
  const clock_port* clock = nullptr;
  metadata_cache_actor cache;
  caf::actor native_listener;
  std::chrono::milliseconds interval{};
  std::size_t groups_max = 0;
  std::function<bool()> is_ready;               ///< false while the node replays old metadata
  std::function<bool()> has_groups;             ///< without any, no request is sent
  std::shared_ptr<metrics::group_table> groups; ///< null: not a broker
  std::shared_ptr<isr_metrics> isr = std::make_shared<isr_metrics>();
  std::shared_ptr<actor_metrics> actors = std::make_shared<actor_metrics>();
};

caf::actor spawn_metrics_sampler(caf::actor_system& system, sampler_settings settings);

} // namespace troupe::monitoring
