// troupe restore
#include "actors/operations/restore/restore_holding.hpp"
#include "actors/operations/restore/topic_planning.hpp"
#include "actors/operations/tier_problems.hpp"
#include "cli/commands.hpp"
#include "cli/common/confirmation.hpp"
#include "cli/common/progress.hpp"
#include "cli/restore/restore_report.hpp"
#include "cli/tier/store_arguments.hpp"
#include "runtime/base/text.hpp"

namespace troupe::command {

namespace {

struct restore_arguments {
  connection_arguments connection;
  store_arguments store;
  operations::restore_choices choices;
  std::int64_t stall_timeout_ms = 60'000;
  bool abandons = false;
  bool is_dry_run = false;
  bool is_confirmed = false;
  bool is_json = false;
  bool shows_progress = false;
};

int finish_restore(const restore_arguments& arguments, const streams& to, const operations::planned_restore& planned,
                   const operations::restore_outcome* outcome) {
  auto plan = outcome ? planned.plan : planned.as_foreseen();
  auto problems = operations::restore_problems(plan, outcome);
  if (arguments.is_json) {
    to.out << to_line(restore_json(plan, planned.target, outcome));
    return problems.empty() ? exit_done : exit_failed;
  }
  to.out << (outcome ? restore_outcome_text(plan, *outcome) : "Nothing was changed.\n");
  for (const auto& problem : problems)
    report(to, problem);
  if (outcome && !problems.empty())
    report(to, plan.problems.empty() && planned.foreseen.empty()
                   ? "the restore is incomplete; once the cause is removed, the same command continues it"
                   : "the restore is incomplete");
  if (outcome && outcome->is_unfinished)
    report(to, "until it has finished, its unfinished topics refuse writes and their actors stay stopped; `troupe "
               "restore --abandon` gives it up");
  return problems.empty() ? exit_done : exit_failed;
}

/// Names what will fail before anything changes, also with --yes.
bool confirm_restore(const restore_arguments& arguments, const streams& to, admin_client& admin,
                     const operations::planned_restore& planned) {
  if (arguments.is_json && arguments.is_confirmed)
    return true;
  if (arguments.is_json)
    to.err << restore_plan_text(planned.plan, planned.target);
  for (const auto& problem : planned.as_foreseen().problems)
    report(to, problem);
  return arguments.is_confirmed || ask_for_yes(to, admin, "Type yes to restore this: ");
}

/// Names the records that the confirmed plan had and the new one lacks. A live source's retention makes that ordinary.
std::vector<std::string> notes_on_dropped_records(const operations::restore_plan& confirmed,
                                                  const operations::restore_plan& plan) {
  std::map<topic_id, const operations::topic_plan*> current;
  for (const auto& topic : plan.topics)
    current.emplace(topic.source_id, &topic);
  std::vector<std::string> ranges;
  for (const auto& topic : confirmed.topics) {
    const auto* now = current[topic.source_id];
    for (std::size_t i = 0; topic.action == operations::topic_action::create && i < topic.partitions.size(); ++i) {
      const auto& shown = topic.partitions[i].state;
      const auto is_left = now != nullptr && i < now->partitions.size() && now->partitions[i].state.has_records();
      const auto end = is_left ? std::min(shown.end, now->partitions[i].state.start) : shown.end;
      if (shown.start < end)
        ranges.push_back(std::to_string(shown.start.value()) + " to " + std::to_string(end.value() - 1) + " of "
                         + operations::partition_label(topic.name, i));
    }
  }
  if (ranges.empty())
    return {};
  return {"the source has dropped records while the prompt was waiting, so these are not restored: offsets "
          + operations::some_names(plan.choices, ranges)};
}

int restore_from_store(const restore_arguments& arguments, const streams& to, operations::opened_store store,
                       admin_client& admin) {
  auto refuse = [&](const error& why) {
    return why == errc::invalid_argument ? report_usage(to, why) : report(to, why);
  };
  std::set<std::string> intact;
  auto make_plan = [&] {
    return operations::make_restore_plan(arguments.choices, arguments.is_dry_run, store, admin, intact,
                                         progress{to.err, arguments.shows_progress});
  };
  auto planned = make_plan();
  if (!planned)
    return refuse(planned.error());
  if (!arguments.is_json)
    to.out << restore_plan_text(planned->plan, planned->target) << std::flush;
  if (arguments.is_dry_run || !planned->plan.blockers.empty())
    return finish_restore(arguments, to, *planned, nullptr);
  if (!confirm_restore(arguments, to, admin, *planned))
    return report(to, "nothing was changed; to go ahead without a terminal, add --yes");
  std::vector<std::string> dropped;
  if (!arguments.is_confirmed) {
    // A live source may have replaced its manifests while the prompt was waiting.
    store.cluster = planned->plan.snapshot.image->cluster_id();
    const auto confirmed = std::exchange(planned, make_plan());
    if (!planned)
      return refuse(planned.error());
    if (auto same = operations::check_same_sources(confirmed->plan, planned->plan); !same)
      return report(to, same.error());
    dropped = notes_on_dropped_records(confirmed->plan, planned->plan);
    if (!planned->plan.blockers.empty())
      return finish_restore(arguments, to, *planned, nullptr);
  }
  auto outcome = [&] {
    progress shown{to.err, arguments.shows_progress};
    return operations::run_restore(admin, *store.objects, planned->plan, arguments.stall_timeout_ms, shown);
  }();
  outcome.notes.insert(outcome.notes.end(), dropped.begin(), dropped.end());
  return finish_restore(arguments, to, *planned, &outcome);
}

std::string abandonment_text(const operations::abandonment_plan& plan) {
  std::string text = plan.restores.empty() ? "No restore is unfinished.\n" : "";
  for (const auto& [command, entries] : plan.restores)
    text += printable('`' + command + "` is unfinished" + operations::held_entries_text(entries)) + ".\n";
  for (const auto& actor : plan.paused_actors)
    text += "Note: " + operations::abandoned_actor_text(actor) + ".\n";
  return text;
}

int abandon_unfinished(const restore_arguments& arguments, const streams& to, admin_client& admin) {
  const auto plan = operations::plan_abandonment(admin);
  if (!plan)
    return report(to, plan.error());
  const auto changes = !plan->restores.empty() && !arguments.is_dry_run;
  if (!arguments.is_json)
    to.out << abandonment_text(*plan) << std::flush;
  else if (changes && !arguments.is_confirmed)
    to.err << abandonment_text(*plan);
  if (changes && !arguments.is_confirmed && !ask_for_yes(to, admin, "Type yes to abandon this: "))
    return report(to, "nothing was changed; to go ahead without a terminal, add --yes");
  if (changes && !arguments.is_confirmed) {
    // A restore that was still running may have finished, or have created topics whose actors must now be paused.
    const auto current = operations::plan_abandonment(admin);
    if (!current)
      return report(to, current.error());
    if (current->restores != plan->restores || current->paused_actors != plan->paused_actors)
      return report(to, "nothing was changed, because a restore has gone on while the prompt was waiting; run the "
                        "command again to see what is left");
  }
  if (const auto done = changes ? operations::abandon_restores(admin, *plan) : result<void>{}; !done)
    return report(to, done.error());
  if (arguments.is_json)
    to.out << to_line({{"abandoned", changes}, {"restores", plan->restores}, {"paused_actors", plan->paused_actors}});
  else if (!plan->restores.empty())
    to.out << (changes ? "Abandoned. What was already restored stays.\n" : "Nothing was changed.\n");
  return exit_done;
}

/// It does not use the store, which may be the reason why the restore cannot finish.
int run_abandonment(const restore_arguments& arguments, const streams& to) {
  auto connection = arguments.connection;
  if (!arguments.store.config_file.empty()) {
    const auto chosen = choose_store(to, arguments.store);
    if (!chosen)
      return exit_usage;
    connection = connection_for(*chosen, connection);
  }
  return with_client(to, connection, [&](admin_client& admin) { return abandon_unfinished(arguments, to, admin); });
}

int run_restore_command(const restore_arguments& arguments, const streams& to) {
  if (arguments.abandons)
    return run_abandonment(arguments, to);
  if (auto valid = operations::check_restore_choices(arguments.choices); !valid)
    return report_usage(to, valid.error());
  return with_store_and_client(to, arguments.store, arguments.connection,
                               [&](const operations::opened_store& store, admin_client& admin) {
                                 return restore_from_store(arguments, to, store, admin);
                               });
}

} // namespace

void add_restore_command(CLI::App& app, invocation& chosen) {
  auto arguments = std::make_shared<restore_arguments>();
  auto& choices = arguments->choices;
  auto* command =
      add_command(app, "restore",
                  "Restore topics, or a whole cluster, from the object store into a running cluster that has the\n"
                  "same object_store: records at their offsets, configs, group offsets, ACLs, quotas, users and\n"
                  "actors. Waits until the topics have copied their objects. Replaces only topics that have never\n"
                  "had a record. Until it has finished, its topics refuse writes and their actors are stopped;\n"
                  "after an interruption, the same command continues.",
                  "  troupe restore --config cluster.toml --dry-run\n"
                  "  troupe restore --from s3://backups/troupe --server new-cluster:9092 --yes\n"
                  "  troupe restore --config cluster.toml --topic orders\n"
                  "  troupe restore --config cluster.toml --cluster=ID --topic orders --as orders-old\n");
  command
      ->add_option("--topic", choices.topics, "Only this topic, with its groups' offsets and its ACLs; may be repeated")
      ->allow_extra_args(false);
  command->add_option("--as", choices.new_name, "Restore the one topic under this name")->type_name("NAME");
  command->add_flag("--deleted", choices.is_deleted, "The deleted topic of that name, although there is a new one");
  command
      ->add_option_function<std::uint32_t>(
          "--writer", [&choices](std::uint32_t token) { choices.writer.emplace(token); },
          "Where the store has several histories, that of this writer")
      ->type_name("TOKEN");
  command->add_flag("--skip-damaged", choices.skips_damaged,
                    "Restore what is readable of a damaged partition, which may be nothing");
  command->add_flag("--without-schemas", choices.is_without_schemas,
                    "Restore records although their schema ids are missing or mean other schemas in this cluster");
  command->add_flag("--without-acls", choices.is_without_acls,
                    "Restore into a cluster without an authorizer, although the source had ACLs");
  command->add_flag("--abandon", arguments->abandons, "Give up every unfinished restore; what it has restored stays")
      ->excludes("--topic", "--as", "--deleted", "--writer", "--skip-damaged", "--without-schemas", "--without-acls");
  command->add_flag("--dry-run", arguments->is_dry_run,
                    "Show the plan, make every check and change nothing; works without a cluster");
  command->add_flag("-y,--yes", arguments->is_confirmed, "Do not ask for confirmation");
  add_duration(*command, "--stall-timeout", arguments->stall_timeout_ms,
               "How long to wait for restored partitions that make no progress");
  add_json_flag(*command, arguments->is_json, "Print one JSON object");
  add_progress_flag(*command, arguments->shows_progress);
  arguments->store.add_to(*command);
  arguments->connection.add_to(*command);
  command->callback([arguments, &chosen] {
    arguments->choices.lists_all = arguments->is_json;
    chosen = [arguments](const streams& to) { return run_restore_command(*arguments, to); };
  });
}

} // namespace troupe::command
