// troupe link failover, repair, failback and delete: each shows what is lost, and asks first.
#include "cli/common/confirmation.hpp"
#include "cli/common/text_table.hpp"
#include "cli/link/link_export.hpp"
#include "cli/link/link_groups.hpp"
#include "cli/link/link_promote.hpp"
#include "cli/link/link_report.hpp"
#include "runtime/base/text.hpp"

namespace troupe::command {

namespace {

/// Replaces the reported ends of the ranges to discard by the logs' current bounds, and drops the empty ranges.
result<links::loss_plan> measure_losses(admin_client& admin, links::loss_plan plan) {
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
  std::erase_if(plan.losses, [](const links::loss& loss) { return loss.is_discarded && loss.from >= loss.until; });
  return plan;
}

std::string loss_plan_text(const links::loss_plan& plan) {
  text_table table;
  table.row({"TOPIC", "PARTITION", "OFFSETS", "COUNT", "EFFECT", "REASON"});
  for (const auto& loss : plan.losses) {
    auto is_known = loss.until >= 0;
    if (is_known && loss.until <= loss.from)
      continue;
    table.row({loss.topic, std::to_string(loss.partition),
               std::to_string(loss.from) + " to " + (is_known ? std::to_string(loss.until - 1) : "unknown"),
               is_known ? with_commas(static_cast<std::uint64_t>(loss.until - loss.from)) : "unknown",
               loss.is_discarded ? "discarded" : "missing", loss.reason});
  }
  auto text = plan.losses.empty() ? std::string{} : table.str();
  if (std::ranges::any_of(plan.losses, [](const links::loss& one) { return one.is_discarded && one.from > 0; }))
    text += "A transaction that ends at a discarded offset gets the source's outcome, also for its earlier records.\n";
  for (const auto& warning : plan.warnings)
    text += printable(warning) + ".\n";
  if (text.empty())
    text = "No record is known to be lost.\n";
  for (const auto& topic : plan.copied_again)
    text += printable(topic)
            + " is deleted and copied again. Records that the source no longer has do not return. Keep its consumers "
              "stopped until it has caught up.\n";
  if (!plan.not_copied.empty())
    text += "Not copied from the source: " + CLI::detail::join(plan.not_copied, ", ") + ".\n";
  return text;
}

/// The steps that the four subcommands share.
class lossy_link_change {
public:
  lossy_link_change(const link_arguments& arguments, const streams& to, std::string action, links::loss_plan plan,
                    group_changes groups = {})
      : arguments_(arguments), to_(to), action_(std::move(action)), plan_(std::move(plan)), groups_(std::move(groups)) {
  }

  void show(const std::string& remark = {}) const {
    (arguments_.is_json ? to_.err : to_.out)
        << loss_plan_text(plan_) << group_changes_text(groups_) << remark << std::flush;
  }

  result<void> confirm(admin_client& admin, const std::string& effect) const {
    if (arguments_.only_shows || arguments_.is_confirmed
        || ask_for_yes(to_, admin, "This " + effect + ". Type yes to continue: "))
      return {};
    return fail(errc::invalid_request,
                "nothing was changed: this " + effect + "; confirm it on a terminal or with --yes");
  }

  result<void> save(admin_client& admin) {
    if (arguments_.export_directory.empty())
      return {};
    return export_losses(admin, plan_.losses, arguments_.export_directory).map([&](std::vector<exported_file> files) {
      files_ = std::move(files);
      for (const auto& file : files_)
        (arguments_.is_json ? to_.err : to_.out)
            << "saved " << counted(file.records, "record") << " to " << printable(file.path)
            << (file.is_undecided ? "; they follow an open transaction, so check them before you replay them\n" : "\n");
    });
  }

