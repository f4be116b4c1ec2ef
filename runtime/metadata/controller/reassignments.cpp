// Reassignment of replicas (KIP-455): the new replicas join, and when all that are to stay are in sync, the
// old ones leave.
#include "runtime/metadata/controller/balance_control.hpp"
#include "runtime/metadata/controller/placement.hpp"
#include "runtime/metadata/node_list.hpp"
#include "runtime/metadata/partition_queries.hpp"

#include <algorithm>
#include <set>

namespace troupe::metadata {

error balance_control::check_target(const std::vector<node_id>& target, const partition& known,
                                    bool may_change_factor) const {
  if (target.empty())
    return {errc::invalid_replica_assignment, "a partition needs at least one replica"};
  std::set<node_id> named;
  for (auto node : target) {
    auto name = "broker " + std::to_string(node.value());
    if (!image().find_broker(node))
      return {errc::invalid_replica_assignment, "there is no " + name};
    if (image().find_broker(node)->is_closed() && !contains(known.replicas, node))
      return closed_error(*image().find_broker(node));
    if (!named.insert(node).second)
      return {errc::invalid_replica_assignment, name + " is named twice"};
  }
  if (!may_change_factor && static_cast<std::int32_t>(target.size()) != known.replication_factor())
    return {errc::invalid_replication_factor,
            "the partition has " + std::to_string(known.replication_factor()) + " replicas, and "
                + std::to_string(target.size())
                + " were given; the request does not allow changing the replication factor"};
  return {};
}

error balance_control::reassign_one(const alter_reassignments::item& wanted, bool may_change_factor,
                                    std::optional<move_cause> cause, partition_round& round) {
  if (auto* t = image().find_topic(wanted.partition.topic))
    round.make_room({t->id, wanted.partition.partition});
  auto* t = image().find_topic(wanted.partition.topic);
  auto* before = t ? t->find_partition(wanted.partition.partition) : nullptr;
  if (!before)
    return {errc::unknown_topic_or_partition, {}};
  if (wanted.replicas)
    if (auto wrong = check_target(*wanted.replicas, *before, may_change_factor); wrong.code != errc::none)
      return wrong;
  auto rules = rules_of(*t);
  partition_change change{*before, rules, round.standing()};
  auto begun = wanted.replicas ? change.reassign(*wanted.replicas) : change.cancel_reassignment();
  if (!begun)
    return std::move(begun).error();
  auto after = std::move(change).finish();
  partition_placement_record placement{t->id, wanted.partition.partition,
                                       before->pinned || (!cause && wanted.replicas)};
  auto cause_before = move_cause::manual; // as the change record leaves it
  if ((after ? *after : *before).is_reassigned()) {
    placement.cause = cause.value_or(move_cause::manual);
    cause_before = before->cause;
  }
  if (after)
    round.changes().push_back(
        to_record(t->id, static_cast<std::size_t>(wanted.partition.partition.value()), std::move(*after)));
  if (placement.pinned != before->pinned || placement.cause != cause_before)
    round.changes().push_back(placement);
  return {};
}

alter_reassignments_reply balance_control::reassign(const alter_reassignments& what, std::optional<move_cause> cause) {
  alter_reassignments_reply answer;
  partition_round round{into()};
  for (auto& wanted : what.partitions)
    answer.partitions.push_back({wanted.partition, reassign_one(wanted, what.may_change_factor, cause, round)});
  round.finish();
  return answer;
}

alter_reassignments_reply balance_control::decide(const alter_reassignments& what) {
  balancer_.defer(now_ms());
  return reassign(what, std::nullopt);
}

alter_reassignments_reply balance_control::decide(const move_replicas& what) {
  if (what.cause == move_cause::manual)
    balancer_.defer(now_ms());
  return reassign(what.what, what.cause);
}

std::vector<reassignment> ongoing_reassignments(const metadata_image& image,
                                                const std::optional<std::vector<named_partition>>& of) {
  std::vector<reassignment> ongoing;
  auto add = [&ongoing](const topic& t, partition_id number) {
    auto* p = t.find_partition(number);
    if (p && p->is_reassigned())
      ongoing.push_back({{t.name, number}, p->replicas, p->adding, p->removing});
  };
  if (of) {
    auto sorted = *of;
    std::sort(sorted.begin(), sorted.end());
    sorted.erase(std::unique(sorted.begin(), sorted.end()), sorted.end());
    for (auto& wanted : sorted)
      if (auto* t = image.find_topic(wanted.topic))
        add(*t, wanted.partition);
    return ongoing;
  }
  image.for_each_topic([&](const topic& t) {
    for (std::size_t i = 0; i < t.partitions.size(); ++i)
      add(t, partition_id{static_cast<std::int32_t>(i)});
  });
  return ongoing;
}

} // namespace troupe::metadata
