// troupe link failover, repair, failback and delete: each shows what is lost, and asks first.
#include "actors/operations/link/link_change.hpp"
#include "cli/common/confirmation.hpp"
#include "cli/common/text_table.hpp"
#include "cli/link/link_export.hpp"
#include "cli/link/link_report.hpp"
#include "cli/link/link_watch.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

namespace troupe::command {

namespace {

std::string group_changes_text(const operations::group_changes& changes) {
  text_table table;
  table.row({"GROUP", "TOPIC", "PARTITION", "OFFSET", "BECOMES"});
  for (const auto& one : changes.offsets)
    table.row({one.group, one.topic, std::to_string(one.partition.value()), std::to_string(one.before.value()),
               one.after == no_offset ? "deleted" : std::to_string(one.after.value())});
  auto text = changes.offsets.empty() ? std::string{} : table.str();
  for (const auto& warning : changes.warnings)
    text += printable(warning) + ".\n";
  return text;
}

std::string loss_plan_text(const mirror::loss_plan& plan) {
  text_table table;
  table.row({"TOPIC", "PARTITION", "OFFSETS", "COUNT", "EFFECT", "REASON"});
  for (const auto& loss : plan.losses) {
    auto is_known = loss.until >= 0;
    if (is_known && loss.until <= loss.from)
      continue;
    table.row({loss.topic, std::to_string(loss.partition),
               std::to_string(loss.from) + " to " + (is_known ? std::to_string(loss.until - 1) : "unknown"),
               is_known ? operations::with_commas(static_cast<std::uint64_t>(loss.until - loss.from)) : "unknown",
               loss.is_discarded ? "discarded" : "missing", loss.reason});
  }
  auto text = plan.losses.empty() ? std::string{} : table.str();
  if (std::ranges::any_of(plan.losses, [](const mirror::loss& one) { return one.is_discarded && one.from > 0; }))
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

json link_change_json(admin_client& admin, const operations::link_change& change,
                      const std::vector<exported_file>& exported) {
  const auto& plan = change.losses;
  auto files = json_array(exported, [](const exported_file& file) {
    return json{
        {"topic", file.topic}, {"path", file.path}, {"records", file.records}, {"is_undecided", file.is_undecided}};
  });
  auto offsets = json_array(change.groups.offsets, [](const operations::changed_offset& one) {
    return json{{"group", one.group},
                {"topic", one.topic},
                {"partition", one.partition.value()},
                {"offset", one.before.value()},
                {"becomes", one.after == no_offset ? json() : json(one.after.value())}};
  });
  auto warnings = plan.warnings;
  std::ranges::copy(change.groups.warnings, std::back_inserter(warnings));
  return {{"topics", plan.topics},    {"copied_again", plan.copied_again}, {"losses", operations::losses_json(plan)},
          {"group_offsets", offsets}, {"not_copied", plan.not_copied},     {"warnings", warnings},
          {"exported", files},        {"cluster_id", cluster_id_of(admin)}};
}

/// The subcommand's name, and its last line.
std::pair<std::string, std::string> link_change_words(const link_arguments& arguments,
                                                      const operations::link_change& change) {
  const auto count = change.losses.topics.size();
  const auto link = "link '" + arguments.name + "'";
  switch (change.action) {
  case metadata::link_action::failover:
    return {"failover",
            change.effect.empty() ? "none of the topics is a mirror" : "failed over " + link_subject(arguments, count)};
  case metadata::link_action::repair:
    return {"repair", count == 0 ? "no mirror has a failure that can be repaired"
                                 : "repaired " + operations::counted(count, "topic") + " of " + link};
  case metadata::link_action::restart:
    return {"failback", "now mirroring " + operations::counted(count, "topic") + " through " + link};
  default:
    return {"delete", "deleted " + link + (count == 0 ? "" : " and " + operations::counted(count, "mirror"))};
  }
}

using link_planner = std::function<result<operations::link_change>()>;

plan_lines link_plan_lines(const operations::link_change& change) {
  const auto text = loss_plan_text(change.losses) + group_changes_text(change.groups);
  plan_lines lines;
  for (const auto line : strings::split(text, '\n'))
    if (!line.empty())
      lines.emplace_back(line);
  lines.push_back("This " + change.effect + '.');
  return lines;
}

/// Shows the losses, asks, and saves the records. With `plan_again`, the change becomes the last one that was shown.
result<std::vector<exported_file>> accept_link_change(const link_arguments& arguments, const streams& to,
                                                      admin_client& admin, operations::link_change& change,
                                                      const link_planner& plan_again) {
  auto& text = arguments.is_json ? to.err : to.out;
  text << loss_plan_text(change.losses) << group_changes_text(change.groups) << change.remark
       << (change.remark.empty() ? "" : "\n");
  if (change.action != metadata::link_action::remove && arguments.export_directory.empty()
      && std::ranges::any_of(change.losses.losses, &mirror::loss::is_discarded))
    text << "To save the discarded records first, add --export DIR.\n";
  text.flush();
  auto describe = [&] {
    if (auto current = plan_again ? plan_again() : change)
      change = std::move(*current);
    else
      change.verdict = std::unexpected{current.error()};
    return link_plan_lines(change);
  };
  if (change.verdict && !arguments.only_shows && !arguments.is_confirmed
      && !confirm_plan(to, &admin, link_plan_lines(change), describe,
                       "This " + change.effect + ". Type yes to continue: "))
    return fail(errc::invalid_request,
                "nothing was changed: this " + change.effect + "; confirm it on a terminal or with --yes");
  if (!change.verdict || arguments.export_directory.empty())
    return {};
  auto files = export_losses(admin, change.losses.losses, arguments.export_directory);
  for (const auto& file : files.value_or(std::vector<exported_file>{}))
    text << "saved " << operations::counted(file.records, "record") << " to " << printable(file.path)
         << (file.is_undecided ? "; they follow an open transaction, so check them before you replay them\n" : "\n");
  return files;
}

/// A repair and a failback need no `plan_again`, because apply_link_change() compares their losses itself.
int run_link_change(const link_arguments& arguments, const streams& to, admin_client& admin,
                    result<operations::link_change> change, const link_planner& plan_again = {}) {
  if (!change)
    return report(to, change.error());
  const std::vector<exported_file> none;
  auto files = change->effect.empty() ? none : accept_link_change(arguments, to, admin, *change, plan_again);
  auto done = files.and_then([&](const auto&) {
    return arguments.only_shows ? change->verdict
                                : operations::apply_link_change(admin, *change, link_watch{admin, arguments, to.err});
  });
  auto [name, text] = link_change_words(arguments, *change);
  text = arguments.only_shows ? "Nothing was changed." : text;
  print_link_result(arguments, to, name, done && !arguments.only_shows, done ? text : "",
                    link_change_json(admin, *change, files.value_or(none)));
  return done ? exit_done : report(to, done.error());
}

} // namespace

int fail_over_link(const link_arguments& arguments, const streams& to, admin_client& admin) {
  auto plan = [&](const auto& status) { return operations::plan_link_failover(admin, arguments.link(), status); };
  auto read_and_plan = [&] { return operations::read_link(admin, arguments.link()).transform(plan); };
  return run_link_change(arguments, to, admin, read_and_plan(), read_and_plan);
}

int repair_link(const link_arguments& arguments, const streams& to, admin_client& admin) {
  auto change = operations::plan_link_restart(admin, arguments.link(), metadata::link_action::repair,
                                              link_watch{admin, arguments, to.err});
  return run_link_change(arguments, to, admin, change);
}

int fail_back_link(const link_arguments& arguments, const streams& to, admin_client& admin) {
  auto change = operations::plan_link_restart(admin, arguments.link(), metadata::link_action::restart,
                                              link_watch{admin, arguments, to.err});
  return run_link_change(arguments, to, admin, change);
}

int delete_link(const link_arguments& arguments, const streams& to, admin_client& admin) {
  auto plan = [&] { return operations::plan_link_deletion(admin, arguments.link(), arguments.deletes_mirrors); };
  auto change = plan();
  if (change && !change->remark.empty())
    report(to, "warning: " + std::exchange(change->remark, {}));
  return run_link_change(arguments, to, admin, change, plan);
}

} // namespace troupe::command