  int finish(const result<void>& outcome, const std::string& text) const {
    auto files = json_array(files_, [](const exported_file& file) {
      return json{
          {"topic", file.topic}, {"path", file.path}, {"records", file.records}, {"is_undecided", file.is_undecided}};
    });
    auto offsets = json_array(groups_.offsets, [](const changed_offset& one) {
      return json{{"group", one.group},
                  {"topic", one.topic},
                  {"partition", one.partition.value()},
                  {"offset", one.before.value()},
                  {"becomes", one.after == no_offset ? json() : json(one.after.value())}};
    });
    auto warnings = plan_.warnings;
    std::ranges::copy(groups_.warnings, std::back_inserter(warnings));
    std::string shown = arguments_.only_shows ? "Nothing was changed." : text;
    print_link_result(arguments_, to_, action_, outcome && !arguments_.only_shows, outcome ? shown : "",
                      {{"topics", plan_.topics},
                       {"copied_again", plan_.copied_again},
                       {"losses", losses_json(plan_)},
                       {"group_offsets", offsets},
                       {"not_copied", plan_.not_copied},
                       {"warnings", warnings},
                       {"exported", files}});
    return outcome ? exit_done : report(to_, outcome.error());
  }

private:
  const link_arguments& arguments_;
  const streams& to_;
  std::string action_;
  links::loss_plan plan_;
  group_changes groups_;
  std::vector<exported_file> files_;
};

using link_planner = links::loss_plan (*)(const links::link_status&);

result<links::loss_plan> plan_from_new_round(const link_arguments& arguments, const streams& to, admin_client& admin,
                                             link_planner planner) {
  link_watch watch{admin, arguments, to.err};
  auto read = watch.await([](const auto&) { return true; });
  if (read && !watch.status().link.is_paused)
    read = watch.await_round();
  return read.and_then([&] { return check_link_selection(watch.status(), arguments.topics); }).and_then([&] {
    return measure_losses(admin, planner(watch.status()));
  });
}

result<void> send_restarts(const link_arguments& arguments, admin_client& admin, const links::link_status& status,
                           const links::loss_plan& plan, bool validate_only) {
  wire::alter_link_request repair{.name = arguments.name, .validate_only = validate_only};
  for (const auto& topic : status.topics) {
    if (topic.restart || !std::ranges::binary_search(plan.topics, topic.name))
      continue;
    repair.topics.push_back(topic.name);
    auto& seen = repair.restarts.emplace_back().cuts;
    for (const auto& one : topic.partitions)
      seen.push_back(one.fault() == metadata::mirror_fault::none ? INT64_MAX : one.described.fault_from);
  }
  auto done = repair.topics.empty() ? result<void>{} : alter_link(admin, metadata::link_action::repair, repair);
  if (!done || plan.restarts.empty())
    return done;
  return alter_link(admin, metadata::link_action::restart,
                    {.name = arguments.name, .restarts = plan.restarts, .validate_only = validate_only});
}

/// Carries out a repair or a failback, unless it would by now lose other records than those that were shown.
result<void> restart_mirrors(const link_arguments& arguments, admin_client& admin, link_planner planner,
                             const links::loss_plan& shown) {
  auto status = read_link(admin, arguments);
  auto groups =
      status.and_then([&](const auto& read) { return plan_group_changes(admin, shown, read.link.rewinds_groups); });
  auto now = groups.and_then([&](const auto&) { return measure_losses(admin, planner(*status)); });
  if (!now)
    return fail(std::move(now));
  if (*now != shown)
    return fail(errc::busy, "nothing was changed, because the records to discard have changed; stop this cluster's "
                            "producers and run the command again");
  return send_restarts(arguments, admin, *status, shown, false).and_then([&] {
    return reset_share_groups(admin, *groups);
  });
}

int accept_link_losses(const link_arguments& arguments, const streams& to, admin_client& admin, link_planner planner,
                       const links::loss_plan& plan) {
  auto is_repair = planner == links::plan_repair;
  auto status = read_link(admin, arguments);
  auto groups =
      status.and_then([&](const auto& read) { return plan_group_changes(admin, plan, read.link.rewinds_groups); });
  lossy_link_change change{arguments, to, is_repair ? "repair" : "failback", plan, groups.value_or(group_changes{})};
  auto offers_export =
      arguments.export_directory.empty() && std::ranges::any_of(plan.losses, &links::loss::is_discarded);
  change.show(offers_export ? "To save the discarded records first, add --export DIR.\n" : "");
  auto topics = counted(plan.topics.size(), "topic");
  auto done =
      groups.and_then([&](const auto&) { return send_restarts(arguments, admin, *status, plan, true); })
          .and_then([&] {
            return change.confirm(admin, is_repair ? "accepts the loss in " + topics
                                                   : "makes " + topics + " read-only and discards those records");
          })
          .and_then([&] { return change.save(admin); });
  if (done && !arguments.only_shows)
    done = restart_mirrors(arguments, admin, planner, plan);
  return change.finish(done, (is_repair ? "repaired " + topics + " of" : "now mirroring " + topics + " through")
                                 + " link '" + arguments.name + "'");
}

} // namespace

int fail_over_link(const link_arguments& arguments, const streams& to, admin_client& admin) {
  auto status = read_link(admin, arguments);
  if (!status)
    return report(to, status.error());
  auto plan = links::plan_failover(*status);
  lossy_link_change change{arguments, to, "failover", plan};
  if (plan.topics.empty() && (status->link.is_promoted || !arguments.topics.empty()))
    return change.finish({}, "none of the topics is a mirror");
  change.show(failover_remark(*status) + '\n');
  auto done =
      request_closing(admin, {arguments.name, arguments.topics}, metadata::link_action::failover, plan.topics, true)
          .and_then([&] { return change.confirm(admin, failover_effect(plan)); });
  if (done && !arguments.only_shows) {
    link_watch watch{admin, arguments, to.err};
    done = close_mirrors(admin, arguments, metadata::link_action::failover, plan.topics, watch);
  }
  return change.finish(done, "failed over " + link_subject(arguments, plan.topics.size()));
}

int repair_link(const link_arguments& arguments, const streams& to, admin_client& admin) {
  auto plan = plan_from_new_round(arguments, to, admin, links::plan_repair);
  if (!plan)
    return report(to, plan.error());
  if (plan->topics.empty())
    return lossy_link_change{arguments, to, "repair", {}}.finish({}, "no mirror has a failure that can be repaired");
  return accept_link_losses(arguments, to, admin, links::plan_repair, *plan);
}

int fail_back_link(const link_arguments& arguments, const streams& to, admin_client& admin) {
  auto plan = plan_from_new_round(arguments, to, admin, links::plan_failback);
  if (!plan)
    return report(to, plan.error());
  auto are_all_mirrors = [](const links::link_status& status) {
    return !status.topics.empty() && std::ranges::all_of(status.topics, &links::topic_status::is_mirror);
  };
  if (plan->topics.empty() && read_link(admin, arguments).map(are_all_mirrors).value_or(false))
    return report(to, "nothing to fail back: the topics are already mirrors of the link's source; to make them "
                      "writable here, run `troupe link promote "
                          + arguments.name + '`');
  if (plan->topics.empty())
    return report(to, "no topic can fail back: the link's source must be reachable, and must have promoted its mirror "
                      "of a topic of this cluster; see `troupe link status "
                          + arguments.name + '`');
  return accept_link_losses(arguments, to, admin, links::plan_failback, *plan);
}

int delete_link(const link_arguments& arguments, const streams& to, admin_client& admin) {
  auto status = read_link(admin, arguments);
  if (!status)
    return report(to, status.error());
  auto plan = links::plan_deletion(*status);
  auto mirrors = counted(plan.topics.size(), "mirror");
  if (!plan.topics.empty() && !arguments.deletes_mirrors)
    return report(to, "link " + arguments.name + " still has " + mirrors
                          + ": keep the records with `troupe link promote` or `failover`, or add --delete-mirrors");
  plan = measure_losses(admin, plan).value_or(plan); // a mirror without a leader can be deleted too
  lossy_link_change change{arguments, to, "delete", plan,
                           plan_group_changes(admin, plan, true).value_or(group_changes{})};
  auto send = [&](bool validate_only) {
    return alter_link(
        admin, metadata::link_action::remove,
        {.name = arguments.name, .deletes_mirrors = !plan.topics.empty(), .validate_only = validate_only});
  };
  result<void> done;
  if (!plan.topics.empty()) {
    change.show();
    done = send(true).and_then([&] { return change.confirm(admin, "deletes " + mirrors); });
  }
  if (done)
    done = send(arguments.only_shows);
  return change.finish(done, "deleted " + link_subject(arguments, 0) + (plan.topics.empty() ? "" : " and " + mirrors));
}

} // namespace troupe::command
