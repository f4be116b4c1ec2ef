#include "cli/tier/upkeep_commands.hpp"

#include "actors/admin_client/poll_timer.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "cli/common/confirmation.hpp"
#include "cli/common/json_summary.hpp"
#include "cli/common/moment.hpp"
#include "cli/common/progress.hpp"
#include "cli/common/text_table.hpp"
#include "cli/tier/attach_command.hpp"
#include "cli/tier/cleanup.hpp"
#include "cli/tier/cluster_store.hpp"
#include "cli/tier/repair.hpp"
#include "runtime/base/random.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/metadata_version.hpp"
#include "runtime/object_store/blocking_store.hpp"
#include "runtime/tier/failed_read.hpp"
#include "runtime/tier/ownership_watch.hpp"

#include <troupe/cluster_access.hpp>

namespace troupe::command {
namespace {

/// A leader may commit between the plan and the repair.
constexpr int repair_attempts = 5;
constexpr std::int64_t repair_poll_ms = 100;

// --- repair ---

struct partition_repair {
  std::string topic;
  topic_partition name;
  repair_plan plan;

  std::string label() const { return partition_label(topic, static_cast<std::size_t>(name.partition.value())); }
};

result<std::vector<partition_repair>> plan_repairs(const upkeep& run, const std::optional<topic_partition>& only = {}) {
  auto cluster = describe_store(run, true);
  if (!cluster)
    return fail(std::move(cluster));
  const auto& access = run.admin.access();
  const auto now = wall_time(run.admin);
  std::vector<partition_repair> repairs;
  for (const auto& topic : cluster->topics) {
    if (!run.arguments.topics.empty() && std::ranges::count(run.arguments.topics, topic.name) == 0)
      continue;
    for (topic_partition name{topic.id, partition_id{0}}; const auto& one : topic.partitions) {
      auto plan = only && name != only
                      ? std::nullopt
                      : plan_repair(*run.store.objects, tier::partition_folder(cluster->cluster_id, name), one,
                                    cluster->writer, access.seed.value_or(system_seed()), now);
      if (!plan)
        return fail(std::move(plan));
      if (*plan && (cluster->is_detached || one.is_undecided))
        return fail(errc::busy, "first choose between the disks and the store, which also repairs: "
                                    + std::string{tier::attach_advice});
      if (*plan)
        repairs.push_back({topic.name, name, std::move(**plan)});
      if (*plan && one.local_start == no_offset)
        return fail(errc::busy,
                    repairs.back().label() + " needs a repair, but has no leader to say which records it still has");
      ++name.partition;
    }
  }
  return repairs;
}

std::string repair_text(const partition_repair& repair) {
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

/// False if the leader has committed something else first.
result<bool> commit_repair(const upkeep& run, const partition_repair& repair) {
  objects::blocking_store calls{*run.store.objects};
  const auto& state = repair.plan.state;
  for (const auto& [key, content] : repair.plan.objects)
    if (auto stored = calls.put(key, content); !stored)
      return fail(std::move(stored));
  wire::restore_topic_request request{repair.topic};
  request.repairs = {
      {repair.name.partition.value(), static_cast<std::int64_t>(state.sequence - 1), tier::encode_head(state)}};
  if (auto sent = restore_topic(run.admin, std::move(request)); !sent)
    return fail(std::move(sent));
  for (const poll_timer timer{run.admin};;) {
    auto now = describe_tiers(run.admin, std::vector{repair.topic}).and_then([&](tier_overview&& overview) {
      auto& partitions = overview.topics[repair.topic].partitions;
      partitions.resize(std::max<std::size_t>(partitions.size(), repair.name.partition.value() + 1));
      return tier::decode_head(partitions[repair.name.partition.value()].head.view());
    });
    if (!now)
      return fail(std::move(now));
    if (now->manifest == state.manifest && (now->history.is_checked() || !state.history.is_checked()))
      return true;
    if ((now->sequence >= state.sequence && now->manifest != state.manifest) || !timer.pause(repair_poll_ms))
      return false;
  }
}

/// It is done when a new plan finds nothing, and never gives up more than was confirmed.
result<void> carry_out_repair(const upkeep& run, const partition_repair& confirmed) {
  std::vector repairs{confirmed};
  for (int attempt = 0; attempt < repair_attempts; ++attempt) {
    auto has_applied = commit_repair(run, repairs.front());
    if (!has_applied)
      return fail(std::move(has_applied));
    auto again = *has_applied ? std::vector<partition_repair>{} : plan_repairs(run, confirmed.name);
    if (!again)
      return fail(std::move(again));
    if (again->empty())
      return confirmed.plan.dead_heads.empty()
                 ? result<void>{}
                 : objects::blocking_store{*run.store.objects}.remove(confirmed.plan.dead_heads);
    if (again->front().plan.lost != confirmed.plan.lost)
      break;
    repairs = std::move(*again);
  }
  return fail(errc::busy, "it has changed meanwhile; run the command again");
}

// --- clean ---

std::string cleanup_text(const cleanup_plan& plan) {
  text_table table;
  table.row({"OF", "OBJECTS", "SIZE", "WHAT"});
  for (const auto& [label, what, objects] : plan.items) {
    std::uint64_t size_bytes = 0;
    for (const auto& one : objects)
      size_bytes += one.size_bytes;
    table.row({label, with_commas(objects.size()), bytes_for_people(static_cast<double>(size_bytes)), what});
  }
  return table.str()
         + "\nThese objects will be deleted, and may be the only copy of their records. `troupe restore --topic` can "
           "still\n"
           "read a topic, and with --writer another history. No other copy of this cluster may need them.\n";
}

CLI::App*
add_upkeep_command(CLI::App& tier, invocation& chosen, const std::string& name, const std::string& about,
                   int (*run)(const upkeep&), const std::string& example = "--topic orders",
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
      return with_store_and_client(to, arguments->store, arguments->connection,
                                   [&](const opened_store& store, admin_client& admin) {
                                     return run({*arguments, to, store, admin});
                                   });
    };
  });
  return app;
}

