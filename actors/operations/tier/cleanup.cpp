#include "actors/operations/tier/cleanup.hpp"

#include "actors/operations/number_text.hpp"
#include "actors/operations/tier/backup_reader.hpp"
#include "runtime/base/io_threads.hpp"
#include "runtime/object_store/blocking_store.hpp"
#include "runtime/tier/history.hpp"
#include "runtime/tier/object_requests.hpp"

namespace troupe::operations {
namespace {

constexpr std::size_t cleanup_requests_max = 32;

class cleanup_planner {
public:
  cleanup_planner(objects::object_store& store, const live_store& cluster)
      : calls_(store), reader_(store), cluster_(cluster) {}

  /// A restored copy may use any object, so the manifests of all topics count.
  result<void> find_used() {
    std::vector<std::pair<std::string, std::string>> manifests; // label and key
    for (const auto& topic : cluster_.topics)
      for (std::size_t i = 0; i < topic.partitions.size(); ++i)
        if (const auto& state = topic.partitions[i].state; !state.manifest.empty())
          manifests.emplace_back(partition_label(topic.name, i), state.manifest);
    std::vector<result<std::set<std::string>>> listed(manifests.size());
    for_each_parallel(manifests.size(), cleanup_requests_max,
                      [&](std::size_t index) { listed[index] = reader_.listed_keys(manifests[index].second); });
    for (std::size_t i = 0; i < manifests.size(); ++i) {
      if (!listed[i] && is_damage(listed[i].error()))
        return fail(errc::corrupt, "cannot tell which objects " + manifests[i].first + " uses: "
                                       + sentence_of(listed[i].error()) + "; run `troupe tier repair` first");
      if (!listed[i])
        return fail(std::move(listed[i]));
      used_.merge(*listed[i]);
    }
    return {};
  }

  result<void> add_topic(const live_topic& topic) {
    auto folder = tier::topic_folder(cluster_.cluster_id, topic.id);
    auto listed = calls_.list(folder);
    if (!listed)
      return fail(std::move(listed));
    std::map<std::size_t, tier::listing> by_partition;
    for (auto& one : *listed)
      if (auto own = one.key.substr(0, one.key.find('/', folder.size()) + 1); tier::is_partition_folder(own))
        by_partition[std::stoull(own.substr(folder.size()))].push_back(std::move(one));
    for (auto& [number, objects] : by_partition)
      if (auto added = add_partition(topic, number, std::move(objects)); !added)
        return added;
    return {};
  }

  /// The snapshot knows which topics were deleted, and so have a purge of their own.
  result<void> add_unknown_topics() {
    auto newest = reader_.snapshot(cluster_.cluster_id, [this](const auto& image) {
      return image.store_writer() == cluster_.writer && !is_of_earlier_era(image);
    });
    if (!newest && is_damage(newest.error()))
      return fail(errc::busy,
                  "the cluster has not yet written a snapshot since it started; try again in a few seconds");
    auto found = newest.and_then([this](cluster_snapshot& one) {
      return reader_.find_partitions(std::move(one), [](const std::string&) { return false; });
    });
    if (!found)
      return fail(std::move(found));
    std::set<std::string> unknown{found->unknown_folders.begin(), found->unknown_folders.end()};
    for (const auto& topic : cluster_.topics)
      unknown.erase(tier::topic_folder(cluster_.cluster_id, topic.id));
    for (const auto& folder : unknown)
      if (auto added = add_unknown_topic(folder); !added)
        return added;
    return add_earlier_snapshots(*found->snapshot.image);
  }

  result<void> add_writers() {
    return reader_.writer_markers(cluster_.cluster_id)
        .transform([this](const std::vector<tier::writer_marker>& markers) {
          tier::listing objects;
          for (const auto& one : markers)
            objects.push_back({tier::writer_key(cluster_.cluster_id, one), 0});
          add("writers", "the markers by which older releases found clones", std::move(objects));
        });
  }

  /// An attachment removes its objects last, when the cluster already has the next generation.
  result<void> add_attachment_leftovers() {
    const auto folder = tier::attaching_folder(cluster_.cluster_id);
    const auto current = folder + std::to_string(cluster_.generation) + '.';
    return calls_.list(folder).transform([&](tier::listing&& objects) {
      std::erase_if(objects, [&](const auto& one) { return one.key.starts_with(current); });
      add("attaching", "the leftovers of an earlier `troupe tier attach`", std::move(objects));
    });
  }

