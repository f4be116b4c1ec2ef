#include "actors/operations/link/failback_gaps.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "runtime/tier/wire_state.hpp"

namespace troupe::operations {

namespace {

void add_topic_gaps(const wire::describe_tiers_response::topic& topic, mirror::loss_plan& plan) {
  const auto losses_before = plan.losses.size();
  auto is_unknown = topic.error_code != 0;
  for (const auto& one : topic.partitions) {
    is_unknown |= tier::state_from_wire(one.state).is_tiered() && !one.knows_gaps;
    for (std::size_t i = 0; i + 1 < one.gaps.size(); i += 2)
      plan.losses.push_back(
          {topic.name, one.partition_index, false, one.gaps[i], one.gaps[i + 1], "this cluster has lost them"});
  }
  if (plan.losses.size() > losses_before)
    plan.warnings.push_back(
        topic.name + " keeps its gaps. If the source has those records, run `troupe topic delete " + topic.name
        + "` after the failback, and the link copies the whole topic. That also deletes its groups' offsets here");
  if (is_unknown)
    plan.warnings.push_back(topic.name + " could not be checked for gaps; see `troupe tier status`");
}

} // namespace

result<mirror::loss_plan> add_failback_gaps(admin_client& admin, mirror::loss_plan plan) {
  auto kept = plan.topics;
  std::erase_if(kept, [&](const auto& topic) { return std::ranges::count(plan.copied_again, topic) > 0; });
  auto tiers = admin_requests::describe_tiers(admin, std::move(kept));
  if (!tiers && tiers.error() != errc::invalid_config) // which means that there is no object store
    return fail(std::move(tiers));
  if (tiers)
    for (const auto& [name, topic] : tiers->topics)
      add_topic_gaps(topic, plan);
  return plan;
}

} // namespace troupe::operations
