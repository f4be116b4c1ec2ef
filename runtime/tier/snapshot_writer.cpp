#include "runtime/tier/snapshot_writer.hpp"

#include "runtime/metadata/records.hpp"

#include <algorithm>
#include <ranges>

namespace troupe::tier {
namespace {

constexpr std::int64_t snapshot_delay_max_ms = 5'000;
constexpr std::size_t snapshots_kept = 3;

bool changes_snapshot(const metadata::metadata_delta& delta, const metadata::metadata_image& before,
                      const metadata::metadata_image& after) {
  return delta.everything || delta.cluster || delta.broker_configs || delta.actors || delta.security
         || !delta.removed_topics.empty() || before.partition_count() != after.partition_count()
         || std::ranges::any_of(delta.topics, &metadata::topic_change::configs);
}

std::vector<topic_id> topics_of(const metadata::metadata_image& image) {
  std::vector<topic_id> ids;
  image.for_each_topic([&](const metadata::topic& one) { ids.push_back(one.id); });
  return ids;
}

std::string cleanup_policy_text(const tier_options& options) {
  if (options.cleanup_compact)
    return options.cleanup_delete ? "compact,delete" : "compact";
  return options.cleanup_delete ? "delete" : "";
}

/// The image without what a restore does not need.
bytes encode_backup_image(const metadata::metadata_image& image, const tier_options& options) {
  auto records = metadata::records_of(image);
  std::erase_if(records, [&](const metadata::record& one) {
    return std::holds_alternative<metadata::tier_record>(one) || std::holds_alternative<metadata::borrowing_record>(one)
           || std::holds_alternative<metadata::borrowing_survey_record>(one)
           || (!options.backs_up_users && std::holds_alternative<metadata::credential_record>(one));
  });
  for (auto [key, value] :
       {std::pair{"log.retention.ms", options.retention_ms}, std::pair{"log.retention.bytes", options.retention_bytes}})
    records.emplace_back(metadata::broker_config_record{node_file_defaults, key, std::to_string(value)});
  records.emplace_back(
      metadata::broker_config_record{node_file_defaults, "log.cleanup.policy", cleanup_policy_text(options)});
  return metadata::encode_snapshot(
      *metadata::apply(metadata::metadata_image::empty(), records, image.version())->image);
}

} // namespace

std::int64_t snapshot_writer::delay_ms() const {
  return is_stale_ ? std::min(ports_.options.upload_interval_ms / 2, snapshot_delay_max_ms)
                   : ports_.options.upload_interval_ms;
}

void snapshot_writer::update(metadata::image_ptr image, const metadata::metadata_delta& delta) {
  if (changes_snapshot(delta, *image_, *image)) {
    is_stale_ = true;
    write_at_ms_ = std::min(write_at_ms_, ports_.now_ms() + delay_ms());
  }
  image_ = std::move(image);
}

bool snapshot_writer::awaits_generation() const {
  const auto& own = image_->store_ownership();
  return may_write_ && own.generation > 0 && ports_.now_ms() >= write_at_ms_
         && (!own.is_confirmed || own.generation == used_generation_);
}

void snapshot_writer::advance(bool may_write, bool may_remove) {
  may_write_ = may_write;
  may_remove_ = may_remove;
  if (!may_write && image_->store_ownership().is_confirmed) // another broker uses it
    used_generation_ = image_->store_ownership().generation;
  if (ports_.now_ms() >= due_ms())
    ports_.store.list(snapshots_folder(image_->cluster_id()),
                      pacer_.then<listing>([this](const listing& found) { write(found); }));
}

void snapshot_writer::write(const listing& found) {
  if (!may_write_)
    return;
  snapshot_name name{1, ports_.clock.wall()};
  keys snapshots;
  for (const auto& one : found)
    if (auto older = snapshot_of(image_->cluster_id(), one.key)) {
      name.number = older->number + 1;
      if (!of_earlier_eras_.contains(one.key))
        snapshots.push_back(one.key);
    }
  std::erase_if(topics_, [&](const auto& one) { return !std::ranges::binary_search(snapshots, one.first); });
  const auto key = snapshots.emplace_back(snapshot_key(image_->cluster_id(), name));
  is_stale_ = false;
  auto done = pacer_.then<void>([this, name, key, snapshots, image = image_] {
    write_at_ms_ = ports_.now_ms() + delay_ms();
    used_generation_ = image->store_ownership().generation;
    ports_.board.snapshot_at_ms.set(name.taken_at.value());
    pacer_.clear();
    if (!may_remove_)
      return;
    topics_[key] = topics_of(*image);
    if (snapshots.size() > snapshots_kept)
      read_topics(snapshots);
  });
  ports_.store.put(key, {encode_backup_image(*image_, ports_.options)}, std::move(done));
}

void snapshot_writer::read_topics(const keys& snapshots) {
  auto unread = std::ranges::find_if(snapshots, [this](const auto& key) { return !topics_.contains(key); });
  if (unread != snapshots.end()) {
    auto done = pacer_.then<bytes>([this, snapshots, key = *unread](const bytes& data) {
      auto image = metadata::decode_snapshot(data.view());
      topics_[key] = image ? topics_of(**image) : std::vector<topic_id>{};
      if (image && (*image)->store_ownership().era() < image_->store_ownership().era())
        of_earlier_eras_.insert(key);
      read_topics(snapshots);
    });
    ports_.store.get(*unread, std::nullopt, [done](result<bytes> data) {
      done(!data && is_damage(data.error()) ? bytes{} : std::move(data));
    });
  } else if (auto all = obsolete(snapshots, [](const topic_id&) { return true; });
             all.size() + snapshots_kept == snapshots.size()) {
    remove(std::move(all));
  } else {
    ports_.store.list_folders(
        cluster_folder(image_->cluster_id()), pacer_.then<keys>([this, snapshots](const keys& folders) {
          remove(obsolete(snapshots,
                          [&](const topic_id& id) { return std::ranges::binary_search(folders, id.to_string()); }));
        }));
  }
}

snapshot_writer::keys snapshot_writer::obsolete(const keys& snapshots,
                                                const std::function<bool(const topic_id&)>& has_objects) const {
  keys found;
  std::set<topic_id> described;
  std::size_t newer = 0;
  for (const auto& key : std::views::reverse(snapshots)) {
    auto is_needed = newer++ < snapshots_kept || of_earlier_eras_.contains(key);
    for (const auto& id : topics_.at(key))
      is_needed |= described.insert(id).second && has_objects(id);
    if (!is_needed)
      found.push_back(key);
  }
  return found;
}

void snapshot_writer::remove(keys snapshots) {
  if (may_remove_ && !snapshots.empty())
    ports_.store.remove(std::move(snapshots), pacer_.then<void>([] {}));
}

} // namespace troupe::tier
