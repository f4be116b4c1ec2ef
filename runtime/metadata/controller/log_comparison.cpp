#include "runtime/metadata/controller/log_comparison.hpp"

#include "runtime/metadata/controller/partition_control.hpp"
#include "runtime/metadata/node_list.hpp"
#include "runtime/metadata/partition_queries.hpp"

namespace troupe::metadata {

namespace {

/// A new replica that waits for room never reports, nor does one on a hung disk.
constexpr std::int64_t log_report_patience_ms = 30'000;

} // namespace

void log_comparison::note(const broker& from, const report_logs::item& log, std::int64_t now_ms) {
  auto& known = contests_.try_emplace({log.topic, log.partition}, contest{log.leader_epoch, now_ms}).first->second;
  known.logs[from.node] = {from.epoch, {log.last_epoch, log.end}};
}

log_comparison::tally log_comparison::count(const topic_partition& name, const metadata_image& image,
                                            const broker_standing& brokers, std::int64_t now_ms) {
  const auto& state = *image.find_partition(name);
  auto& known = contests_.try_emplace(name, contest{state.leader_epoch, now_ms}).first->second;
  tally all{.waited_ms = now_ms - known.since_ms};
  for (auto node : state.replicas) {
    const auto* registered = image.find_broker(node);
    if (!registered || contains(state.offline, node))
      continue;
    auto found = known.logs.find(node);
    if (!brokers.is_ready(node)) {
      ++all.absent;
    } else if (found == known.logs.end() || found->second.reporter != registered->epoch) {
      ++all.silent;
      all.silence_ms =
          std::min(all.silence_ms, now_ms - known.silent_since_ms.try_emplace(registered->epoch, now_ms).first->second);
    } else {
      all.logs[node] = found->second.rank;
    }
  }
  return all;
}

node_id log_comparison::tally::best(const partition& state) const {
  auto found = no_leader;
  for (auto node : state.replicas)
    if (logs.contains(node) && (found == no_leader || logs.at(node).beats(logs.at(found))))
      found = node;
  return found;
}

node_id log_comparison::tally::longest_unsynced(const partition& state) const {
  std::map<node_id, std::pair<leader_epoch, offset>> returned;
  for (const auto& [node, log] : logs)
    returned[node] = {log.last_epoch, log.end};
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
    return !state || state->leader_epoch != one.second.epoch || state->leader != no_leader;
  });
}

errc partition_control::elect_best_log(const topic_partition& name, const broker_standing& brokers,
                                       partition_change& change) {
  change.allow_unclean();
  const auto all = logs_.count(name, image(), brokers, now_ms());
  if (all.silence_ms < log_report_patience_ms && all.silent + all.logs.size() > 1)
    return errc::busy;
  if (!all.logs.empty())
    change.elect_unclean(all.best(*image().find_partition(name)));
  return errc::none;
}

fencing_reply partition_control::decide(const report_logs& what) {
  if (auto wrong = check_broker(what.node, what.epoch); wrong.code != errc::none)
    return {std::move(wrong)};
  logs_.prune(image());
  partition_round round{into()};
  for (const auto& log : what.logs) {
    round.make_room({log.topic, log.partition});
    const auto* t = image().find_topic(log.topic);
    const auto* known = t ? t->find_partition(log.partition) : nullptr;
    if (!known || known->leader_epoch != log.leader_epoch || known->leader != no_leader)
      continue;
    logs_.note(*image().find_broker(what.node), log, now_ms());
    const auto all = logs_.count({log.topic, log.partition}, image(), round.standing(), now_ms());
    auto may_wait = all.silent + all.absent > 0 && all.waited_ms < config().unclean_recovery_timeout_ms;
    auto longest = awaits_longest_log(*known) && !may_wait ? all.longest_unsynced(*known) : no_leader;
    auto rules = rules_of(*t);
    auto best = rules.unclean_election && all.silence_ms >= log_report_patience_ms ? all.best(*known) : no_leader;
    partition_change change{*known, rules, round.standing()};
    if (longest != no_leader)
      change.lead_alone(longest);
    else if (best != no_leader && (!may_wait || all.logs.at(best).end > offset{0})) // an empty log waits for the others
      change.elect_unclean(best);
    if (auto after = std::move(change).finish())
      append_change(round.changes(), log.topic, static_cast<std::size_t>(log.partition.value()), *known,
                    std::move(*after));
  }
  round.finish();
  return {};
}

} // namespace troupe::metadata
