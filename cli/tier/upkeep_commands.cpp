#include "cli/tier/upkeep_commands.hpp"

#include "actors/operations/permission_check.hpp"
#include "actors/operations/tier/ownership.hpp"
#include "cli/common/confirmation.hpp"
#include "cli/common/progress.hpp"
#include "cli/common/text_table.hpp"
#include "cli/tier/attach_report.hpp"
#include "cli/tier/store_arguments.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/configs/tier_config.hpp"

namespace troupe::command {
namespace {

struct upkeep_arguments : operations::upkeep_choices {
  connection_arguments connection;
  store_arguments store;
  bool is_dry_run = false;
  bool is_confirmed = false;
  operations::ownership_choices ownership;
  bool is_json = false;
};

struct upkeep_command : operations::upkeep {
  const upkeep_arguments& given;
  const streams& to;
};

/// The exit status, unless the command is to go on. Without `alters_cluster`, the change is only in the store.
std::optional<int> end_before_change(const upkeep_command& run, int code, bool alters_cluster, bool is_empty = false) {
  run.to.out << std::flush;
  if (auto allowed =
          run.given.is_dry_run && alters_cluster ? operations::check_may_alter_cluster(run.admin) : result<void>{};
      !allowed)
    return report(run.to, allowed.error());
  if (run.given.is_dry_run || is_empty) {
    run.to.out << "Nothing was changed.\n";
    return code;
  }
  if (!run.given.is_confirmed && !ask_for_yes(run.to, run.admin, "Type yes to go ahead: "))
    return report(run.to, "nothing was changed; to go ahead without a terminal, add --yes");
  return std::nullopt;
}

std::string repair_text(const operations::partition_repair& repair) {
  const auto& plan = repair.plan;
  auto text = printable(repair.label() + ": " + plan.cause) + '\n';
  for (const auto& [base, end] : plan.lost)
    text += "  Offsets " + std::to_string(base.value()) + " to " + std::to_string(end.value() - 1)
            + " are LOST: neither the store nor the leader has them. Consumers will skip them.\n";
  if (plan.lost.empty())
    text += "  No record is lost: the store or the leader has them all.\n";
  if (plan.newer_end != no_offset)
    text += "  The store also has newer records, up to offset " + std::to_string(plan.newer_end.value() - 1)
            + ". Afterwards, `troupe tier attach` takes them or leaves them as another history.\n";
  return text;
}

std::string cleanup_text(const operations::cleanup_plan& plan) {
  text_table table;
  table.row({"OF", "OBJECTS", "SIZE", "WHAT"});
  for (const auto& [label, what, objects] : plan.items) {
    std::uint64_t size_bytes = 0;
    for (const auto& one : objects)
      size_bytes += one.size_bytes;
    table.row({label, operations::with_commas(objects.size()),
               operations::bytes_for_people(static_cast<double>(size_bytes)), what});
  }
  return table.str()
         + "\nThese objects will be deleted, and may be the only copy of their records. `troupe restore --topic` can "
           "still\n"
           "read a topic, and with --writer another history. No other copy of this cluster may need them.\n";
}

CLI::App*
add_upkeep_command(CLI::App& tier, invocation& chosen, const std::string& name, const std::string& about,
                   int (*run)(const upkeep_command&, json&), const std::string& example = "--topic orders",
                   const std::shared_ptr<upkeep_arguments>& arguments = std::make_shared<upkeep_arguments>()) {
  auto* app = add_command(tier, name, about,
                          "  troupe tier " + name + " --config cluster.toml --dry-run\n  troupe tier " + name
                              + " --config cluster.toml " + example + " --yes\n");
  app->add_option("--topic", arguments->topics, "Only this topic; may be repeated")->allow_extra_args(false);
  app->add_flag("--dry-run", arguments->is_dry_run, "Show what would be done and change nothing");
  app->add_flag("-y,--yes", arguments->is_confirmed, "Do not ask for confirmation");
  add_json_flag(*app, arguments->is_json, "Print one JSON object; the text goes to standard error");
  arguments->store.add_to(*app);
  app->remove_option(app->get_option("--cluster")); // it is the running one
  arguments->connection.add_to(*app);
  app->callback([arguments, run, &chosen] {
    chosen = [arguments, run](const streams& to) {
      return with_store_and_client(
          to, arguments->store, arguments->connection, [&](const operations::opened_store& store, admin_client& admin) {
            auto summary = json::object();
            auto code =
                run({{*arguments, store, admin}, *arguments, {arguments->is_json ? to.err : to.out, to.err}}, summary);
            if (arguments->is_json)
              summary["cluster_id"] = cluster_id_of(admin);
            summary["ok"] = code == exit_done;
            to.out << (arguments->is_json ? to_line(summary) : "");
            return code;
          });
    };
  });
  return app;
}

int run_store_repair(const upkeep_command& run, json& summary) {
  auto repairs = operations::plan_repairs(run);
  auto cluster = repairs.and_then([&](const auto&) { return operations::plan_cluster_repair(run); });
  if (!cluster)
    return report(run.to, cluster.error());
  std::vector<std::string> refusals;
  for (const auto& one : *repairs)
    if (!one.refusal.empty())
      refusals.push_back(one.label() + " cannot be repaired: " + one.refusal);
  std::erase_if(*repairs, [](const operations::partition_repair& one) { return !one.refusal.empty(); });
  if (!cluster->refusal.empty())
    refusals.push_back(cluster->refusal);
  summary = {{"refusals", refusals}, {"claim_missing", !cluster->claim.empty()}};
  summary["partitions"] = json_array(*repairs, [](const operations::partition_repair& one) {
    auto lost = json_array(one.plan.lost, [](const operations::offset_range& range) {
      return json{{"from", range.base.value()}, {"until", range.end.value()}};
    });
    return json{
        {"topic", one.topic}, {"partition", one.name.partition.value()}, {"cause", one.plan.cause}, {"lost", lost}};
  });
  summary["repaired"] = 0;
  auto code = int{exit_done};
  for (const auto& refusal : refusals)
    code = report(run.to, refusal);
  if (repairs->empty() && cluster->claim.empty()) {
    if (code == exit_done)
      run.to.out << "Nothing in this cluster needs a repair"
                 << (run.given.is_full ? ".\n" : "; --full also reads the records.\n");
    return code;
  }
  for (const auto& one : *repairs)
    run.to.out << repair_text(one);
  if (!cluster->claim.empty())
    run.to.out << "The cluster's claim on the store is missing, and will be written again.\n";
  if (auto early = end_before_change(run, code, !repairs->empty()))
    return *early;
  std::size_t count = 0;
  for (const auto& one : *repairs)
    if (auto done = operations::carry_out_repair(run, one))
      summary["repaired"] = ++count;
    else
      report(run.to, one.label() + " is not repaired: " + operations::sentence_of(done.error()));
  run.to.out << "Repaired " << operations::counted(count, "partition") << ".\n";
  if (count < repairs->size())
    return exit_failed;
  auto claimed = cluster->claim.empty() ? result<void>{} : operations::repair_claim(run);
  return claimed ? code : report(run.to, "the claim is not written: " + operations::sentence_of(claimed.error()));
}

int run_store_cleanup(const upkeep_command& run, json& summary) {
  auto plan = operations::plan_cleanup(run);
  if (!plan)
    return report(run.to, plan.error());
  auto items = json_array(plan->items, [](const operations::cleanup_item& item) {
    return json{{"of", item.label},
                {"what", item.what},
                {"objects", json_array(item.objects, [](const auto& one) { return one.key; })}};
  });
  summary = {{"items", items}, {"refusals", plan->refusals}, {"removed", 0}};
  run.to.out << (plan->items.empty() ? "There is nothing to remove.\n" : cleanup_text(*plan));
  for (const auto& refusal : plan->refusals)
    report(run.to, refusal);
  auto code = plan->refusals.empty() ? exit_done : exit_failed;
  if (auto early = plan->items.empty() ? code : end_before_change(run, code, false))
    return *early;
  std::size_t count = 0;
  auto done = operations::carry_out_cleanup(run, *plan, count);
  summary["removed"] = count;
  if (!done)
    return report(run.to, operations::sentence_of(done.error()));
  run.to.out << "Removed " << operations::counted(count, "object") << ".\n";
  return code;
}

int run_attachment(const upkeep_command& run, json& summary) {
  const auto keep = run.given.keep;
  auto plan = operations::plan_attachment(run);
  if (!plan)
    return report(run.to, operations::sentence_of(plan.error()));
  summary = attachment_json(*plan);
  summary["dry_run"] = run.given.is_dry_run;
  run.to.out << attachment_text(*plan, keep) << std::flush;
  if (!plan->needs_choice())
    return exit_done;
  if (keep == operations::kept_history::undecided && !run.given.is_dry_run)
    return report_usage(run.to, error{errc::invalid_argument, "choose with --keep disks or --keep store"});
  auto code = int{exit_done};
  for (const auto& blocker : plan->blockers())
    code = report(run.to, blocker);
  if (code != exit_done && keep != operations::kept_history::additions)
    return code;
  if (auto early = end_before_change(run, code, true))
    return *early;
  auto done = [&] {
    progress shown{run.to.err, false};
    return operations::attach(run, *plan, shown);
  }();
  if (!done)
    return report(run.to, operations::sentence_of(done.error()) + "; the same command continues");
  if (done->rewound_offsets > 0)
    run.to.out << "Moved back " << operations::counted(done->rewound_offsets, "group offset")
               << " that the cluster has no records for.\n";
  summary["detached"] = !done->is_attached;
  run.to.out
      << (done->is_attached
              ? "The cluster is attached to its store.\n"
              : "Done. `troupe tier attach --keep` without --topic decides on the rest, and attaches the cluster.\n");
  return code;
}

std::string ownership_text(const operations::ownership_plan& plan) {
  if (plan.accepted.empty())
    return plan.refusals.empty() ? "No topic uses the objects of a source.\n" : "";
  text_table table;
  table.row({"TOPIC", "SOURCE FOLDER"});
  for (const auto& [name, folders] : plan.accepted)
    for (const auto& folder : folders)
      table.row({name, folder});
  return table.str()
         + "\nThese topics will delete the objects in these folders when they no longer need them.\nCluster "
         + plan.source
         + " must never run again, no other cluster may use the objects,\n"
           "and they cannot be restored a second time.\n";
}

int run_ownership(const upkeep_command& run, json& summary) {
  auto plan = operations::plan_ownership(run, run.given.ownership);
  if (!plan)
    return plan.error() == errc::invalid_argument ? report_usage(run.to, plan.error()) : report(run.to, plan.error());
  summary = {{"source", plan->source}, {"folders", plan->accepted}, {"refusals", plan->refusals}, {"changed", 0}};
  run.to.out << ownership_text(*plan);
  auto code = int{exit_done};
  for (const auto& refusal : plan->refusals)
    code = report(run.to, refusal);
  if (auto early = end_before_change(run, code, !plan->accepted.empty(), plan->accepted.empty()))
    return *early;
  if (auto now = run.given.is_confirmed ? plan : operations::plan_ownership(run, run.given.ownership);
      !now || now->accepted != plan->accepted)
    return report(run.to, "nothing was changed, because the checks no longer give that result; run the command again");
  std::size_t count = 0;
  for (const auto& [name, folders] : plan->accepted)
    if (auto set = operations::take_ownership(run.admin, name))
      summary["changed"] = ++count;
    else
      code = report(run.to, "topic '" + name + "' does not own its objects: " + operations::sentence_of(set.error()));
  run.to.out << "Set " << metadata::delete_restored_key << "=true on " << operations::counted(count, "topic") << ".\n";
  return code;
}

} // namespace

void add_upkeep_commands(CLI::App& tier, invocation& chosen) {
  auto owner = std::make_shared<upkeep_arguments>();
  auto* own = add_upkeep_command(
      tier, chosen, "own",
      "Let the topics that were restored from one cluster delete its objects when they no longer need them.\n"
      "Only for a source that is gone for good. Refuses a source from which another topic still borrows.",
      run_ownership, "--topic orders", owner);
  own->add_option("--source", owner->ownership.source,
                  "The cluster whose objects are deleted; needed if the topics were restored from several")
      ->type_name("ID");
  own->add_flag("--force", owner->ownership.is_forced,
                "Accept that cluster although its newest snapshot is less than "
                    + std::to_string(operations::source_silence_minutes) + " minutes old");
  auto choice = std::make_shared<upkeep_arguments>();
  auto* attach =
      add_upkeep_command(tier, chosen, "attach",
                         "Choose between the disks and the object store after a start from an older copy, or after\n"
                         "a clone has used the store. Shows the difference first.",
                         run_attachment, "--keep disks", choice);
  add_keep_option(*attach, choice->keep);
  attach
      ->add_option_function<std::uint32_t>(
          "--writer", [choice](std::uint32_t token) { choice->writer.emplace(token); },
          "Where the store has several other histories, that of this writer")
      ->type_name("TOKEN");
  auto repair = std::make_shared<upkeep_arguments>();
  add_upkeep_command(tier, chosen, "repair",
                     "Repair the damage that `troupe tier verify` finds in this cluster. Keeps every record\n"
                     "that the store or the leader still has, and lists the offsets that are lost.",
                     run_store_repair, "--topic orders", repair)
      ->add_flag("--full", repair->is_full, "Also download every batch and verify its checksum");
  add_upkeep_command(tier, chosen, "clean",
                     "Delete the objects that the cluster neither uses nor removes by itself: other histories,\n"
                     "topics that it does not know, interrupted uploads, and the markers of another writer.",
                     run_store_cleanup);
}

CLI::Option* add_keep_option(CLI::App& app, operations::kept_history& keep) {
  auto take = [&keep](const std::string& word) {
    keep = word == "disks" ? operations::kept_history::disks : operations::kept_history::store;
  };
  return app
      .add_option_function<std::string>("--keep", take, "Whose history goes on if the object store has another one")
      ->transform(CLI::IsMember({"disks", "store"}, CLI::ignore_case));
}

int attach_to_store(const streams& to, const operations::opened_store& store, admin_client& admin,
                    operations::kept_history keep) {
  upkeep_arguments arguments;
  arguments.keep = keep;
  arguments.is_confirmed = true;
  json summary;
  return run_attachment({{arguments, store, admin}, arguments, to}, summary);
}

} // namespace troupe::command
