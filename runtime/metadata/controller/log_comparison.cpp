#include "runtime/metadata/controller/log_comparison.hpp"

#include "runtime/metadata/controller/partition_control.hpp"
#include "runtime/metadata/node_list.hpp"
#include "runtime/metadata/partition_queries.hpp"

namespace troupe::metadata {

node_id log_comparison::take(const broker& from, const report_logs::item& log, const metadata_image& image,
                             const broker_standing& brokers, std::int64_t now_ms, std::int64_t timeout_ms) {
  const topic_partition name{log.topic, log.partition};
  const auto& state = *image.find_partition(name);
  auto& known = contests_.try_emplace(name, contest{state.leader_epoch, now_ms}).first->second;
  known.logs[from.node] = {from.epoch, log.last_epoch, log.end};
  std::map<node_id, std::pair<leader_epoch, offset>> returned;
  for (auto node : state.replicas) {
    const auto* registered = image.find_broker(node);
    if (!registered || contains(state.offline, node))
      continue;
    auto found = known.logs.find(node);
    if (found != known.logs.end() && found->second.reporter == registered->epoch && brokers.is_ready(node))
      returned[node] = {found->second.last_epoch, found->second.end};
    else if (now_ms - known.since_ms < timeout_ms)
      return no_leader;
  }
  auto best = no_leader;
  for (auto node : state.unsynced)
    if (returned.contains(node) && (best == no_leader || returned[node] > returned[best]))
      best = node;
  if (best == no_leader)
    return no_leader;
  // Only those replicas are sure to have every committed record that was synced. Another log has them if it continues
  // theirs, or ends with records of the last leader. Otherwise it may be a deposed leader's.
  const auto [sure_epoch, sure_end] = returned[best];
  for (const auto& [node, position] : returned) {
    auto is_trusted = position.first == sure_epoch || position.first + 1 == state.leader_epoch
                      || (sure_epoch == no_leader_epoch && position.second > sure_end);
    if (is_trusted && !contains(state.last_known_elr, node) && position > returned[best])
      best = node;
  }
  return best;
}

void log_comparison::prune(const metadata_image& image) {
  std::erase_if(contests_, [&image](const auto& one) {
    const auto* state = image.find_partition(one.first);
    return !state || state->leader_epoch != one.second.epoch || !awaits_longest_log(*state);
  });
}

fencing_reply partition_control::decide(const report_logs& what) {
  if (auto wrong = check_broker(what.node, what.epoch); wrong.code != errc::none)
    return {std::move(wrong)};
  if (image().level() < metadata_level::release_0_4 || !logs_)
    return {{errc::unsupported_version, "comparing logs requires metadata.version 10"}};
  logs_->prune(image());
  partition_round round{into()};
  for (const auto& log : what.logs) {
    round.make_room({log.topic, log.partition});
    const auto* t = image().find_topic(log.topic);
    const auto* known = t ? t->find_partition(log.partition) : nullptr;
    if (!known || known->leader_epoch != log.leader_epoch || !awaits_longest_log(*known))
      continue;
    auto longest = logs_->take(*image().find_broker(what.node), log, image(), round.standing(), now_ms(),
                               config().unclean_recovery_timeout_ms);
    if (longest == no_leader)
      continue;
    auto rules = rules_of(*t);
    partition_change change{*known, rules, round.standing()};
    change.lead_alone(longest);
    if (auto after = std::move(change).finish())
      append_change(round.changes(), log.topic, static_cast<std::size_t>(log.partition.value()), *known,
                    std::move(*after));
  }
  round.finish();
  return {};
}

} // namespace troupe::metadata
