#include "runtime/links/losses.hpp"

#include "runtime/links/problems.hpp"

#include <algorithm>

namespace troupe::links {

namespace {

/// A partition without an entry in `starts` loses all of its records.
void discard_tails(const topic_status& topic, const std::vector<std::int64_t>& starts, const std::string& reason,
                   loss_plan& into) {
  for (std::size_t i = 0; i < topic.partitions.size(); ++i)
    into.losses.push_back({topic.name, static_cast<std::int32_t>(i), true, i < starts.size() ? starts[i] : 0,
                           topic.partitions[i].local_end, reason});
}

void plan_partition_repairs(const topic_status& topic, loss_plan& into) {
  using enum metadata::mirror_fault;
  auto is_copied_again = false;
  std::int32_t number = 0;
  for (const auto& partition : topic.partitions) {
    auto from = partition.described.fault_from;
    auto fault = partition.fault();
    if (fault == records_lost) {
      into.losses.push_back({topic.name, number, false, from, partition.described.fault_until, fault_text(partition)});
    } else if (fault == diverged || fault == source_behind) {
      into.losses.push_back(
          {topic.name, number, true, std::max<std::int64_t>(from, 0), partition.local_end, fault_text(partition)});
      is_copied_again |= !topic.can_truncate || from < 0;
    }
    is_copied_again |= fault == stale;
    ++number;
  }
  if (is_copied_again)
    into.copied_again.push_back(topic.name);
}

/// The two logs start at different offsets if one side has deleted records that the other has kept.
void warn_of_older_records(const topic_status& topic, const link_status& status, loss_plan& into) {
  const auto& offer = *topic.restart;
  auto is_truncated = !offer.cuts.empty();
  if (offer.older_here > 0 && !(is_truncated && status.link.settings.keeps_deleted))
    into.warnings.push_back(topic.name + " loses its oldest " + std::to_string(offer.older_here)
                            + " offset(s), which the source no longer has. They are not exported; "
                            + (is_truncated
                                   ? "to keep them, first run " + command_text("alter", status) + " with --keep-deleted"
                                   : "save them first with `troupe consume --json`"));
  if (offer.older_at_source > 0 && is_truncated)
    into.warnings.push_back(
        topic.name + " does not get back " + std::to_string(offer.older_at_source)
        + " older offset(s) that only the source has. To copy them too, delete the mirror after the failback");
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
      if (partition.progress.lag != 0)
        plan.losses.push_back({topic.name, number, false, std::max<std::int64_t>(partition.local_end, 0),
                               partition.progress.lag ? partition.source_end : -1, "not copied yet"});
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
    } else {
      plan_partition_repairs(topic, plan);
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
  }
  return plan;
}

loss_plan plan_deletion(const link_status& status) {
  loss_plan plan;
  for (const auto& topic : status.topics)
    if (topic.is_mirror) {
      plan.topics.push_back(topic.name);
      discard_tails(topic, {}, "the mirror is deleted", plan);
    }
  return plan;
}

} // namespace troupe::links
