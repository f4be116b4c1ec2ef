#include "actors/operations/tier/ownership.hpp"

#include "actors/operations/tier/folder_use.hpp"
#include "runtime/base/strings.hpp"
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

/// Empty unless the topic has a source.
std::string source_cluster_of(const folder_use& use) {
  return use.foreign.empty() ? std::string{} : use.foreign.begin()->substr(0, use.foreign.begin()->find('/'));
}

bool is_chosen_topic(const upkeep_choices& arguments, const std::string& name) {
  return arguments.topics.empty() || std::ranges::count(arguments.topics, name) > 0;
}

/// The only other cluster that the chosen topics were restored from, or nothing.
result<std::string> only_source(const upkeep_choices& arguments, const std::map<std::string, folder_use>& uses) {
  std::map<std::string, std::string> first_topics; // by source
  for (const auto& [name, use] : uses) {
    const auto source = source_cluster_of(use);
    if (is_chosen_topic(arguments, name) && !source.empty() && !use.own.starts_with(tier::cluster_folder(source)))
      first_topics.try_emplace(source, name);
  }
  if (first_topics.size() <= 1)
    return first_topics.empty() ? std::string{} : first_topics.begin()->first;
  const auto sources = strings::join(
      first_topics, ", ", [](const auto& one) { return one.first + " (such as topic '" + one.second + "')"; });
  return fail(errc::invalid_argument, "the topics were restored from several clusters: " + sources
                                          + "; name the one that is gone for good with --source=ID");
}

/// Empty if the source has been silent for long enough.
std::string live_source_refusal(const std::string& source, const std::vector<stored_cluster>& stored) {
  const auto found = std::ranges::find(stored, source, &stored_cluster::id);
  if (found == stored.end() || wall_time().value() - found->snapshot_at.value() >= source_silence_minutes * 60'000)
    return {};
  return "cluster " + source + " may still be running, since it wrote a snapshot at " + utc_text(found->snapshot_at)
         + "; stop it for good, and wait " + std::to_string(source_silence_minutes)
         + " minutes or add --source=" + source + " --force";
}

/// Empty if the topic can own its source's objects, provided that the cluster `source` is gone.
std::string topic_refusal(const std::string& name, const std::string& source,
                          const std::map<std::string, folder_use>& uses) {
  const auto actual = source_cluster_of(uses.at(name));
  if (actual.empty())
    return "it uses no objects of a source";
  if (auto shared = sharing_refusal(name, uses); !shared.empty())
    return shared;
  if (uses.at(name).own.starts_with(tier::cluster_folder(actual)))
    return "it was restored from a deleted topic of this cluster, whose objects the cluster removes by itself";
  return actual == source ? std::string{} : "it was restored from cluster " + actual + ", not from " + source;
}

result<ownership_plan> judge_ownership(const upkeep_choices& arguments, const ownership_choices& choices,
                                       const std::map<std::string, folder_use>& uses,
                                       const std::vector<stored_cluster>& stored) {
  for (const auto& name : arguments.topics)
    if (!uses.contains(name))
      return fail(errc::not_found, "the cluster has no topic '" + name + "'");
  for (const auto& [name, use] : uses)
    if (!use.damage.empty())
      return fail(errc::corrupt, "cannot tell which objects topic '" + name + "' uses: " + use.damage
                                     + "; put that object back, or delete the topic");
  auto source = choices.source.empty() ? only_source(arguments, uses) : choices.source;
  if (!source)
    return fail(std::move(source));
  ownership_plan plan{.source = *source};
  for (const auto& [name, use] : uses) {
    const auto is_of_source = !use.foreign.empty() && (choices.source.empty() || source_cluster_of(use) == *source);
    if (arguments.topics.empty() ? !is_of_source : !is_chosen_topic(arguments, name))
      continue;
    auto why = topic_refusal(name, *source, uses);
    if (why.empty() && !choices.is_forced)
      why = live_source_refusal(*source, stored);
    if (why.empty())
      plan.accepted[name] = use.foreign;
    else
      plan.refusals.push_back("topic '" + name + "' is refused: " + why);
  }
  if (!choices.source.empty() && plan.accepted.empty() && plan.refusals.empty())
    return fail(errc::not_found, "no topic was restored from cluster " + choices.source);
  return plan;
}

} // namespace

result<ownership_plan> plan_ownership(const upkeep& run, const ownership_choices& choices) {
  const auto& store = run.store;
  auto& admin = run.admin;
  auto cluster = admin.describe_cluster();
  if (!cluster)
    return fail(std::move(cluster));
  auto stored = find_backups(store, &admin);
  if (!stored)
    return fail(std::move(stored));
  if (!store.cluster.empty())
    return fail(errc::invalid_argument, "give --from without a cluster, and name the source with --source=ID");
  return check_cluster_store(admin, cluster->id, store)
      .and_then([&] { return find_folder_use(admin, cluster->id, backup_reader{*store.objects}); })
      .transform(without_finished_copies)
      .and_then([&](const auto& uses) { return judge_ownership(run.arguments, choices, uses, *stored); });
}

result<void> take_ownership(admin_client& admin, const std::string& topic) {
  return admin.alter_configs({.name = topic}, {{std::string{metadata::delete_restored_key}, "true"}})
      .and_then(&admin_client::outcome::to_result);
}

} // namespace troupe::operations
