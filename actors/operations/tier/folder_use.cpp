#include "actors/operations/tier/folder_use.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/number_text.hpp"
#include "actors/operations/restore/restore_inputs.hpp"
#include "runtime/base/io_threads.hpp"
#include "runtime/tier/wire_state.hpp"

namespace troupe::operations {

namespace {

constexpr std::size_t manifest_requests_max = 64;
/// The cluster replaces manifests, and removes the old ones.
constexpr int manifest_attempts = 3;

/// These are folders of partitions.
struct partition_sources {
  std::vector<std::string> listed{};
  std::set<std::string> borrowed{};
};

result<partition_sources> read_sources(const backup_reader& reader, const metadata::tier_state& state,
                                       const std::string& own_folder) {
  auto listed = reader.manifest(state.manifest);
  if (!listed)
    return fail(std::move(listed));
  if (!state.has_records() || listed->folders == std::vector{own_folder})
    return partition_sources{std::move(listed->folders)};
  return reader.borrowed_folders(state, own_folder).transform([&](std::set<std::string>&& borrowed) {
    return partition_sources{std::move(listed->folders), std::move(borrowed)};
  });
}

/// Adds what the topics' manifests list, and returns the topics with one that is missing or damaged.
result<std::vector<std::string>> add_listed_folders(const admin_requests::tier_overview& overview,
                                                    const backup_reader& reader,
                                                    std::map<std::string, folder_use>& uses) {
  std::vector<std::pair<std::string, const admin_requests::tier_partition*>> stored; // with the name of the topic
  for (const auto& [name, topic] : overview.topics) {
    uses.at(name).damage.clear();
    for (const auto& one : topic.partitions)
      if (!one.state.manifest.empty())
        stored.emplace_back(name, &one);
  }
  std::vector<result<partition_sources>> sources(stored.size());
  for_each_parallel(stored.size(), manifest_requests_max, [&](std::size_t index) {
    const auto& [name, one] = stored[index];
    const auto own_folder = uses.at(name).own + std::to_string(one->partition_index) + '/';
    sources[index] = read_sources(reader, tier::state_from_wire(one->state), own_folder);
  });
  std::vector<std::string> damaged;
  for (std::size_t i = 0; i < stored.size(); ++i) {
    if (!sources[i] && !is_damage(sources[i].error()))
      return fail(std::move(sources[i]));
    auto& use = uses.at(stored[i].first);
    if (!sources[i]) {
      if (use.damage.empty())
        damaged.push_back(stored[i].first);
      use.damage = sentence_of(sources[i].error());
      continue;
    }
    for (const auto& folder : sources[i]->listed)
      if (!folder.starts_with(use.own))
        use.foreign.insert(topic_folder_of(folder));
    for (const auto& folder : sources[i]->borrowed)
      use.borrowed.insert(topic_folder_of(folder));
  }
  return damaged;
}

/// A manifest goes on naming the sources of a topic's source.
result<void> forget_earlier_sources(admin_client& admin, std::map<std::string, folder_use>& uses) {
  for (auto& [name, use] : uses) {
    if (use.foreign.empty())
      continue;
    const auto origin = restored_from(admin, name);
    if (!origin)
      return std::unexpected<error>{origin.error()};
    std::erase_if(use.foreign, [&](const std::string& folder) { return folder != *origin + '/'; });
  }
  return {};
}

} // namespace

result<std::map<std::string, folder_use>> find_folder_use(admin_client& admin, const std::string& cluster,
                                                          const backup_reader& reader) {
  auto overview = admin_requests::describe_tiers(admin, std::nullopt);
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
    damaged = admin_requests::describe_tiers(admin, *damaged).and_then([&](const admin_requests::tier_overview& again) {
      return add_listed_folders(again, reader, uses);
    });
  return damaged.and_then([&](const auto&) { return forget_earlier_sources(admin, uses); }).transform([&] {
    return std::move(uses);
  });
}

} // namespace troupe::operations
