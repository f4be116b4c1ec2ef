// The partition manager's part in the features. It records the topics that use write caching before their replicas may.
#include "actors/partition/features/caching/cached_topics.hpp"
#include "actors/partition/manager/partition_manager.hpp"
#include "actors/scheduler/blocking_section.hpp"
#include "actors/tier/tier_service.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

void partition_manager_state::update_features(const metadata_update& update) {
  *settings_.environment.allows_tiering = update.image->level() >= metadata::metadata_level::release_0_3;
  if (const auto& tier = settings_.environment.tier)
    tier->resources->writer = update.image->store_writer();
  find_cached_topics(update,
                     !plays_ || update.delta->everything || update.delta->broker_configs || update.delta->cluster);
}

void partition_manager_state::forget_in_features(const topic_id& topic) {
  if (settings_.environment.cached)
    settings_.environment.cached->forget(topic);
}

void partition_manager_state::add_feature_options(const metadata::topic& topic, metadata::topic_options& options) {
  if (topic.is_mirror())
    options.mirror_link = topic.mirror->link;
}

bool partition_manager_state::had_unsynced_records(const topic_partition& name) const {
  return settings_.environment.cached && settings_.environment.cached->is_held(name);
}

void partition_manager_state::find_cached_topics(const metadata_update& update, bool everything) {
  const auto& image = *update.image;
  if (image.level() < metadata::metadata_level::release_0_3)
    return;
  auto has_changed = everything;
  auto look_at = [&](const metadata::topic& topic) {
    if (settings_.defaults.caches_writes(topic, image.overrides_of(settings_.environment.self)))
      has_changed |= cached_.insert(topic.id).second;
    else
      cached_.erase(topic.id);
  };
  if (everything) {
    cached_.clear();
    image.for_each_topic(look_at);
  }
  for (const auto& removed : update.delta->removed_topics)
    cached_.erase(removed->id);
  for (const auto& change : update.delta->topics)
    if (const auto* topic = change.created || change.configs ? image.find_topic(change.id) : nullptr)
      look_at(*topic);
  if (has_changed) // a removal can wait for the next tick
    store_cached_topics();
}

void partition_manager_state::store_cached_topics() {
  if (!settings_.environment.cached)
    return;
  const blocking_section waiting{self_->context()};
  auto stored = settings_.environment.cached->store(cached_);
  if (!stored && !is_caching_blocked_)
    spdlog::warn("partition_manager: topics cannot start write caching, and stay synced: {}", stored.error().message());
  is_caching_blocked_ = !stored;
}

} // namespace troupe
