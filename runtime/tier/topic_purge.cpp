#include "runtime/tier/topic_purge.hpp"

#include "runtime/tier/restored_copies.hpp"

#include <algorithm>

namespace troupe::tier {
namespace {

std::string folder_of(const std::string& key) { return key.substr(0, key.rfind('/') + 1); }

/// The newest one of each partition.
std::vector<std::string> manifests_in(const listing& objects) {
  std::vector<std::string> keys;
  for (const auto& one : objects) {
    if (!one.key.ends_with(manifest_suffix))
      continue;
    if (!keys.empty() && folder_of(keys.back()) == folder_of(one.key))
      keys.pop_back();
    keys.push_back(one.key);
  }
  return keys;
}

} // namespace

struct topic_purge::job {
  struct user {
    std::string manifest;
    std::string live_folder{}; ///< empty unless the cluster has the partition
  };

  topic_id topic;
  std::string folder;
  std::uint64_t restores = 0;
  listing objects{};
  std::vector<std::string> unlisted_folders{}; ///< of other topics that the cluster does not have
  std::vector<user> users{};
  std::set<std::string> used{};
  std::vector<std::string> manifests{}; ///< its own, whose sources it owns
  std::vector<std::string> sources{};
  listing source_objects{};
};

void topic_purge::update(metadata::image_ptr image, const metadata::metadata_delta& delta) {
  image_ = std::move(image);
  auto is_restored = [this](const metadata::topic_change& one) {
    const auto* topic = one.created ? image_->find_topic(one.id) : nullptr;
    return topic && std::ranges::any_of(topic->partitions, [](const auto& p) { return bool{p.tier}; });
  };
  restores_ += delta.everything || std::ranges::any_of(delta.topics, is_restored) ? 1 : 0;
  std::erase_if(topics_, [this](const auto& one) { return !image_->retired_topics().find(one.first); });
  if (topics_.empty())
    pacer_.clear();
  auto soon_ms = ports_.now_ms() + ports_.options.grace_ms();
  auto known = topics_.size();
  image_->retired_topics().for_each([&](const topic_id& id, bool) { topics_.try_emplace(id, deleted_topic{soon_ms}); });
  for (const auto& gone : delta.removed_topics)
    if (auto topic = topics_.find(gone->id); topic != topics_.end())
      topic->second.deleted_at = ports_.clock.latest_wall();
  if (topics_.size() > known) // the new one may have used the objects of others
    for (auto& [id, one] : topics_)
      one.due_ms = one.has_expired ? std::min(one.due_ms, soon_ms) : one.due_ms;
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
  auto work = std::make_shared<job>(job{id, topic_folder(image_->cluster_id(), id), restores_});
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
  topic.has_expired = true;
  ports_.store.list_folders(cluster_folder(image_->cluster_id()), pacer_.then<std::vector<std::string>>(std::bind_front(
                                                                      &topic_purge::find_users, this, work)));
}

/// The time of the deletion is kept in the store, so that it outlasts this broker. The heads go first: no restore
/// begins without them, and one that has begun gets the time to create its topic.
bool topic_purge::await_expiry(const job_ptr& work, deleted_topic& topic) {
  auto stored_at = no_timestamp;
  std::vector<std::string> heads;
  for (const auto& one : work->objects) {
    stored_at = deletion_time_of(work->folder, one.key).value_or(stored_at);
    if (folder_of(one.key).ends_with(heads_folder("/")))
      heads.push_back(one.key);
  }
  if (heads.empty())
    return false;
  auto now = ports_.clock.latest_wall();
  if (stored_at == no_timestamp || topic.deleted_at > stored_at) {
    ports_.store.put(deletion_key(work->folder, topic.deleted_at == no_timestamp ? now : topic.deleted_at),
                     {bytes::copy_of("troupe\n")}, pacer_.then<void>([this] { pacer_.clear(); }));
    return true;
  }
  auto left_ms = stored_at + ports_.options.deletion_delay_ms - ports_.clock.expiry_wall();
  topic.due_ms = ports_.now_ms() + std::clamp<std::int64_t>(left_ms, 0, ports_.options.sweep_interval_ms());
  pacer_.clear();
  if (left_ms <= 0 && may_remove_)
    remove(std::move(heads), [this, id = work->topic] {
      if (auto found = topics_.find(id); found != topics_.end())
        found->second.due_ms = ports_.now_ms() + ports_.options.grace_ms();
    });
  return true;
}

/// Other deleted topics can still be restored, and so can those that the metadata have lost.
void topic_purge::find_users(const job_ptr& work, const std::vector<std::string>& folders) {
  const auto& cluster = image_->cluster_id();
  image_->for_each_topic([&](const metadata::topic& topic) {
    for (partition_id id{0}; const auto* one = topic.find_partition(id); ++id)
      if (auto folder = one->tier ? partition_folder(cluster, {topic.id, id}) : "";
          may_be_restored(*one->tier, folder) && !self_contained_.contains(folder))
        work->users.push_back({one->tier->manifest, std::move(folder)});
  });
  for (const auto& name : folders) {
    auto id = topic_id::parse(name);
    auto deleted = id ? topics_.find(*id) : topics_.end();
    auto has_expired =
        deleted != topics_.end() && (deleted->second.has_expired || ports_.options.deletion_delay_ms == 0);
    if (id && !image_->find_topic(*id) && !has_expired && !self_contained_.contains(topic_folder(cluster, *id)))
      work->unlisted_folders.push_back(topic_folder(cluster, *id));
  }
  read_users(work);
}

void topic_purge::read_users(const job_ptr& work) {
  if (!work->unlisted_folders.empty()) {
    auto folder = std::move(work->unlisted_folders.back());
    work->unlisted_folders.pop_back();
    ports_.store.list(folder, pacer_.then<listing>([this, work, folder](const listing& found) {
      auto count = work->users.size();
      for (auto& key : manifests_in(found))
        if (!self_contained_.contains(folder_of(key)))
          work->users.push_back({std::move(key)});
      if (work->users.size() == count && !found.empty())
        self_contained_.insert(folder);
      read_users(work);
    }));
    return;
  }
  if (work->users.empty()) {
    const auto* owns_sources = image_->retired_topics().find(work->topic);
    work->manifests = owns_sources && *owns_sources ? manifests_in(work->objects) : std::vector<std::string>{};
    return add_sources(work);
  }
  auto user = std::move(work->users.back());
  work->users.pop_back();
  auto next = pacer_.then<void>([this, work] { read_users(work); });
  // What a live partition's manifest lists must be known. The pacer reports it if not.
  auto give_up = [next, is_live = !user.live_folder.empty()](const error& why) {
    next(is_damage(why) && !is_live ? result<void>{} : tl::unexpected<error>{why});
  };
  load_manifest(ports_.store, user.manifest, [=, this](result<manifest> loaded) {
    if (!loaded)
      return give_up(loaded.error());
    auto folder = user.live_folder.empty() ? folder_of(user.manifest) : user.live_folder;
    if (loaded->folders == std::vector{folder}) {
      self_contained_.insert(folder);
      return next({});
    }
    // Otherwise its pages do not matter, and one that its original has removed must not hold up this purge.
    auto may_be_purged = [&](const std::string& key) {
      return key.starts_with(work->folder) || !key.starts_with(cluster_folder(image_->cluster_id()));
    };
    if (!may_be_purged(user.manifest) && std::ranges::none_of(loaded->folders, may_be_purged))
      return next({});
    auto listed = std::make_shared<const manifest>(std::move(*loaded));
    load_all_parts(ports_.store, listed, [=](const result<part_list>& parts) {
      if (!parts)
        return give_up(parts.error());
      work->used.insert(user.manifest);
      for (const auto& one : *parts)
        work->used.insert(listed->key_of(one));
      next({});
    });
  });
}

/// Another topic of this cluster is never an owned source: it is in use, or has a purge of its own.
void topic_purge::add_sources(const job_ptr& work) {
  if (!work->manifests.empty()) {
    auto key = std::move(work->manifests.back());
    work->manifests.pop_back();
    auto next = pacer_.then<manifest>([this, work](const manifest& loaded) {
      for (const auto& folder : loaded.folders)
        if (!folder.starts_with(cluster_folder(image_->cluster_id())))
          work->sources.push_back(folder);
      add_sources(work);
    });
    load_manifest(ports_.store, key, [next](result<manifest> loaded) {
      next(!loaded && loaded.error() == errc::corrupt ? manifest{} : std::move(loaded));
    });
  } else if (!work->sources.empty()) {
    auto folder = std::move(work->sources.back());
    work->sources.pop_back();
    ports_.store.list(folder, pacer_.then<listing>([this, work](const listing& found) {
      work->source_objects.insert(work->source_objects.end(), found.begin(), found.end());
      add_sources(work);
    }));
  } else {
    remove_unused(work);
  }
}

// The sources go first, because only the topic's own manifests name them.
void topic_purge::remove_unused(const job_ptr& work) {
  if (work->restores != restores_ || !may_remove_)
    return;
  auto unused = [&](const listing& objects) {
    std::vector<std::string> keys;
    for (const auto& one : objects)
      if (!work->used.contains(one.key))
        keys.push_back(one.key);
    return keys;
  };
  remove(unused(work->source_objects), [this, work, own = unused(work->objects)] {
    remove(own, [this, work, is_in_use = own.size() < work->objects.size()] {
      if (auto found = topics_.find(work->topic); found != topics_.end() && is_in_use)
        found->second.due_ms = ports_.now_ms() + ports_.options.sweep_interval_ms();
    });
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
