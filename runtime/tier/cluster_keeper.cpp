#include "runtime/tier/cluster_keeper.hpp"

#include "runtime/tier/catalog.hpp"

#include <set>

namespace troupe::tier {

namespace {

constexpr std::int64_t marker_recheck_ms = 1'000;
/// A broker that has just started needs a moment to write its marker.
constexpr std::int64_t stranger_patience_ms = 10'000;
constexpr std::int64_t snapshot_delay_max_ms = 5'000;
constexpr std::size_t snapshots_kept = 3;

bool changes_snapshot(const metadata::metadata_delta& delta, const metadata::metadata_image& before,
                      const metadata::metadata_image& after) {
  return delta.everything || delta.cluster || delta.broker_configs || delta.actors || delta.security
         || !delta.removed_topics.empty() || before.partition_count() != after.partition_count()
         || std::ranges::any_of(delta.topics, &metadata::topic_change::configs);
}

} // namespace

bytes encode_backup_image(const metadata::metadata_image& image, bool with_users) {
  auto records = metadata::records_of(image);
  std::erase_if(records, [&](const metadata::record& one) {
    return std::holds_alternative<metadata::tier_record>(one)
           || (!with_users && std::holds_alternative<metadata::credential_record>(one));
  });
  return metadata::encode_snapshot(
      *metadata::apply(metadata::metadata_image::empty(), records, image.version())->image);
}

void cluster_keeper::update(metadata::image_ptr image, const metadata::metadata_delta& delta) {
  auto now_ms = ports_.now_ms();
  if (changes_snapshot(delta, *image_, *image)) {
    is_snapshot_stale_ = true;
    snapshot_at_ms_ =
        std::min(snapshot_at_ms_, now_ms + std::min(ports_.options.upload_interval_ms / 2, snapshot_delay_max_ms));
  }
  if (delta.everything || !delta.brokers.empty())
    markers_at_ms_ = now_ms;
  image_ = std::move(image);
  std::erase_if(purges_, [this](const auto& one) { return !image_->retired_topics().find(one.first); });
  image_->retired_topics().for_each(
      [&](const topic_id& id, bool) { purges_.try_emplace(id, purge{now_ms + ports_.options.grace_ms()}); });
}

bool cluster_keeper::is_in_charge() const {
  auto first = metadata::no_leader;
  image_->for_each_broker([&](const metadata::broker& one) {
    if (first == metadata::no_leader && !one.fenced && std::ranges::count(strangers_, one.node) == 0)
      first = one.node;
  });
  return first == self_ && is_current_;
}

std::string cluster_keeper::marker_of(const metadata::broker& broker) const {
  return brokers_folder(image_->cluster_id()) + std::to_string(broker.node.value()) + '-'
         + std::to_string(broker.epoch.value());
}

std::string cluster_keeper::problem() const {
  if (!pacer_.problem().empty())
    return pacer_.problem();
  if (strangers_.empty() || ports_.now_ms() < strangers_since_ms_ + stranger_patience_ms)
    return purge_pacer_.problem();
  return "broker " + std::to_string(strangers_.front().value())
         + " has written nothing to this object store, so local segments are kept"
         + (may_upload_ ? "" : " and nothing is uploaded")
         + ": give every node the same object_store, "
           "which for file:// is a shared file system";
}

std::int64_t cluster_keeper::due_ms() const {
  if (!image_->find_broker(self_))
    return INT64_MAX;
  auto due_ms = pacer_.earliest_ms(is_in_charge() ? std::min(markers_at_ms_, snapshot_at_ms_) : markers_at_ms_);
  if (is_in_charge() && is_store_shared())
    for (const auto& [id, one] : purges_)
      due_ms = std::min(due_ms, purge_pacer_.earliest_ms(one.due_ms));
  return due_ms;
}

void cluster_keeper::advance(bool is_current) {
  is_current_ = is_current;
  const auto* own = image_->find_broker(self_);
  if (!own)
    return;
  auto now_ms = ports_.now_ms();
  const auto& cluster = image_->cluster_id();
  if (pacer_.may_begin()) {
    if (marker_ != marker_of(*own))
      write_marker(marker_of(*own));
    else if (now_ms >= markers_at_ms_)
      ports_.store.list(brokers_folder(cluster),
                        pacer_.then<listing>([this](const listing& found) { check_markers(found); }));
    else if (is_in_charge() && now_ms >= snapshot_at_ms_)
      ports_.store.list(snapshots_folder(cluster),
                        pacer_.then<listing>([this](const listing& found) { write_snapshot(found); }));
  }
  auto next = std::ranges::min_element(purges_, {}, [](const auto& one) { return one.second.due_ms; });
  if (next == purges_.end() || next->second.due_ms > now_ms || !is_in_charge() || !is_store_shared()
      || !purge_pacer_.may_begin())
    return;
  auto id = next->first;
  next->second.due_ms = now_ms; // one that keeps failing does not hold up the others
  ports_.store.list(
      topic_folder(cluster, id),
      purge_pacer_.then<listing>([this, id, removes_restored = *image_->retired_topics().find(id)](
                                     const listing& found) { purge_topic(id, removes_restored, found); }));
}

void cluster_keeper::write_marker(const std::string& key) {
  ports_.store.put(key, {bytes::copy_of("troupe\n")}, pacer_.then<void>([this, key] { marker_ = key; }));
}

void cluster_keeper::check_markers(const listing& markers) {
  std::set<std::string> keys;
  std::vector<std::string> outdated;
  auto own_prefix = marker_.substr(0, marker_.rfind('-') + 1);
  for (const auto& one : markers) {
    keys.insert(one.key);
    if (one.key.starts_with(own_prefix) && one.key != marker_ && is_current_)
      outdated.push_back(one.key);
  }
  if (!keys.contains(marker_))
    marker_.clear();
  if (strangers_.empty())
    strangers_since_ms_ = ports_.now_ms();
  strangers_.clear();
  std::size_t sharing = 0;
  image_->for_each_broker([&](const metadata::broker& one) {
    if (one.fenced)
      return;
    if (keys.contains(marker_of(one)))
      ++sharing;
    else
      strangers_.push_back(one.node);
  });
  may_upload_ = sharing > strangers_.size();
  markers_at_ms_ = ports_.now_ms() + (strangers_.empty() ? ports_.options.sweep_interval_ms() : marker_recheck_ms);
  pacer_.clear();
  if (!outdated.empty())
    ports_.store.remove(std::move(outdated), pacer_.then<void>([] {}));
}

void cluster_keeper::write_snapshot(const listing& snapshots) {
  if (!is_in_charge())
    return;
  snapshot_name name{1, ports_.clock.wall()};
  std::vector<std::string> older;
  for (const auto& one : snapshots)
    if (auto found = snapshot_of(image_->cluster_id(), one.key)) {
      name.number = found->number + 1;
      older.push_back(one.key);
    }
  older.resize(older.size() - std::min(older.size(), snapshots_kept - 1));
  is_snapshot_stale_ = false;
  auto done = pacer_.then<void>([this, name, older] {
    auto interval_ms = ports_.options.upload_interval_ms;
    snapshot_at_ms_ =
        ports_.now_ms() + (is_snapshot_stale_ ? std::min(interval_ms / 2, snapshot_delay_max_ms) : interval_ms);
    ports_.board.snapshot_at_ms.set(name.taken_at.value());
    pacer_.clear();
    if (!older.empty())
      ports_.store.remove(older, pacer_.then<void>([] {}));
  });
  ports_.store.put(snapshot_key(image_->cluster_id(), name),
                   {encode_backup_image(*image_, ports_.options.backs_up_users)}, std::move(done));
}

// A leader that is cut off from the controller may still write, and nothing looks at the folder of a forgotten topic.
void cluster_keeper::purge_topic(const topic_id& topic, bool removes_restored, const listing& objects) {
  auto found = purges_.find(topic);
  if (found == purges_.end())
    return;
  auto& [due_ms, empty_since_ms] = found->second;
  if (objects.empty()) {
    auto now_ms = ports_.now_ms();
    empty_since_ms = empty_since_ms.value_or(now_ms);
    due_ms = now_ms + ports_.options.grace_ms();
    purge_pacer_.clear();
    if (now_ms - *empty_since_ms >= ports_.options.sweep_interval_ms())
      on_purged_(topic);
    return;
  }
  empty_since_ms.reset();
  std::map<std::string, std::string> newest_manifests; // by folder
  for (const auto& one : objects)
    if (removes_restored && one.key.ends_with(manifest_suffix))
      newest_manifests[one.key.substr(0, one.key.rfind('/'))] = one.key;
  std::vector<std::string> manifests;
  manifests.reserve(newest_manifests.size());
  for (auto& [folder, key] : newest_manifests)
    manifests.push_back(std::move(key));
  purge_sources(std::move(manifests), {}, [this, objects] { remove_all(objects, [] {}); });
}

/// Removes the folders that these manifests were restored from.
void cluster_keeper::purge_sources(std::vector<std::string> manifests, std::vector<std::string> folders,
                                   std::function<void()> done) {
  if (!folders.empty()) {
    auto folder = std::move(folders.back());
    folders.pop_back();
    ports_.store.list(folder, purge_pacer_.then<listing>([=, this](const listing& objects) {
      remove_all(objects, [=, this] { purge_sources(manifests, folders, done); });
    }));
  } else if (!manifests.empty()) {
    auto key = std::move(manifests.back());
    manifests.pop_back();
    auto next = purge_pacer_.then<manifest>([=, this](manifest loaded) {
      std::erase_if(loaded.folders, [&](const std::string& folder) { return key.starts_with(folder); });
      purge_sources(manifests, std::move(loaded.folders), done);
    });
    load_manifest(ports_.store, key, [next](result<manifest> loaded) {
      next(!loaded && loaded.error() == errc::corrupt ? manifest{} : std::move(loaded));
    });
  } else {
    done();
  }
}

void cluster_keeper::remove_all(const listing& objects, std::function<void()> done) {
  std::vector<std::string> keys;
  keys.reserve(objects.size());
  for (const auto& one : objects)
    keys.push_back(one.key);
  ports_.store.remove(std::move(keys), purge_pacer_.then<void>([this, count = objects.size(), done = std::move(done)] {
    ports_.board.removed_objects.add(count);
    done();
  }));
}

} // namespace troupe::tier
