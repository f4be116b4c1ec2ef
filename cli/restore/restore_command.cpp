#include "cli/restore/restore_command.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "cli/commands.hpp"
#include "cli/common/confirmation.hpp"
#include "cli/restore/restore_inputs.hpp"
#include "cli/restore/restore_report.hpp"
#include "cli/restore/source_choice.hpp"
#include "cli/tier/cluster_store.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/metadata/topic_traits.hpp"

namespace troupe::command {

namespace {

struct planned_restore {
  restore_plan plan;
  std::optional<restore_target> target;
  std::vector<std::string> foreseen{}; ///< see rehearse_restore()

  /// For a restore that is not carried out.
  restore_plan as_foreseen() const {
    auto all = plan;
    all.problems.insert(all.problems.end(), foreseen.begin(), foreseen.end());
    return all;
  }
};

result<void> check_restore_choices(const restore_choices& choices) {
  if (!choices.new_name.empty() && choices.topics.size() != 1)
    return fail(errc::invalid_argument, "--as needs exactly one --topic");
  if (choices.is_deleted && choices.is_whole_cluster())
    return fail(errc::invalid_argument, "--deleted needs a --topic");
  auto names = choices.topics;
  if (!choices.new_name.empty())
    names.push_back(choices.new_name);
  for (const auto& name : names) {
    if (auto wrong = metadata::check_new_topic_name(name); wrong != errc::none)
      return fail(wrong.code, "'" + name + "' is not a valid topic name: " + wrong.detail);
    if (!metadata::traits_of(name).is_restorable)
      return fail(errc::invalid_argument,
                  "'" + name + "' is an internal topic; group offsets are restored with the topics that they are for");
  }
  return {};
}

/// Under its own name, a cluster can only get back what it no longer has. Its own history comes before a clone's.
result<void> choose_own_topics(admin_client& admin, restore_choices& choices) {
  choices.is_deleted |= choices.new_name.empty();
  if (auto tiers = describe_tiers(admin, std::vector<std::string>{}); tiers && tiers->writer != tier::no_writer)
    choices.writer = choices.writer.value_or(tiers->writer);
  return admin.list_topics().map([&](const auto& topics) {
    auto& live = choices.live.emplace();
    for (const auto& topic : topics)
      live.insert(topic.id);
  });
}

/// Without --deleted, the names mean live topics or those of another cluster, which may not be what the user has lost.
bool has_deleted_namesakes(const opened_store& store, admin_client& admin, const std::string& target,
                           restore_choices choices) {
  if (choices.is_whole_cluster() || std::exchange(choices.is_deleted, true))
    return false;
  return choose_own_topics(admin, choices) && choose_snapshot(*store.objects, target, choices);
}

result<planned_restore> make_restore_plan(const restore_arguments& arguments, const opened_store& store,
                                          admin_client& admin, std::set<std::string>& intact, progress&& shown) {
  std::optional<restore_target> target;
  auto reached = admin.describe_cluster();
  auto clusters = find_backups(store, reached ? &admin : nullptr);
  if (!clusters)
    return fail(std::move(clusters));
  if (reached || !arguments.is_dry_run || !is_unavailable(reached.error())) {
    auto found = reached.and_then([&](const auto& cluster) { return look_at_target(admin, cluster, store); });
    if (!found)
      return fail(std::move(found));
    target = std::move(*found);
  }
  auto choices = arguments.choices;
  choices.lists_all = arguments.is_json;
  auto cluster = choose_source(*clusters, store.cluster, target ? target->cluster_id : "", choices);
  if (auto own =
          cluster && target && *cluster == target->cluster_id ? choose_own_topics(admin, choices) : result<void>{};
      !own)
    return fail(std::move(own));
  auto source = cluster.and_then(
      [&](const std::string& id) { return read_restore_source(*store.objects, id, choices, &intact); });
  const std::string deleted_hint =
      "the store also has a topic of that name that this cluster has deleted: add --deleted to restore that one";
  auto offers_deleted =
      target && store.cluster.empty() && has_deleted_namesakes(store, admin, target->cluster_id, choices);
  if (!source && offers_deleted)
    source.error().detail =
        source.error() == errc::not_found
            ? "this cluster has deleted that topic, and the store has other clusters too: add --deleted to restore it"
            : source.error().detail + "; " + deleted_hint;
  if (auto known = source ? check_writer(source->stored, arguments.choices) : result<void>{}; !known)
    return fail(std::move(known));
  if (!source)
    return fail(std::move(source));
  if (target) {
    auto found = find_existing_topics(admin, source->stored, arguments.choices, *target).and_then([&] {
      return find_owners(admin, store, source->stored, *target);
    });
    if (!found)
      return fail(std::move(found));
    find_target_schemas(admin, *source, *target);
  }
  auto plan = plan_restore(*source, target, choices, wall_time(admin));
  std::ranges::move(choice_notes(source->stored, choices), std::back_inserter(plan.notes));
  if (offers_deleted)
    plan.notes.push_back(deleted_hint);
  auto foreseen = target ? rehearse_restore(admin, plan, shown) : std::vector<std::string>{};
  if (!target)
    plan.notes.push_back("this plan assumes an empty cluster, because none responds: " + sentence_of(reached.error()));
  return planned_restore{std::move(plan), std::move(target), std::move(foreseen)};
}

int finish_restore(const restore_arguments& arguments, const streams& to, const planned_restore& planned,
                   const restore_outcome* outcome) {
  auto plan = outcome ? planned.plan : planned.as_foreseen();
  auto problems = restore_problems(plan, outcome);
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
  return problems.empty() ? exit_done : exit_failed;
}

/// Names what will fail before anything changes, also with --yes.
bool confirm_restore(const restore_arguments& arguments, const streams& to, admin_client& admin,
                     const planned_restore& planned) {
  if (arguments.is_json && arguments.is_confirmed)
    return true;
  if (arguments.is_json)
    to.err << restore_plan_text(planned.plan, planned.target);
  for (const auto& problem : planned.as_foreseen().problems)
    report(to, problem);
  return arguments.is_confirmed || ask_for_yes(to, admin, "Type yes to restore this: ");
}

} // namespace

int restore_from_store(const restore_arguments& arguments, const streams& to, opened_store store, admin_client& admin) {
  auto refuse = [&](const error& why) {
    return why == errc::invalid_argument ? report_usage(to, why) : report(to, why);
  };
  std::set<std::string> intact;
  auto make_plan = [&] {
    return make_restore_plan(arguments, store, admin, intact, {to.err, arguments.shows_progress});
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
  if (!arguments.is_confirmed) {
    // A live source may have replaced its manifests while the prompt was waiting.
    store.cluster = planned->plan.snapshot.image->cluster_id();
    planned = make_plan();
    if (!planned)
      return refuse(planned.error());
    if (!planned->plan.blockers.empty())
      return finish_restore(arguments, to, *planned, nullptr);
  }
  auto outcome = [&] {
    progress shown{to.err, arguments.shows_progress};
    return run_restore(admin, planned->plan, arguments.stall_timeout_ms, shown);
  }();
  return finish_restore(arguments, to, *planned, &outcome);
}

static int run_restore_command(const restore_arguments& arguments, const streams& to) {
  if (auto valid = check_restore_choices(arguments.choices); !valid)
    return report_usage(to, valid.error());
  return with_store_and_client(
      to, arguments.store, arguments.connection,
      [&](const opened_store& store, admin_client& admin) { return restore_from_store(arguments, to, store, admin); });
}

void add_restore_command(CLI::App& app, invocation& chosen) {
  auto arguments = std::make_shared<restore_arguments>();
  auto& choices = arguments->choices;
  auto* command =
      add_command(app, "restore",
                  "Restore topics, or a whole cluster, from the object store into a running cluster that has the\n"
                  "same object_store: records at their offsets, configs, group offsets, ACLs, quotas, users and\n"
                  "actors. Overwrites nothing; after an interruption, the same command continues.",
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
    chosen = [arguments](const streams& to) { return run_restore_command(*arguments, to); };
  });
}

} // namespace troupe::command
