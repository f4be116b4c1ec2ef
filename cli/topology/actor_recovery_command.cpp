#include "cli/topology/actor_recovery_command.hpp"

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/operations/actor/actor_reset.hpp"
#include "actors/operations/permission_check.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/confirmation.hpp"
#include "cli/common/json.hpp"
#include "cli/common/offsets.hpp"
#include "cli/config/actor_permissions.hpp"
#include "cli/topic/discard_prompt.hpp"
#include "cli/topology/selective_reset_command.hpp"

namespace troupe::command {

namespace {

struct actor_recovery_arguments {
  connection_arguments connection;
  bool is_json = false;
  bool only_shows = false;
  std::string name;
  admin_requests::skip_filter filter;
  std::string where = "beginning";
  bool keeps_offsets = false;
  bool is_confirmed = false;
  bool is_forced = false;
  selection_arguments selection;
};

operations::discard_list skip_discards(admin_client& admin, const std::string& name,
                                       const std::vector<worker::record_id>& records) {
  operations::discard_list discards;
  for (const auto& one : records) {
    if (one.topic.empty()) // a timer
      continue;
    const auto gap_end =
        admin_requests::end_of_gap(admin, {one.topic, partition_id{one.partition}}, offset{one.offset});
    if (gap_end && *gap_end)
      discards.push_back("The records from " + one.to_string() + " to " + std::to_string((*gap_end)->value() - 1)
                         + " were deleted unread. The actor continues without them.");
  }
  const auto has_existing_records = discards.size() < records.size();
  const auto actor = admin_requests::find_actor(admin, name);
  if (has_existing_records && actor && !actor->may_have_letters())
    discards.emplace_back("The actor has no dead-letter topic, so it drops what it skips.");
  return discards;
}

int skip_actor_records(const actor_recovery_arguments& arguments, const streams& to, admin_client& admin) {
  auto records = admin_requests::records_to_skip(admin, arguments.name, arguments.filter);
  if (!records)
    return report(to, records.error());
  auto discards = [&] { return skip_discards(admin, arguments.name, *records); };
  if (!discard_prompt{arguments.is_confirmed, arguments.only_shows, arguments.is_json}.allows(to, discards, &admin))
    return exit_failed;
  if (auto done = arguments.only_shows
                      ? operations::check_may_change_actor(admin, operations::actor_change::skip, arguments.name)
                      : admin_requests::skip_records(admin, arguments.name, *records);
      !done)
    return report(to, done.error());
  for (const auto& one : *records)
    if (arguments.is_json)
      to.out << to_line(json{{"name", arguments.name},
                             {"topic", one.topic},
                             {"partition", one.partition},
                             {"offset", one.offset},
                             {"changed", !arguments.only_shows}});
    else
      to.out << "actor " << arguments.name << (arguments.only_shows ? ": would skip " : ": will skip ")
             << one.to_string() << '\n';
  return exit_done;
}

void show_actor_reset(const actor_recovery_arguments& arguments, const streams& to,
                      const operations::actor_reset& plan) {
  auto offsets = json::array();
  for (const auto& [topic, partitions] : plan.offsets.value_or(admin_client::topic_offsets{}))
    for (auto [partition, next] : partitions)
      offsets.push_back({{"topic", topic}, {"partition", partition.value()}, {"offset", next.value()}});
  if (arguments.is_json) {
    to.out << to_line(json{{"name", plan.name},
                           {"changelog", plan.changelog ? json(plan.changelog->name) : json()},
                           {"offsets", offsets},
                           {"warnings", plan.warnings},
                           {"changed", !arguments.only_shows}});
    return;
  }
  auto subject = "actor " + plan.name + ": ";
  if (plan.changelog)
    to.out << subject << (arguments.only_shows ? "would delete" : "deleted") << " the state in " << plan.changelog->name
           << '\n';
  if (!plan.offsets)
    to.out << subject << "keeps its offsets\n";
  for (const auto& [topic, partitions] : plan.offsets.value_or(admin_client::topic_offsets{}))
    to.out << subject << (arguments.only_shows ? "would move " : "moved ") << topic << " to " << arguments.where << " ("
           << partitions.size() << (partitions.size() == 1 ? " partition)\n" : " partitions)\n");
}

int reset_actor_state(const actor_recovery_arguments& arguments, const streams& to, admin_client& admin) {
  if (arguments.selection.is_given())
    return reset_actor_selection({.name = arguments.name,
                                  .selection = arguments.selection,
                                  .is_json = arguments.is_json,
                                  .is_dry_run = arguments.only_shows,
                                  .is_confirmed = arguments.is_confirmed},
                                 to, admin);
  auto where = read_start(to, arguments.where);
  if (!where)
    return report_usage(to, where.error());
  const plan_subjects subjects{admin, {}, {arguments.name}};
  auto plan = operations::plan_actor_reset(admin, arguments.name,
                                           arguments.keeps_offsets ? std::nullopt : std::optional{*where});
  if (!plan)
    return report(to, plan.error());
  // Its offsets would move back while its state stays, so that it would count the inputs twice.
  if (plan->unverified_role
      && admin_requests::find_actor(admin, arguments.name).transform(may_have_changelog).value_or(true))
    return report(to, metadata::unowned_topic_error(arguments.name, *plan->unverified_role));
  std::ranges::copy(plan->risks, std::back_inserter(plan->warnings));
  for (const auto& warning : plan->warnings)
    to.err << "warning: " << warning << '\n';
  if (!plan->risks.empty() && !arguments.is_forced && !arguments.only_shows)
    return report(to, "nothing was changed, because the result could be wrong; --force accepts that");
  if (plan->may_reorder)
    to.err << "note: if a key has records in several partitions, as after a rescale or with clients that partition "
              "differently, they are merged by time. That is their former order only if their times ascend\n";
  if (!arguments.only_shows) {
    auto effect = std::string{"the reset discards the "}
                  + (!plan->offsets    ? "state"
                     : plan->changelog ? "state and offsets"
                                       : "offsets")
                  + " of '" + arguments.name + "'";
    if (!arguments.is_confirmed && !ask_for_yes(to, admin, "Warning: " + effect + ". Type yes to continue: "))
      return report(to, "nothing was changed: " + effect + "; confirm it on a terminal or with --yes");
    if (auto done = subjects.check_unchanged().and_then([&] { return operations::reset_actor(admin, *plan); }); !done)
      return report(to, done.error());
  } else if (auto allowed = operations::check_may_change_actor(admin, operations::actor_change::reset, arguments.name);
             !allowed) {
    return report(to, allowed.error());
  }
  show_actor_reset(arguments, to, *plan);
  if (!arguments.only_shows
      && admin_requests::find_actor(admin, plan->name).value_or(metadata::actor_definition{}).paused)
    to.err << "note: the actor stays paused until `troupe actor resume " << plan->name << "`\n";
  return exit_done;
}

} // namespace

void add_actor_recovery_commands(CLI::App& actor, invocation& chosen) {
  auto skip = add_listing_command(
      actor, chosen, "skip",
      "Skip the records that an actor's instances are failing on. They go to its dead-letter topic, or else\n"
      "to ACTOR-failed. The actor is paused for a moment.",
      "  troupe actor skip counter --dry-run\n  troupe actor skip counter --topic orders --partition 2 --offset 17\n",
      skip_actor_records);
  auto reset = add_listing_command(
      actor, chosen, "reset",
      "Delete an actor's state and move its input offsets, by default to the beginning. Its outputs stay,\n"
      "and are written again. The actor is paused for a moment. With --key, --where, --from or --until, it\n"
      "handles only those inputs again.",
      "  troupe actor reset counter --yes\n  troupe actor reset counter --to end --dry-run\n"
      "  troupe actor reset counter --key ada --key bob\n",
      reset_actor_state);
  for (const auto& added : {skip, reset}) {
    added->add_option("ACTOR", added.arguments->name, "The name of the actor")->required();
    added->add_flag("--dry-run", added.arguments->only_shows, "Show what would change, and change nothing");
  }
  add_discard_confirmation(*skip.app, skip.arguments->is_confirmed);
  auto& filter = skip.arguments->filter;
  skip->add_option("-t,--topic", filter.topic, "Only in this input")->type_name("TOPIC");
  skip->add_option("-p,--partition", filter.partition, "Only in this partition")->check(non_negative())->type_name("N");
  skip->add_option("--offset", filter.offset, "This record, whether or not it has failed")
      ->check(non_negative())
      ->type_name("N");
  auto* where = reset
                    ->add_option("--to", reset.arguments->where,
                                 "beginning, end, an offset, @MILLISECONDS or @2026-01-31T12:00:00Z for a time, or the "
                                 "last N of each partition: --to=-N")
                    ->type_name("WHERE");
  auto* keeps_offsets = reset
                            ->add_flag("--keep-offsets", reset.arguments->keeps_offsets,
                                       "Continue at the committed offsets, with empty stores")
                            ->excludes(where);
  auto* force = reset->add_flag("--force", reset.arguments->is_forced, "Also if the rebuilt state could be wrong");
  reset.arguments->selection.add_to(*reset.app, {where, keeps_offsets, force});
  reset->add_flag("-y,--yes", reset.arguments->is_confirmed, "Discard the state without asking");
}

} // namespace troupe::command
