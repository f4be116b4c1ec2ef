#include "runtime/tier/topic_purge.hpp"

#include "runtime/tier/borrowed_folders.hpp"
#include "runtime/tier/lending.hpp"

#include <algorithm>

namespace troupe::tier {
namespace {

/// The newest one of each partition.
std::vector<std::string> manifests_in(const listing& objects) {
  std::vector<std::string> keys;
  for (const auto& one : objects) {
    if (!one.key.ends_with(manifest_suffix))
      continue;
    if (!keys.empty() && folder_of_key(keys.back()) == folder_of_key(one.key))
      keys.pop_back();
    keys.push_back(one.key);
  }
  return keys;
}

} // namespace

struct topic_purge::job {
  struct source {
    std::string folder;
    listing objects;
  };

  topic_id topic;
  std::string folder;
  listing objects{};
  std::vector<std::string> snapshots{}; ///< that are left to search for the topic, oldest first
  std::string owned_source{};           ///< the folder of the topic that it was restored from, if it owns that
  std::vector<std::string> manifests{}; ///< its own, which name the source's partitions
  std::vector<std::string> sources{};
  std::vector<source> listed_sources{};
};

void topic_purge::update(metadata::image_ptr image, const metadata::metadata_delta& delta) {
  image_ = std::move(image);
  std::erase_if(topics_, [this](const auto& one) { return !image_->retired_topics().find(one.first); });
  if (topics_.empty())
    pacer_.clear();
  const deleted_topic found{.due_ms = ports_.now_ms() + ports_.options.grace_ms(), .found_ms = ports_.now_ms()};
  image_->retired_topics().for_each([&](const topic_id& id, bool) { topics_.try_emplace(id, found); });
  for (const auto& gone : delta.removed_topics)
    if (auto topic = topics_.find(gone->id); topic != topics_.end())
      topic->second.deleted_at = ports_.clock.latest_wall();
}

std::int64_t topic_purge::due_ms() const {
  auto due_ms = INT64_MAX;
  for (const auto& [id, one] : topics_)
    due_ms = std::min(due_ms, one.due_ms);
  return may_remove_ ? pacer_.earliest_ms(due_ms) : INT64_MAX;
}

void topic_purge::advance(bool may_remove) {
  may_remove_ = may_remove;
  auto now_ms = ports_.now_ms();
  if (now_ms < due_ms())
    return;
  auto& [id, topic] = *std::ranges::min_element(topics_, {}, [](const auto& one) { return one.second.due_ms; });
  topic.due_ms = now_ms; // one that keeps failing does not hold up the others
  auto work = std::make_shared<job>(job{id, topic_folder(image_->cluster_id(), id)});
  if (!may_remove_from(work->folder) && topic.has_stored_time) { // the listing would change nothing
    topic.due_ms = now_ms + ports_.options.grace_ms();
    return;
  }
  ports_.store.list(work->folder, pacer_.then<listing>([this, work](listing found) {
    work->objects = std::move(found);
    judge(work);
  }));
}

// A leader that is cut off from the controller may still write, and nothing looks at the folder of a forgotten topic.
void topic_purge::judge(const job_ptr& work) {
  auto found = topics_.find(work->topic);
  if (found == topics_.end())
    return;
  auto& topic = found->second;
  auto now_ms = ports_.now_ms();
  if (work->objects.empty()) {
    topic.empty_since_ms = topic.empty_since_ms.value_or(now_ms);
    topic.due_ms = now_ms + ports_.options.grace_ms();
    pacer_.clear();
    if (now_ms - *topic.empty_since_ms >= ports_.options.sweep_interval_ms())
      on_purged_(work->topic);
    return;
  }
  topic.empty_since_ms.reset();
  if (ports_.options.deletion_delay_ms > 0 && await_expiry(work, topic))
    return;
  topic.has_stored_time = true;
  const auto* owns_sources = image_->retired_topics().find(work->topic);
  if (owns_sources == nullptr || !*owns_sources) {
    remove_all(work);
    return;
  }
  ports_.store.list(
      snapshots_folder(image_->cluster_id()), pacer_.then<listing>([this, work](const listing& snapshots) {
        std::ranges::transform(snapshots, std::back_inserter(work->snapshots), &objects::listed_object::key);
        find_owned_source(work);
      }));
}

/// The topic's configs name its source. The newest snapshot that has them stays as long as the topic has objects.
void topic_purge::find_owned_source(const job_ptr& work) {
  if (work->snapshots.empty()) {
    remove_all(work);
    return;
  }
  auto next = pacer_.then<bytes>([this, work](const bytes& data) {
    const auto image = metadata::decode_snapshot(data.view());
    const auto* topic = image ? (*image)->find_topic(work->topic) : nullptr;
    if (topic == nullptr) {
      work->snapshots.pop_back();
      find_owned_source(work);
      return;
    }
    work->owned_source = source_folder_of(*topic);
    // Another topic of this cluster is never an owned source: it is in use, or has a purge of its own.
    if (!work->owned_source.empty() && !work->owned_source.starts_with(cluster_folder(image_->cluster_id())))
      work->manifests = manifests_in(work->objects);
    add_sources(work);
  });
  ports_.store.get(work->snapshots.back(), std::nullopt,
                   [next](result<bytes> data) { next(!data && is_damage(data.error()) ? bytes{} : std::move(data)); });
}

bool topic_purge::may_remove_from(const std::string& folder) const {
  return may_remove_ && lending{ports_.board}.may_remove_from(folder);
}

/// The time of the deletion is kept in the store, so that it outlasts this broker. The heads go first: no restore
/// begins without them, and one that has begun gets the time to create its topic.
bool topic_purge::await_expiry(const job_ptr& work, deleted_topic& topic) {
  auto stored_at = no_timestamp;
  std::vector<std::string> heads;
  for (const auto& one : work->objects) {
    stored_at = deletion_time_of(work->folder, one.key).value_or(stored_at);
    if (folder_of_key(one.key).ends_with(heads_folder("/")))
      heads.push_back(one.key);
  }
  if (heads.empty())
    return false;
  // The wait after a cold start may have kept this broker from storing the time for as long as the delay itself.
  const auto found_at = ports_.clock.latest_wall() - (ports_.now_ms() - topic.found_ms);
  if (stored_at == no_timestamp || topic.deleted_at > stored_at) {
    ports_.store.put(deletion_key(work->folder, topic.deleted_at == no_timestamp ? found_at : topic.deleted_at),
                     {bytes::copy_of("troupe\n")}, pacer_.then<void>([this] { pacer_.clear(); }));
    return true;
  }
  topic.has_stored_time = true;
  auto left_ms = stored_at + ports_.options.deletion_delay_ms - ports_.clock.expiry_wall();
  topic.due_ms = ports_.now_ms() + std::clamp<std::int64_t>(left_ms, 0, ports_.options.sweep_interval_ms());
  pacer_.clear();
  if (left_ms <= 0 && may_remove_from(work->folder))
    remove(std::move(heads), [this, id = work->topic] {
      if (auto found = topics_.find(id); found != topics_.end())
        found->second.due_ms = ports_.now_ms() + ports_.options.grace_ms();
    });
  return true;
}

void topic_purge::add_sources(const job_ptr& work) {
  if (!work->manifests.empty()) {
    auto key = std::move(work->manifests.back());
    work->manifests.pop_back();
    auto next = pacer_.then<manifest>([this, work](const manifest& loaded) {
      for (const auto& folder : loaded.folders)
        if (folder.starts_with(work->owned_source))
          work->sources.push_back(folder);
      add_sources(work);
    });
    load_manifest(ports_.store, key, [next](result<manifest> loaded) {
      next(!loaded && loaded.error() == errc::corrupt ? manifest{} : std::move(loaded));
    });
  } else if (!work->sources.empty()) {
    auto folder = std::move(work->sources.back());
    work->sources.pop_back();
    ports_.store.list(folder, pacer_.then<listing>([this, work, folder](listing found) {
      work->listed_sources.push_back({folder, std::move(found)});
      add_sources(work);
    }));
  } else {
    remove_all(work);
  }
}

// The sources go first, because only the topic's own manifests name them. A source that another topic borrows from
// stays.
void topic_purge::remove_all(const job_ptr& work) {
  if (!may_remove_from(work->folder))
    return;
  const lending current{ports_.board};
  std::vector<std::string> of_sources;
  for (const auto& one : work->listed_sources)
    if (current.may_remove_from(one.folder, work->topic))
      std::ranges::transform(one.objects, std::back_inserter(of_sources), &objects::listed_object::key);
  remove(std::move(of_sources), [this, work] {
    if (!may_remove_from(work->folder))
      return;
    std::vector<std::string> own;
    std::ranges::transform(work->objects, std::back_inserter(own), &objects::listed_object::key);
    remove(std::move(own), [] {});
  });
}

void topic_purge::remove(std::vector<std::string> keys, std::function<void()> done) {
  auto count = keys.size();
  auto removed = pacer_.then<void>([this, count, done = std::move(done)] {
    ports_.board.removed_objects.add(count);
    pacer_.clear();
    done();
  });
  if (count == 0)
    removed({});
  else
    ports_.store.remove(std::move(keys), std::move(removed));
}

} // namespace troupe::tier