  cleanup_plan plan;

private:
  bool is_of_earlier_era(const metadata::metadata_image& image) const {
    return image.store_ownership().era() < metadata::store_ownership{cluster_.generation}.era();
  }

  /// The restore of a deleted topic needs a snapshot that describes it.
  result<void> add_earlier_snapshots(const metadata::metadata_image& newest) {
    auto stays = [&](const objects::listed_object& one) {
      auto image =
          calls_.get(one.key).and_then([](const bytes& data) { return metadata::decode_snapshot(data.view()); });
      auto is_needed = !image || !is_of_earlier_era(**image);
      newest.retired_topics().for_each(
          [&](const topic_id& id, bool) { is_needed = is_needed || (*image)->find_topic(id); });
      return is_needed;
    };
    return calls_.list(tier::snapshots_folder(cluster_.cluster_id)).transform([&](tier::listing&& snapshots) {
      std::erase_if(snapshots, stays);
      add("snapshots", "the topics, configs and users from before `troupe tier attach`", std::move(snapshots));
    });
  }

  result<void> add_partition(const live_topic& topic, std::size_t number, tier::listing objects) {
    auto state = number < topic.partitions.size() ? topic.partitions[number].state : metadata::tier_state{};
    auto label = partition_label(topic.name, number);
    auto folder = tier::topic_folder(cluster_.cluster_id, topic.id) + std::to_string(number) + '/';
    std::erase_if(objects, [&](const auto& one) { return !tier::is_unknown(folder, state, cluster_.writer, one.key); });
    if (objects.empty())
      return {};
    if (state.sequence > 0 && (state.history.writer() != cluster_.writer || !state.history.is_checked())) {
      plan.refusals.push_back(label + " is left alone, because no leader has compared it with the store yet");
      return {};
    }
    std::vector<tier::stored_head> others;
    for (const auto& one : objects) {
      if (!tier::head_name_of(folder, one.key))
        continue;
      auto head = reader_.whole_head(one.key);
      if (!head)
        return fail(std::move(head));
      others.insert(others.begin(), std::move(*head));
    }
    auto history = other_history_text(history_ends_of(others));
    add(label, history.empty() ? "objects that no head lists, such as an interrupted upload" : history,
        std::move(objects));
    return {};
  }

  result<void> add_unknown_topic(const std::string& folder) {
    std::string name;
    auto described = reader_.snapshot(cluster_.cluster_id, [&](const metadata::metadata_image& image) {
      image.for_each_topic([&](const metadata::topic& one) {
        if (tier::topic_folder(cluster_.cluster_id, one.id) == folder)
          name = one.name;
      });
      return !name.empty();
    });
    if (!described && !is_damage(described.error()))
      return fail(std::move(described));
    return calls_.list(folder).transform([&](tier::listing&& objects) {
      add(name.empty() ? folder : name, "all records of a topic that this cluster does not know", std::move(objects));
    });
  }

  void add(std::string label, std::string what, tier::listing objects) {
    std::erase_if(objects, [this](const auto& one) { return used_.contains(one.key); });
    std::ranges::stable_partition(objects, [](const auto& one) { return one.key.ends_with(".head"); });
    if (!objects.empty())
      plan.items.push_back({std::move(label), std::move(what), std::move(objects)});
  }

  objects::blocking_store calls_;
  backup_reader reader_;
  const live_store& cluster_;
  std::set<std::string> used_;
};

} // namespace

result<cleanup_plan> plan_cleanup(objects::object_store& store, const live_store& cluster,
                                  const std::vector<std::string>& topics) {
  cleanup_planner planner{store, cluster};
  auto done = planner.find_used();
  for (const auto& topic : cluster.topics)
    if (done && (topics.empty() || std::ranges::count(topics, topic.name) > 0))
      done = planner.add_topic(topic);
  if (topics.empty())
    done = done.and_then([&] { return planner.add_unknown_topics(); })
               .and_then([&] { return planner.add_writers(); })
               .and_then([&] { return planner.add_attachment_leftovers(); });
  return done.transform([&] { return std::move(planner.plan); });
}

} // namespace troupe::operations