int run_store_repair(const upkeep& run, json& summary) {
  auto repairs = plan_repairs(run);
  if (!repairs)
    return report(run.to, repairs.error());
  summary["partitions"] = json_array(*repairs, [](const partition_repair& one) {
    auto lost = json_array(one.plan.lost, [](const offset_range& range) {
      return json{{"from", range.base.value()}, {"until", range.end.value()}};
    });
    return json{
        {"topic", one.topic}, {"partition", one.name.partition.value()}, {"cause", one.plan.cause}, {"lost", lost}};
  });
  summary["repaired"] = 0;
  if (repairs->empty()) {
    run.to.out << "No tiered partition lacks an object.\n";
    return exit_done;
  }
  for (const auto& one : *repairs)
    run.to.out << repair_text(one);
  if (auto code = end_before_change(run, exit_done))
    return *code;
  std::size_t count = 0;
  for (const auto& one : *repairs)
    if (auto done = carry_out_repair(run, one))
      summary["repaired"] = ++count;
    else
      report(run.to, one.label() + " is not repaired: " + sentence_of(done.error()));
  run.to.out << "Repaired " << counted(count, "partition") << ".\n";
  return count == repairs->size() ? exit_done : exit_failed;
}

int run_store_cleanup(const upkeep& run, json& summary) {
  auto make_plan = [&] {
    return describe_store(run, false).and_then([&](const live_store& cluster) {
      return plan_cleanup(*run.store.objects, cluster, run.arguments.topics);
    });
  };
  auto plan = make_plan();
  if (!plan)
    return report(run.to, plan.error());
  auto items = json_array(plan->items, [](const cleanup_item& item) {
    return json{{"of", item.label},
                {"what", item.what},
                {"objects", json_array(item.objects, [](const auto& one) { return one.key; })}};
  });
  summary = {{"items", items}, {"refusals", plan->refusals}, {"removed", 0}};
  run.to.out << (plan->items.empty() ? "There is nothing to remove.\n" : cleanup_text(*plan));
  for (const auto& refusal : plan->refusals)
    report(run.to, refusal);
  auto code = plan->refusals.empty() ? exit_done : exit_failed;
  if (auto early = plan->items.empty() ? code : end_before_change(run, code))
    return *early;
  std::set<std::string> confirmed;
  for (const auto& item : plan->items)
    for (const auto& one : item.objects)
      confirmed.insert(one.key);
  if (plan = make_plan(); !plan)
    return report(run.to, plan.error());
  std::size_t count = 0;
  for (const auto& item : plan->items) {
    std::vector<std::string> keys;
    for (const auto& one : item.objects)
      if (confirmed.contains(one.key))
        keys.push_back(one.key);
    count += keys.size();
    if (auto done = keys.empty() ? result<void>{} : objects::blocking_store{*run.store.objects}.remove(keys); !done)
      return report(run.to, sentence_of(done.error()));
    summary["removed"] = count;
  }
  run.to.out << "Removed " << counted(count, "object") << ".\n";
  return code;
}

