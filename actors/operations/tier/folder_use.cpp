#include "actors/operations/tier/folder_use.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/number_text.hpp"
#include "runtime/base/io_threads.hpp"

namespace troupe::command {

namespace {

constexpr std::size_t manifest_requests_max = 64;
/// The cluster replaces manifests, and removes the old ones.
constexpr int manifest_attempts = 3;

/// Adds what the topics' manifests list, and returns the topics with one that is missing or damaged.
result<std::vector<std::string>> add_listed_folders(const tier_overview& overview, const backup_reader& reader,
                                                    std::map<std::string, folder_use>& uses) {
  std::vector<std::pair<std::string, std::string>> manifests; // topic and key
  for (const auto& [name, topic] : overview.topics) {
    uses.at(name).damage.clear();
    for (const auto& one : topic.partitions)
      if (!one.state.manifest.empty())
        manifests.emplace_back(name, one.state.manifest);
  }
  std::vector<result<std::vector<std::string>>> listed(manifests.size());
  for_each_parallel(manifests.size(), manifest_requests_max, [&](std::size_t index) {
    listed[index] = reader.manifest(manifests[index].second).map([](const auto& one) { return one.folders; });
  });
  std::vector<std::string> damaged;
  for (std::size_t i = 0; i < manifests.size(); ++i) {
    if (!listed[i] && !is_damage(listed[i].error()))
      return fail(std::move(listed[i]));
    auto& use = uses.at(manifests[i].first);
    if (!listed[i] && std::exchange(use.damage, sentence_of(listed[i].error())).empty())
      damaged.push_back(manifests[i].first);
    for (const auto& folder : listed[i].value_or(std::vector<std::string>{}))
      if (!folder.starts_with(use.own))
        use.foreign.insert(topic_folder_of(folder));
  }
  return damaged;
}

} // namespace

result<std::map<std::string, folder_use>> find_folder_use(admin_client& admin, const std::string& cluster,
                                                          const backup_reader& reader) {
  auto overview = describe_tiers(admin, std::nullopt);
  if (!overview)
    return fail(std::move(overview));
  auto topics = admin.list_topics();
  if (!topics)
    return fail(std::move(topics));
  std::map<std::string, folder_use> uses;
  for (const auto& topic : *topics)
    uses[topic.name] = {tier::topic_folder(cluster, topic.id)};
  // Such a topic has been deleted meanwhile.
  std::erase_if(overview->topics, [&](const auto& one) { return !uses.contains(one.first); });
  auto damaged = add_listed_folders(*overview, reader, uses);
  for (auto attempt = 1; attempt < manifest_attempts && damaged && !damaged->empty(); ++attempt)
    damaged = describe_tiers(admin, *damaged).and_then([&](const tier_overview& again) {
      return add_listed_folders(again, reader, uses);
    });
  return damaged.map([&](const auto&) { return std::move(uses); });
}

} // namespace troupe::command
