#include "actors/operations/link/link_change.hpp"

#include "actors/operations/link/failback_gaps.hpp"
#include "actors/operations/number_text.hpp"

namespace troupe::operations {

namespace {

/// Replaces the reported ends of the ranges to discard by the logs' current bounds, and drops the empty ranges.
result<mirror::loss_plan> measure_losses(admin_client& admin, mirror::loss_plan plan) {
  std::map<std::string, std::pair<admin_client::partition_offsets, admin_client::partition_offsets>> bounds;
  for (auto& loss : plan.losses) {
    if (!loss.is_discarded)
      continue;
    if (!bounds.contains(loss.topic)) {
      auto starts = admin.list_offsets(loss.topic, admin_client::earliest);
      auto ends = starts ? admin.list_offsets(loss.topic, admin_client::latest) : starts;
      if (!ends)
        return fail(std::move(ends));
      bounds[loss.topic] = {std::move(*starts), std::move(*ends)};
    }
    auto& [starts, ends] = bounds[loss.topic];
    loss.from = std::max(loss.from, starts[partition_id{loss.partition}].value());
    loss.until = ends[partition_id{loss.partition}].value();
  }
  std::erase_if(plan.losses, [](const mirror::loss& loss) { return loss.is_discarded && loss.from >= loss.until; });
  return plan;
}

result<mirror::loss_plan> restart_losses(admin_client& admin, metadata::link_action action,
                                         const mirror::link_status& status) {
  if (action == metadata::link_action::repair)
    return measure_losses(admin, mirror::plan_repair(status));
  return measure_losses(admin, mirror::plan_failback(status)).and_then([&](const auto& plan) {
    return add_failback_gaps(admin, plan);
  });
}

result<void> send_restarts(const link_selection& link, admin_client& admin, const mirror::link_status& status,
                           const mirror::loss_plan& plan, bool validate_only) {
  wire::alter_link_request repair{.name = link.name, .validate_only = validate_only};
  for (const auto& topic : status.topics) {
    if (topic.restart || !std::ranges::binary_search(plan.topics, topic.name))
      continue;
    repair.topics.push_back(topic.name);
    auto& seen = repair.restarts.emplace_back().cuts;
    for (const auto& one : topic.partitions)
      seen.push_back(one.fault() == metadata::mirror_fault::none ? INT64_MAX : one.described.fault_from);
  }
  auto done =
      repair.topics.empty() ? result<void>{} : admin_requests::alter_link(admin, metadata::link_action::repair, repair);
  if (!done || plan.restarts.empty())
    return done;
  return admin_requests::alter_link(admin, metadata::link_action::restart,
                                    {.name = link.name, .restarts = plan.restarts, .validate_only = validate_only});
}

/// Carries out a repair or a failback, unless it would by now lose other records than those that were shown.
result<void> restart_mirrors(const link_selection& link, admin_client& admin, metadata::link_action action,
                             const mirror::loss_plan& shown) {
  auto status = read_link(admin, link);
  auto groups =
      status.and_then([&](const auto& read) { return plan_group_changes(admin, shown, read.link.rewinds_groups); });
  auto now = groups.and_then([&](const auto&) { return restart_losses(admin, action, *status); });
  if (!now)
    return fail(std::move(now));
  if (*now != shown)
    return fail(errc::busy, "nothing was changed, because the records to discard have changed; stop this cluster's "
                            "producers and run the command again");
  return send_restarts(link, admin, *status, shown, false).and_then([&] { return reset_share_groups(admin, *groups); });
}

std::string why_no_failback(const mirror::link_status& status) {
  if (!status.topics.empty() && std::ranges::all_of(status.topics, &mirror::topic_status::is_mirror))
    return "nothing to fail back: the topics are already mirrors of the link's source; to make them "
           "writable here, run `troupe link promote "
           + status.link.name + '`';
  return "no topic can fail back: the link's source must be reachable, and must have promoted its mirror "
         "of a topic of this cluster; see `troupe link status "
         + status.link.name + '`';
}

result<void> send_link_deletion(admin_client& admin, const link_change& change, bool validate_only) {
  return admin_requests::alter_link(
      admin, change.action,
      {.name = change.link.name, .deletes_mirrors = !change.losses.topics.empty(), .validate_only = validate_only});
}

} // namespace

link_change plan_link_failover(admin_client& admin, const link_selection& link, const mirror::link_status& status) {
  link_change change{metadata::link_action::failover, link, mirror::plan_failover(status)};
  const auto& topics = change.losses.topics;
  if (topics.empty() && (status.link.is_promoted || !link.patterns.empty()))
    return change;
  change.effect = "stops copying " + counted(topics.size(), "topic") + " for good and aborts open transactions";
  change.remark = status.has_complete_round()
                      ? "The source is reachable, so try `troupe link promote`, which loses nothing."
                      : "The source may have accepted more records and group offsets since it was last reached.";
  change.verdict = request_closing(admin, link, change.action, topics, true);
  return change;
}

result<link_change> plan_link_restart(admin_client& admin, const link_selection& link, metadata::link_action action,
                                      link_poller&& watch) {
  const auto is_repair = action == metadata::link_action::repair;
  const auto& status = watch.status();
  auto read = watch.await([](const auto&) { return true; });
  if (read && !status.link.is_paused)
    read = watch.await_round();
  auto losses = read.and_then([&] { return check_link_selection(status, link.patterns); }).and_then([&] {
    return restart_losses(admin, action, status);
  });
  if (!losses)
    return fail(std::move(losses));
  if (losses->topics.empty() && !is_repair)
    return fail(errc::invalid_request, why_no_failback(status));
  if (losses->topics.empty())
    return link_change{action, link};
  auto topics = counted(losses->topics.size(), "topic");
  link_change change{action, link, *losses,
                     is_repair ? "accepts the loss in " + topics
                               : "makes " + topics + " read-only and discards those records"};
  change.verdict = plan_group_changes(admin, *losses, status.link.rewinds_groups).and_then([&](group_changes groups) {
    change.groups = std::move(groups);
    return send_restarts(link, admin, status, *losses, true);
  });
  return change;
}

result<link_change> plan_link_deletion(admin_client& admin, const link_selection& link, bool deletes_mirrors) {
  const auto status = read_link(admin, link);
  auto losses = status.transform(mirror::plan_deletion);
  if (!losses)
    return fail(std::move(losses));
  auto mirrors = counted(losses->topics.size(), "mirror");
  if (!losses->topics.empty() && !deletes_mirrors)
    return fail(errc::invalid_request,
                "link " + link.name + " still has " + mirrors
                    + ": keep the records with `troupe link promote` or `failover`, or add --delete-mirrors");
  // A mirror without a leader can be deleted too.
  const auto measured = measure_losses(admin, *losses);
  if (!measured)
    mirrors += " with an unknown number of records";
  link_change change{metadata::link_action::remove, link, measured.value_or(*losses),
                     losses->topics.empty() ? "" : "deletes " + mirrors};
  change.groups = plan_group_changes(admin, change.losses, true).value_or(group_changes{});
  change.verdict = send_link_deletion(admin, change, true);
  return change;
}

result<void> apply_link_change(admin_client& admin, const link_change& change, link_poller&& watch) {
  if (change.verdict && change.action == metadata::link_action::remove)
    return send_link_deletion(admin, change, false);
  if (!change.verdict || change.effect.empty())
    return change.verdict;
  return change.action == metadata::link_action::failover
             ? close_mirrors(admin, change.link, change.action, change.losses.topics, watch)
             : restart_mirrors(change.link, admin, change.action, change.losses);
}

result<std::vector<std::string>> set_link_paused(admin_client& admin, const link_selection& link,
                                                 const mirror::link_status& status, bool is_paused,
                                                 bool validate_only) {
  auto topics = mirror::plan_failover(status).topics;
  if (topics.empty() && (!link.patterns.empty() || status.link.is_promoted))
    return fail(errc::invalid_request, "none of the topics is a mirror; see `troupe link status " + link.name + '`');
  return admin_requests::alter_link(admin, is_paused ? metadata::link_action::pause : metadata::link_action::resume,
                                    {.name = link.name,
                                     .topics = link.patterns.empty() ? link.patterns : topics,
                                     .validate_only = validate_only})
      .transform([&] { return topics; });
}

} // namespace troupe::operations
