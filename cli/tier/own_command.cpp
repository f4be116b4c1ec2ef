#include "cli/tier/own_command.hpp"

#include "cli/common/confirmation.hpp"
#include "cli/common/json_summary.hpp"
#include "cli/common/moment.hpp"
#include "cli/common/progress.hpp"
#include "cli/common/text_table.hpp"
#include "cli/tier/cluster_store.hpp"
#include "cli/tier/folder_use.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/configs/tier_config.hpp"

namespace troupe::command {

namespace {

constexpr std::int64_t source_silence_minutes = 15;

struct own_arguments {
  connection_arguments connection;
  store_arguments store;
  std::vector<std::string> topics;
  bool is_dry_run = false;
  bool is_confirmed = false;
  bool is_forced = false;
  bool is_json = false;
};

struct ownership_plan {
  std::map<std::string, std::set<std::string>> accepted{}; ///< by topic, the folders that it will own
  std::vector<std::string> refusals{};
};

/// Empty if no other topic needs the folders.
std::string sharing_refusal(const std::string& topic, const std::map<std::string, folder_use>& uses) {
  for (const auto& folder : uses.at(topic).foreign)
    for (const auto& [other, use] : uses)
      if (other != topic && (use.own == folder || use.foreign.contains(folder)))
        return "topic '" + other + "' also uses the objects in " + folder + "; delete one of the two first";
  return {};
}

/// Empty if all of the topic's sources have been silent for long enough.
std::string live_source_refusal(const folder_use& use, const std::vector<stored_cluster>& sources) {
  auto now_ms = wall_time().value();
  for (const auto& source : sources) {
    auto is_in_source = [&](const std::string& folder) { return folder.starts_with(tier::cluster_folder(source.id)); };
    if (now_ms - source.snapshot_at.value() < source_silence_minutes * 60'000
        && std::ranges::any_of(use.foreign, is_in_source))
      return "cluster " + source.id + " may still be running, since it wrote a snapshot at "
             + utc_text(source.snapshot_at) + "; stop it for good, and wait " + std::to_string(source_silence_minutes)
             + " minutes or add --force";
  }
  return {};
}

result<ownership_plan> judge_ownership(const own_arguments& arguments, const std::map<std::string, folder_use>& uses,
                                       const std::vector<stored_cluster>& sources) {
  for (const auto& name : arguments.topics)
    if (!uses.contains(name))
      return fail(errc::not_found, "the cluster has no topic '" + name + "'");
  ownership_plan plan;
  for (const auto& [name, use] : uses) {
    if (!use.damage.empty())
      return fail(errc::corrupt, "cannot tell which objects topic '" + name + "' uses: " + use.damage
                                     + "; put that object back, or delete the topic");
    if (arguments.topics.empty() ? use.foreign.empty() : std::ranges::count(arguments.topics, name) == 0)
      continue;
    auto why = use.foreign.empty() ? "it uses no objects of a source" : sharing_refusal(name, uses);
    if (why.empty() && !arguments.is_forced)
      why = live_source_refusal(use, sources);
    if (why.empty())
      plan.accepted[name] = use.foreign;
    else
      plan.refusals.push_back("topic '" + name + "' is refused: " + why);
  }
  return plan;
}

result<ownership_plan> plan_ownership(const own_arguments& arguments, const opened_store& store, admin_client& admin) {
  auto cluster = admin.describe_cluster();
  if (!cluster)
    return fail(std::move(cluster));
  auto sources = find_backups(store, &admin);
  if (!sources)
    return fail(std::move(sources));
  if (!store.cluster.empty())
    return fail(errc::invalid_argument, "a topic owns the objects of all its sources: give --from without a cluster, "
                                        "and choose topics with --topic");
  std::erase_if(*sources, [&](const stored_cluster& one) { return one.id == cluster->id; });
  return check_cluster_store(admin, cluster->id, store)
      .and_then([&] { return find_folder_use(admin, cluster->id, backup_reader{*store.objects}); })
      .and_then([&](const auto& uses) { return judge_ownership(arguments, uses, *sources); });
}

std::string ownership_text(const ownership_plan& plan) {
  if (plan.accepted.empty())
    return plan.refusals.empty() ? "No topic uses the objects of a source.\n" : "";
  text_table table;
  table.row({"TOPIC", "SOURCE FOLDER"});
  for (const auto& [name, folders] : plan.accepted)
    for (const auto& folder : folders)
      table.row({name, folder});
  return table.str()
         + "\nThese topics will delete the objects in these folders when they no longer need them. The source must\n"
           "never run again, no other cluster may use them, and they cannot be restored a second time.\n";
}

int take_ownership(const own_arguments& arguments, const streams& to, const opened_store& store, admin_client& admin,
                   json& summary) {
  auto plan = plan_ownership(arguments, store, admin);
  if (!plan)
    return plan.error() == errc::invalid_argument ? report_usage(to, plan.error()) : report(to, plan.error());
  summary = {{"folders", plan->accepted}, {"refusals", plan->refusals}, {"changed", 0}};
  to.out << ownership_text(*plan) << std::flush;
  auto code = plan->refusals.empty() ? exit_done : exit_failed;
  for (const auto& refusal : plan->refusals)
    report(to, refusal);
  if (arguments.is_dry_run || plan->accepted.empty()) {
    to.out << "Nothing was changed.\n";
    return code;
  }
  if (!arguments.is_confirmed) {
    if (!ask_for_yes(to, admin, "Type yes to go ahead: "))
      return report(to, "nothing was changed; to go ahead without a terminal, add --yes");
    if (auto now = plan_ownership(arguments, store, admin); !now || now->accepted != plan->accepted)
      return report(to, "nothing was changed, because the checks no longer give that result; run the command again");
  }
  std::size_t count = 0;
  for (const auto& [name, folders] : plan->accepted) {
    auto set = admin.alter_configs({.name = name}, {{std::string{metadata::delete_restored_key}, "true"}})
                   .and_then(&admin_client::outcome::to_result);
    if (set)
      summary["changed"] = ++count;
    else
      report(to, "topic '" + name + "' does not own its objects: " + sentence_of(set.error()));
  }
  to.out << "Set " << metadata::delete_restored_key << "=true on " << counted(count, "topic") << ".\n";
  return count == plan->accepted.size() ? code : exit_failed;
}

} // namespace

void add_own_command(CLI::App& tier, invocation& chosen) {
  auto arguments = std::make_shared<own_arguments>();
  auto* app = add_command(tier, "own",
                          "Let restored topics delete their source's objects when they no longer need them. Only for\n"
                          "a source that is gone for good. Refuses topics that share objects.",
                          "  troupe tier own --config cluster.toml --dry-run\n"
                          "  troupe tier own --config cluster.toml --topic orders --yes\n");
  app->add_option("--topic", arguments->topics, "Only this topic; may be repeated")->allow_extra_args(false);
  app->add_flag("--dry-run", arguments->is_dry_run, "Run the checks and change nothing");
  app->add_flag("-y,--yes", arguments->is_confirmed, "Do not ask for confirmation");
  app->add_flag("--force", arguments->is_forced,
                "Accept a source whose newest snapshot is less than " + std::to_string(source_silence_minutes)
                    + " minutes old");
  add_json_flag(*app, arguments->is_json, "Print one JSON object; the text goes to standard error");
  arguments->store.add_to(*app);
  app->remove_option(app->get_option("--cluster")); // a topic owns the objects of all its sources
  arguments->connection.add_to(*app);
  app->callback([arguments, &chosen] {
    chosen = [arguments](const streams& to) {
      return with_store_and_client(
          to, arguments->store, arguments->connection, [&](const opened_store& store, admin_client& admin) {
            return with_json_summary(to, arguments->is_json, [&](const streams& text, json& summary) {
              return take_ownership(*arguments, text, store, admin, summary);
            });
          });
    };
  });
}

} // namespace troupe::command
