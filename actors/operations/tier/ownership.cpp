#include "actors/operations/tier/ownership.hpp"

#include "actors/operations/tier/folder_use.hpp"
#include "runtime/metadata/configs/tier_config.hpp"

namespace troupe::operations {

namespace {

/// A topic of the same cluster removes its objects itself, so a copy that no longer needs them has nothing to own
/// there.
std::map<std::string, folder_use> without_finished_copies(std::map<std::string, folder_use> uses) {
  for (auto& [name, use] : uses) {
    const auto own_cluster = tier::cluster_folder_of_key(use.own);
    std::erase_if(use.foreign, [&, &borrowed = use.borrowed](const std::string& folder) {
      return folder.starts_with(own_cluster) && !borrowed.contains(folder);
    });
  }
  return uses;
}

/// Empty if no other topic needs the folders.
std::string sharing_refusal(const std::string& topic, const std::map<std::string, folder_use>& uses) {
  for (const auto& folder : uses.at(topic).foreign)
    for (const auto& [other, use] : uses)
      if (other != topic && (use.own == folder || use.borrowed.contains(folder)))
        return "topic '" + other + "' also uses the objects in " + folder + "; run `troupe tier copy` first";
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

result<ownership_plan> judge_ownership(const upkeep_choices& arguments, const std::map<std::string, folder_use>& uses,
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
    if (why.empty())
      why = live_source_refusal(use, sources);
    if (why.empty())
      plan.accepted[name] = use.foreign;
    else
      plan.refusals.push_back("topic '" + name + "' is refused: " + why);
  }
  return plan;
}

} // namespace

result<ownership_plan> plan_ownership(const upkeep& run, bool is_forced) {
  const auto& store = run.store;
  auto& admin = run.admin;
  auto cluster = admin.describe_cluster();
  if (!cluster)
    return fail(std::move(cluster));
  auto sources = find_backups(store, &admin);
  if (!sources)
    return fail(std::move(sources));
  if (!store.cluster.empty())
    return fail(errc::invalid_argument, "a topic owns the objects of all its sources: give --from without a cluster, "
                                        "and choose topics with --topic");
  std::erase_if(*sources, [&](const stored_cluster& one) { return is_forced || one.id == cluster->id; });
  return check_cluster_store(admin, cluster->id, store)
      .and_then([&] { return find_folder_use(admin, cluster->id, backup_reader{*store.objects}); })
      .map(without_finished_copies)
      .and_then([&](const auto& uses) { return judge_ownership(run.arguments, uses, *sources); });
}

result<void> take_ownership(admin_client& admin, const std::string& topic) {
  return admin.alter_configs({.name = topic}, {{std::string{metadata::delete_restored_key}, "true"}})
      .and_then(&admin_client::outcome::to_result);
}

} // namespace troupe::operations
