// Replicas in a failed data directory.
//
//   online --offline--> out of the ISR and not electable, but still eligible: its disk may come back
//          --lost-----> not eligible either; only then may its broker start it with an empty log
//          --online---> a new leader epoch, in which the leader has forgotten what the replica had fetched
//
// A broker repeats a report until its metadata show the result, so each one may come late or twice.
#include "runtime/metadata/controller/partition_control.hpp"
#include "runtime/metadata/node_list.hpp"

namespace troupe::metadata {

void partition_control::report_one(node_id node, const report_replicas::item& replica, partition_round& round) {
  round.make_room({replica.topic, replica.partition});
  const auto* t = image().find_topic(replica.topic);
  const auto* known = t ? t->find_partition(replica.partition) : nullptr;
  if (!known || !contains(known->replicas, node)
      || contains(known->offline, node) == (replica.state == replica_state::offline))
    return;
  auto marked = *known;
  if (replica.state == replica_state::offline)
    marked.offline.push_back(node);
  else if (replica.state == replica_state::online)
    std::erase(marked.offline, node);
  if (marked.offline != known->offline)
    round.changes().push_back(offline_replicas_record{replica.topic, replica.partition, marked.offline});
  auto rules = rules_of(*t);
  partition_change change{marked, rules, round.standing()};
  if (replica.state == replica_state::online)
    change.begin_epoch();
  else
    change.leave(node, replica.state == replica_state::lost);
  if (auto after = std::move(change).finish())
    append_change(round.changes(), replica.topic, static_cast<std::size_t>(replica.partition.value()), marked,
                  std::move(*after));
}

fencing_reply partition_control::decide(const report_replicas& what) {
  auto wrong = check_broker(what.node, what.epoch);
  partition_round round{into()};
  if (wrong.code == errc::none)
    for (const auto& replica : what.replicas)
      if (replica.state <= replica_state::online)
        report_one(what.node, replica, round);
  round.finish();
  return {std::move(wrong)};
}

} // namespace troupe::metadata
