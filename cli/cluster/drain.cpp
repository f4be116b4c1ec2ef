#include "cli/cluster/drain.hpp"

#include "actors/admin_client/placement_admin.hpp"
#include "actors/admin_client/poll_timer.hpp"
#include "cli/cluster/move_text.hpp"
#include "cli/common/interruption.hpp"

#include <algorithm>

namespace troupe::command {

result<void> wait_until_drained(admin_client& client, std::int32_t broker, std::int64_t give_up_ms, progress& shown) {
  constexpr std::int64_t poll_ms = 250;
  /// Long enough for a broker to restart, and for every broker to learn of the drain.
  constexpr std::int64_t stuck_max_ms = 15'000;
  interruption interrupted;
  const auto name = "broker " + std::to_string(broker);
  std::pair<std::int32_t, std::int64_t> least{INT32_MAX, INT64_MAX}; // replicas, bytes
  poll_timer stuck{&client, stuck_max_ms};
  for (poll_timer stalled{&client, give_up_ms};; stalled.pause(poll_ms)) {
    auto report = admin_requests::describe_moves(client);
    auto state = report ? name + " is no longer drained" : operations::sentence_of(report.error());
    auto is_stuck = report.has_value();
    if (report)
      if (auto own = std::ranges::find(report->drained, broker, &wire::move_report::drained_broker::node);
          own != report->drained.end()) {
        if (own->replicas == 0)
          return {};
        if (std::pair left{own->replicas, report->bytes_left}; left < least) {
          least = left;
          stalled.restart();
          stuck.restart();
        }
        is_stuck = report->state == "blocked" && report->moving == 0;
        state = name + " has " + std::to_string(own->replicas) + " replica(s) left; " + balancer_summary(*report);
      }
    if (!is_stuck)
      stuck.restart();
    if (interrupted.has_come() || stuck.has_expired() || stalled.has_expired())
      return fail(errc::timed_out, state + "; `troupe cluster moves` shows how it goes on");
    shown.show([&] { return state; });
  }
}

} // namespace troupe::command
