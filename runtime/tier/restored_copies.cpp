#include "runtime/tier/restored_copies.hpp"

#include "runtime/metadata/restored_origin.hpp"

#include <algorithm>

namespace troupe::tier {

// A restore creates a state without a history, and a backup leaves its source with its first manifest.
bool may_be_restored(const metadata::tier_state& state, const std::string& folder) {
  const auto& writers = state.history.writers;
  auto began_here = !writers.empty() && writers.front().token != no_writer && writers.front().first_sequence == 1;
  return !state.manifest.empty() && !began_here && (state.is_tiered() || !state.manifest.starts_with(folder));
}

struct restored_copies::search {
  struct copy {
    topic_partition name;
    std::string folder;
    metadata::shared_tier_state state;
    bool is_deleted = false; ///< no restore or repair can get past its damage
  };

  objects::completion<key_set> done;
  std::vector<std::pair<topic_partition, std::string>> deleted{}; ///< with their folders
  std::vector<copy> copies{};                                     ///< the last one is being loaded
  key_set keys{};
};

// This only saves requests. A copy may have lost the config, or be a copy of a copy.
bool restored_copies::may_descend_from_original(const metadata::metadata_image& image,
                                                const metadata::topic& topic) const {
  const std::string key{metadata::restored_from_key};
  const auto origin = topic.configs.find(key);
  if (origin == topic.configs.end())
    return true;
  const auto prefix = cluster_folder(image.cluster_id());
  if (!origin->second.starts_with(prefix))
    return false;
  const auto id = topic_id::parse(origin->second.substr(prefix.size()));
  const auto* source = id ? image.find_topic(*id) : nullptr;
  return source == nullptr || source->id == original_.topic || source->configs.contains(key);
}

void restored_copies::load_keys(objects::completion<key_set> done) {
  const auto newest = ports_.board.image();
  const auto& image = *newest;
  auto work = std::make_shared<search>(search{std::move(done)});
  image.for_each_topic([&](const metadata::topic& topic) {
    const auto* one = topic.find_partition(original_.partition);
    if (one == nullptr || topic.id == original_.topic || !one->tier->has_records())
      return;
    const topic_partition name{topic.id, original_.partition};
    auto folder = partition_folder(image.cluster_id(), name);
    if (may_be_restored(*one->tier, folder) && !unrelated_.contains(folder) && may_descend_from_original(image, topic))
      work->copies.push_back({name, std::move(folder), one->tier});
  });
  if (ports_.options.deletion_delay_ms > 0)
    image.retired_topics().for_each([&](const topic_id& id, bool) {
      const topic_partition name{id, original_.partition};
      if (auto folder = partition_folder(image.cluster_id(), name); !unrelated_.contains(folder))
        work->deleted.emplace_back(name, std::move(folder));
    });
  load_next_deleted(work);
}

// The purge removes the heads when the delay has passed.
void restored_copies::load_next_deleted(const search_ptr& work) {
  while (!work->deleted.empty() && ports_.board.is_original(work->deleted.back().first))
    work->deleted.pop_back();
  if (work->deleted.empty())
    return load_next_copy(work);
  auto take = [this, work](const result<metadata::tier_state>& head) {
    if (!head && !is_damage(head.error()))
      return work->done(tl::unexpected<error>{head.error()});
    const auto& [name, folder] = work->deleted.back();
    if (head && head->has_records() && may_be_restored(*head, folder))
      work->copies.push_back({name, folder, metadata::shared_tier_state{*head}, true});
    else if (head)
      ports_.board.add_original(name);
    work->deleted.pop_back();
    load_next_deleted(work);
  };
  ports_.store.list(heads_folder(work->deleted.back().second), [this, work, take](const result<listing>& heads) {
    if (!heads)
      work->done(tl::unexpected<error>{heads.error()});
    else if (heads->empty())
      take(metadata::tier_state{});
    else
      load_state(ports_.store, heads->back().key, take);
  });
}

void restored_copies::load_next_copy(const search_ptr& work) {
  while (!work->copies.empty() && ports_.board.is_original(work->copies.back().name))
    work->copies.pop_back();
  if (work->copies.empty())
    return work->done(std::move(work->keys));
  load_manifest(ports_.store, work->copies.back().state->manifest, [this, work](result<manifest> loaded) {
    const auto& copy = work->copies.back();
    if (!loaded && copy.is_deleted && is_damage(loaded.error()))
      return add_parts(work, std::make_shared<const manifest>(), 0);
    if (!loaded)
      return work->done(
          fail(loaded.error().code,
               "cannot tell which objects a restored copy needs, so none is removed: " + loaded.error().message()));
    if (std::ranges::count(loaded->folders, folder_) == 0) {
      if (loaded->folders == std::vector{copy.folder})
        ports_.board.add_original(copy.name);
      else
        unrelated_.insert(copy.folder);
      loaded->parts.clear();
    }
    work->keys.insert(copy.state->manifest);
    add_parts(work, std::make_shared<const manifest>(std::move(*loaded)), 0);
  });
}

void restored_copies::add_parts(const search_ptr& work, const manifest_ptr& listed, std::size_t index) {
  const auto parts = parts_from(listed->parts, work->copies.back().state->start);
  for (; index < parts.size(); ++index) {
    const auto& key = *work->keys.insert(listed->key_of(parts[index])).first;
    if (!parts[index].is_page)
      continue;
    // Before 0.8.0, an original removed its pages. A copy may have replaced its own page by another one.
    const auto may_be_gone = work->copies.back().is_deleted || !key.starts_with(work->copies.back().folder);
    return load_page(ports_.store, *listed, parts[index], [=, this](const result<part_list>& page) {
      if (!page && !(may_be_gone && is_damage(page.error())))
        return work->done(tl::unexpected<error>{page.error()});
      for (const auto& one : page.value_or(part_list{}))
        work->keys.insert(listed->key_of(one));
      add_parts(work, listed, index + 1);
    });
  }
  work->copies.pop_back();
  load_next_copy(work);
}

} // namespace troupe::tier
