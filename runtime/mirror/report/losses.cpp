#include "runtime/mirror/report/losses.hpp"

#include "runtime/metadata/topic_name.hpp"
#include "runtime/metadata/topic_traits.hpp"
#include "runtime/mirror/report/problems.hpp"

#include <algorithm>

namespace troupe::mirror {

namespace {

/// A partition without an entry in `starts` loses all of its records.
void discard_tails(const topic_status& topic, const std::vector<std::int64_t>& starts, const std::string& reason,
                   loss_plan& into) {
  for (std::size_t i = 0; i < topic.partitions.size(); ++i)
    into.losses.push_back({topic.name, static_cast<std::int32_t>(i), true, i < starts.size() ? starts[i] : 0,
                           topic.partitions[i].local_end, reason});
}

std::string saving_advice(const topic_status& topic) {
  return "save them first with `troupe consume " + topic.name
         + " --from-beginning --until-end --isolation read_committed --json`";
}

void plan_partition_repairs(const topic_status& topic, const link_status& status, loss_plan& into) {
  using enum metadata::mirror_fault;
  auto keeps_deleted = status.link.settings.keeps_deleted;
  auto is_copied_again = false;
  offset_change change{topic.name, std::vector<std::int64_t>(topic.partitions.size(), INT64_MAX)};
  std::int32_t number = 0;
  for (const auto& partition : topic.partitions) {
    auto from = partition.described.fault_from;
    auto fault = partition.fault();
    if (fault == records_lost) {
      into.losses.push_back({topic.name, number, false, from, partition.described.fault_until, fault_text(partition)});
      if (!keeps_deleted)
        into.losses.push_back({topic.name, number, true, 0, from, "the source has deleted them"});
    } else if (fault == diverged || fault == source_behind) {
      is_copied_again |= !topic.can_truncate || from < 0;
      from = change.limits[static_cast<std::size_t>(number)] = std::max<std::int64_t>(from, 0);
      into.losses.push_back({topic.name, number, true, from, partition.local_end, fault_text(partition)});
    }
    is_copied_again |= fault == stale;
    ++number;
  }
  if (is_copied_again)
    into.copied_again.push_back(topic.name);
  if (is_copied_again && keeps_deleted)
    into.warnings.push_back(topic.name + " loses the records that --keep-deleted has kept. They are not exported; "
                            + saving_advice(topic));
  if (is_copied_again || std::ranges::min(change.limits) < INT64_MAX)
    into.offset_changes.push_back(std::move(change));
}

/// The two logs start at different offsets if one side has deleted records that the other has kept.
void warn_of_older_records(const topic_status& topic, const link_status& status, loss_plan& into) {
  const auto& offer = *topic.restart;
  auto is_truncated = !offer.cuts.empty();
  if (offer.older_here > 0 && !(is_truncated && status.link.settings.keeps_deleted))
    into.warnings.push_back(
        topic.name + " loses its oldest " + std::to_string(offer.older_here)
        + " offset(s), which the source no longer has. They are not exported; "
        + (is_truncated ? "to keep them, first run `troupe link alter " + status.link.name + " --keep-deleted`"
                        : saving_advice(topic)));
  if (offer.older_at_source > 0 && is_truncated)
    into.warnings.push_back(topic.name + " does not get back " + std::to_string(offer.older_at_source)
                            + " older offset(s) that only the source has. To copy them too, run `troupe topic delete "
                            + topic.name + "` after the failback, which also deletes its groups' offsets here");
}

std::vector<std::string> not_copied_by(const link_status& status) {
  const auto& settings = status.link.settings;
  auto selects_all = [](const std::vector<std::string>& included, const std::vector<std::string>& excluded) {
    return std::ranges::count(included, ".*") > 0 && excluded.empty();
  };
  std::vector<std::string> kinds{"users and passwords", "quotas", "cluster links", "placed actors"};
  kinds.emplace_back(settings.acl_principals.empty() ? "ACLs" : "ACLs that --acls does not select");
  if (!selects_all(settings.topics, settings.excluded_topics))
    kinds.emplace_back("topics that the link does not select");
  if (!selects_all(settings.groups, settings.excluded_groups))
    kinds.emplace_back("offsets of groups that the link does not select");
  auto schemas = std::ranges::find(status.topics, metadata::schemas_topic_name, &topic_status::name);
  if (schemas == status.topics.end() || !(schemas->is_mirror || schemas->can_fail_back()))
    kinds.emplace_back("schemas");
  return kinds;
}

} // namespace

loss_plan plan_failover(const link_status& status) {
  loss_plan plan;
  for (const auto& topic : status.topics) {
    if (topic.state == topic_state::waiting)
      plan.losses.push_back({topic.name, 0, false, 0, -1, "the topic has no mirror, so all partitions are missing"});
    if (!topic.is_mirror)
      continue;
    plan.topics.push_back(topic.name);
    std::int32_t number = 0;
    for (const auto& partition : topic.partitions) {
      // Without a sync round, a paused mirror knows only where the source ended before the pause.
      auto is_outdated =
          (status.link.is_paused || topic.state == topic_state::paused) && partition.round.source_end < 0;
      auto is_known = partition.source_end >= 0 && partition.local_end >= 0 && !is_outdated;
      if (!is_known || partition.source_end > partition.local_end)
        plan.losses.push_back({topic.name, number, false, std::max<std::int64_t>(partition.local_end, 0),
                               is_known ? partition.source_end : -1, "not copied yet"});
      ++number;
    }
  }
  return plan;
}

loss_plan plan_repair(const link_status& status) {
  loss_plan plan;
  for (const auto& topic : status.topics) {
    auto has_fault = std::ranges::any_of(
        topic.partitions, [](const partition_status& one) { return one.fault() != metadata::mirror_fault::none; });
    if (topic.state != topic_state::failed || (!topic.restart && !has_fault))
      continue;
    plan.topics.push_back(topic.name);
    if (topic.restart) {
      plan.restarts.push_back(*topic.restart);
      plan.copied_again.push_back(topic.name);
      discard_tails(topic, {}, "the source's topic was created again", plan);
      plan.offset_changes.push_back({topic.name});
    } else {
      plan_partition_repairs(topic, status, plan);
    }
  }
  return plan;
}

loss_plan plan_failback(const link_status& status) {
  loss_plan plan;
  for (const auto& topic : status.topics) {
    if (!topic.can_fail_back())
      continue;
    const auto& offer = *topic.restart;
    plan.topics.push_back(topic.name);
    plan.restarts.push_back(offer);
    if (offer.cuts.empty())
      plan.copied_again.push_back(topic.name);
    discard_tails(topic, offer.cuts.empty() ? offer.promoted_offsets : offer.cuts, "only this cluster has them", plan);
    warn_of_older_records(topic, status, plan);
    plan.offset_changes.push_back({topic.name, offer.promoted_offsets});
    if (metadata::traits_of(topic.name).gives_out_ids && offer.cuts.empty())
      plan.warnings.emplace_back("Schemas that only this cluster has are lost, and their ids may name other schemas at "
                                 "the source. Exported records that use those ids must be encoded again");
  }
  plan.not_copied = not_copied_by(status);
  return plan;
}

loss_plan plan_deletion(const link_status& status) {
  loss_plan plan;
  for (const auto& topic : status.topics)
    if (topic.is_mirror) {
      plan.topics.push_back(topic.name);
      discard_tails(topic, {}, "the mirror is deleted", plan);
      plan.offset_changes.push_back({topic.name});
    }
  return plan;
}

} // namespace troupe::mirror
