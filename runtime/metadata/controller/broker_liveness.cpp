// Whether a broker that is silent is fenced, and whether one that is back is unfenced. Fencing moves leaders and
// shrinks ISRs, which adds load. So it waits where it would not help, and a broker that keeps dropping out stays out
// longer.
#include "runtime/metadata/controller/controller_core.hpp"
#include "runtime/metadata/node_list.hpp"
#include "runtime/metadata/partition_queries.hpp"

#include <algorithm>

namespace troupe::metadata {

/// Whether a replicated partition is below min.insync.replicas without the broker, and could use it.
bool controller_core::is_needed(const broker& known) const {
  auto needed = false;
  tentative_->for_each_topic([&](const topic& t) {
    if (needed)
      return;
    auto rules = rules_of(t);
    needed = std::ranges::any_of(t.partitions, [&](const partition& p) {
      if (p.replicas.size() == 1 || !contains(known.fenced ? p.replicas : p.isr, known.node))
        return false;
      return p.leader == no_leader || std::ssize(p.isr) - contains(p.isr, known.node) < min_insync_of(rules, p);
    });
  });
  return needed;
}

silence_verdict controller_core::judge_silence(const broker& known, std::int64_t now_ms) const {
  if (watch_.is_dead(known.node, known.epoch))
    return silence_verdict::dead;
  if (known.node == config_.self && known.incarnation == config_.own_incarnation)
    return silence_verdict::own_broker;
  auto may_wait = watch_.may_wait_for(known, now_ms);
  auto is_connected = known.node != config_.self && links_.is_connected(known.node);
  if ((may_wait || is_connected) && !watch_.hears_others(*tentative_, known.node, now_ms))
    return silence_verdict::last_broker;
  if (may_wait && is_connected && is_needed(known))
    return silence_verdict::needed;
  if (may_wait && links_.has_better_controller(*tentative_, known.node))
    return silence_verdict::controller_cut_off;
  return silence_verdict::silent;
}

std::vector<silent_broker> controller_core::silent_brokers(std::int64_t now_ms) const {
  std::vector<silent_broker> all;
  for (const auto* b : watch_.silent(*tentative_, now_ms))
    all.push_back({b->node, b->epoch, judge_silence(*b, now_ms)});
  return all;
}

std::vector<command> controller_core::due(std::int64_t now_ms) const {
  std::vector<command> commands;
  for (const auto& one : silent_brokers(now_ms))
    if (leads_to_fencing(one.verdict))
      commands.push_back(fence_broker{one.node, one.epoch});
  return commands;
}

bool controller_core::is_held_back(const broker& known) const {
  return watch_.is_flapping(known.node, now_ms_) && others_serve(known) && !is_needed(known);
}

decision controller_core::on(const report_links& what) {
  links_.take(what);
  return {{}, fencing_reply{}};
}

std::vector<report_sickness> controller_core::network_faults_due(std::int64_t now_ms) {
  return links_.review(*tentative_, watch_, now_ms);
}

} // namespace troupe::metadata