int run_upkeep(const upkeep& run, int (*action)(const upkeep&, json&)) {
  return with_json_summary(run.to, run.arguments.is_json, [&](const streams& text, json& summary) {
    return action({run.arguments, text, run.store, run.admin}, summary);
  });
}

} // namespace

result<live_store> describe_store(const upkeep& run, bool tolerates_problems) {
  auto cluster = run.admin.describe_cluster();
  auto topics = cluster.and_then([&](const auto& one) { return check_cluster_store(run.admin, one.id, run.store); })
                    .and_then([&] { return run.admin.list_topics(); });
  auto overview = topics.and_then([&](const auto& all) {
    std::vector<std::string> names; // also those whose tiering is disabled
    std::ranges::transform(all, std::back_inserter(names), &admin_client::topic_info::name);
    return describe_tiers(run.admin, std::move(names));
  });
  if (!overview)
    return fail(std::move(overview));
  for (const auto& problem : overview->problems)
    if (!tolerates_problems && problem.find(tier::failed_read_text) == std::string::npos)
      return fail(errc::busy, problem);
  if (overview->writer == tier::no_writer)
    return fail(errc::unsupported_version,
                "this command needs metadata.version 10: " + std::string{metadata::finalize_upgrade_hint});
  live_store found{cluster->id,          overview->writer,      {},
                   overview->generation, overview->is_starting, overview->is_detached};
  for (const auto& topic : *topics) {
    auto& partitions = found.topics.emplace_back(live_topic{topic.name, topic.id}).partitions;
    for (const auto& one : overview->topics[topic.name].partitions) {
      auto state = one.head.empty() ? metadata::tier_state{} : tier::decode_head(one.head.view());
      if (!state)
        return fail(std::move(state));
      partitions.push_back(
          {std::move(*state), offset{one.local_start_offset}, one.leader_id, one.is_undecided, one.is_unwritten});
    }
  }
  for (const auto& name : run.arguments.topics)
    if (std::ranges::count(found.topics, name, &live_topic::name) == 0)
      return fail(errc::not_found, "the cluster has no topic '" + name + "'");
  return found;
}

std::optional<int> end_before_change(const upkeep& run, int code) {
  run.to.out << std::flush;
  if (run.arguments.is_dry_run) {
    run.to.out << "Nothing was changed.\n";
    return code;
  }
  if (!run.arguments.is_confirmed && !ask_for_yes(run.to, run.admin, "Type yes to go ahead: "))
    return report(run.to, "nothing was changed; to go ahead without a terminal, add --yes");
  return std::nullopt;
}

int repair_store(const upkeep& run) { return run_upkeep(run, run_store_repair); }
int clean_store(const upkeep& run) { return run_upkeep(run, run_store_cleanup); }
int attach_to_store(const upkeep& run) { return run_upkeep(run, run_attachment); }

void add_upkeep_commands(CLI::App& tier, invocation& chosen) {
  auto choice = std::make_shared<upkeep_arguments>();
  auto* attach =
      add_upkeep_command(tier, chosen, "attach",
                         "Choose between the disks and the object store after a start from an older copy, or after\n"
                         "a clone has used the store. Shows the difference first.",
                         attach_to_store, "--keep disks", choice);
  add_keep_option(*attach, choice->keep);
  attach
      ->add_option_function<std::uint32_t>(
          "--writer", [choice](std::uint32_t token) { choice->writer.emplace(token); },
          "Where the store has several other histories, that of this writer")
      ->type_name("TOKEN");
  add_upkeep_command(tier, chosen, "repair",
                     "Make tiered partitions readable whose manifest or objects are missing. Keeps every record\n"
                     "that the store or the leader still has, and lists the offsets that are lost.",
                     repair_store);
  add_upkeep_command(tier, chosen, "clean",
                     "Delete the objects that the cluster neither uses nor removes by itself: other histories,\n"
                     "topics that it does not know, interrupted uploads, and the markers of another writer.",
                     clean_store);
}

} // namespace troupe::command
