#include "actors/operations/link/link_groups.hpp"

#include <algorithm>

namespace troupe::operations {

namespace {

class group_change_planner {
public:
  group_change_planner(const mirror::loss_plan& plan, bool rewinds_groups)
      : plan_(plan), rewinds_groups_(rewinds_groups) {}

  void add(const admin_client::group_listing& group, const admin_client::topic_offsets& offsets) {
    for (const auto& change : plan_.offset_changes)
      if (auto found = offsets.find(change.topic); found != offsets.end())
        for (auto [partition, at] : found->second)
          if (at != no_offset)
            add({group.name, group.is_share(), change.topic, partition, at, no_offset}, change.limits);
  }

  group_changes changes;

private:
  void add(changed_offset one, const std::vector<std::int64_t>& limits) {
    auto index = static_cast<std::size_t>(one.partition.value());
    auto is_copied_again = std::ranges::count(plan_.copied_again, one.topic) > 0;
    auto is_discarded = [&](const mirror::loss& loss) {
      return loss.is_discarded && loss.topic == one.topic && loss.partition == one.partition.value();
    };
    if (index < limits.size())
      one.after = std::min(one.before, offset{limits[index]});
    auto is_affected = one.after != no_offset && (is_copied_again || one.after != one.before);
    // A share group may have acknowledged records above its start.
    if (one.is_share_group && one.after != no_offset
        && (is_affected || std::ranges::any_of(plan_.losses, is_discarded)))
      changes.share_starts[one.group][one.topic][one.partition] = one.after;
    if (!one.is_share_group && is_affected && !rewinds_groups_)
      changes.warnings.push_back("Below metadata.version 10, group " + one.group
                                 + " may skip records. Run `troupe cluster upgrade` first, or "
                                   "afterwards `troupe group reset-offsets "
                                 + one.group + " --topic " + one.topic + " --partition " + std::to_string(index)
                                 + " --to " + std::to_string(one.after.value()) + "`");
    else if (one.after != one.before)
      changes.offsets.push_back(std::move(one));
  }

  const mirror::loss_plan& plan_;
  bool rewinds_groups_;
};

} // namespace

result<group_changes> plan_group_changes(admin_client& admin, const mirror::loss_plan& plan, bool rewinds_groups) {
  auto groups = plan.offset_changes.empty() ? std::vector<admin_client::group_listing>{} : admin.list_groups();
  if (!groups)
    return fail(std::move(groups));
  group_change_planner planner{plan, rewinds_groups};
  for (const auto& group : *groups) {
    auto offsets = offsets_of_group(admin, group);
    if (offsets)
      planner.add(group, *offsets);
    else if (offsets.error() == errc::permission_denied)
      planner.changes.warnings.push_back("The offsets of group " + group.name
                                         + " are not listed: that needs Describe on it");
    else
      return fail(std::move(offsets));
    if (planner.changes.share_starts.contains(group.name) && group.state != "Empty")
      return fail(errc::group_not_empty, "nothing was changed, because share group " + group.name
                                             + " has members and could skip records; stop them first");
  }
  return std::move(planner.changes);
}

result<void> reset_share_groups(admin_client& admin, const group_changes& changes) {
  std::string failures;
  for (const auto& [group, starts] : changes.share_starts)
    if (auto done = admin.alter_share_offsets(group, starts); !done)
      failures += "; " + done.error().detail;
  if (failures.empty())
    return {};
  return fail(errc::io_error, "the topics have been changed, but share groups may skip records until you set their "
                              "offsets with `troupe group reset-offsets`"
                                  + failures);
}

} // namespace troupe::operations
