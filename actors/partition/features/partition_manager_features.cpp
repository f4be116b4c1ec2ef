// The partition manager's part in the features. It records the topics that use write caching before their replicas may,
// and reports the logs of partitions that have no leader.
#include "actors/interface/controller_messages.hpp"
#include "actors/partition/features/caching/cached_topics.hpp"
#include "actors/partition/manager/partition_manager.hpp"
#include "actors/scheduler/blocking_section.hpp"
#include "actors/tier/tier_service.hpp"
#include "runtime/metadata/node_list.hpp"
#include "runtime/metadata/restore_holds.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

constexpr auto log_report_interval = std::chrono::milliseconds{250};
constexpr std::size_t logs_per_report = 4'096;

} // namespace

void partition_manager_state::update_features(const metadata_update& update) {
  if (const auto& tier = settings_.environment.tier) {
    tier->resources->writer = update.image->store_writer();
    tier->resources->owns_store = update.image->owns_store();
    const auto& ownership = update.image->store_ownership();
    tier->resources->is_detached = ownership.is_detached();
    tier->resources->was_never_attached = ownership.generation > 0 && ownership.era() == 0;
    tier->resources->board->set_image(update.image);
    const auto& deleted = update.image->deleted_names();
    if (auto writers = deleted.find(metadata::abandon_histories::kind); writers != deleted.end())
      tier->resources->board->set_abandoned_writers(writers->second);
  }
  find_cached_topics(update,
                     !plays_ || update.delta->everything || update.delta->broker_configs || update.delta->cluster);
  auto may_wait = !plays_ || update.delta->everything || update.delta->cluster;
  for (const auto& change : update.delta->topics)
    for (auto id : change.partitions)
      if (const auto* state = update.image->find_partition({change.id, id}))
        may_wait |= state->leader == metadata::no_leader;
  if (may_wait)
    report_logs_later();
}

void partition_manager_state::tick_features() {
  if (settings_.environment.cached && plays_)
    settings_.environment.cached->drop_abandoned([this](const topic_partition& name) {
      const auto* state = next_.image->find_partition(name);
      return !state || !(metadata::contains(state->replicas, settings_.environment.self) || children_.contains(name));
    });
  store_cached_topics();
}

void partition_manager_state::report_logs_later() {
  if (settings_.controller && settings_.environment.cached && !std::exchange(is_log_report_due_, true))
    supervision::run_after(self_, log_report_interval, [this] {
      is_log_report_due_ = false;
      report_logs();
    });
}

/// Repeats while a partition waits, because the controller keeps the reports only in memory, and has no timer for them.
void partition_manager_state::report_logs() {
  const auto* self = next_.image->find_broker(settings_.environment.self);
  if (!self)
    return;
  metadata::report_logs report{self->node, self->epoch};
  auto send = [&] {
    if (!report.logs.empty())
      self_->send(settings_.controller, controller_request{{0, replica_directories::report_part}, report, self_});
    report.logs.clear();
  };
  for (const auto& [name, child] : children_) {
    const auto* state = next_.image->find_partition(name);
    if (!state || state->leader != metadata::no_leader)
      continue;
    report_logs_later();
    if (auto noted = settings_.environment.cached->noted_log(name))
      report.logs.push_back({name.topic, name.partition, noted->epoch, noted->log.last_epoch, noted->log.end});
    if (report.logs.size() == logs_per_report)
      send();
  }
  send();
}

void partition_manager_state::forget_in_features(const topic_id& topic) {
  if (settings_.environment.cached)
    settings_.environment.cached->forget(topic);
}

void partition_manager_state::add_feature_options(const metadata::topic& topic,
                                                  metadata::topic_options& options) const {
  if (topic.is_mirror())
    options.mirror_link = topic.mirror->link;
  options.is_held_by_restore = metadata::find_topic_hold(*next_.image, topic.name) != nullptr;
  if (suspends_retention_) {
    options.retention_ms = -1;
    options.retention_bytes = -1;
  }
}

/// The store's history may have a longer retention than these metadata. Until the cluster has compared the two, that is
/// unknown, but the store may be down for long, so a full disk ends that wait.
bool partition_manager_state::review_retention() {
  const auto& ownership = next_.image->store_ownership();
  const auto is_unknown = ownership.status == metadata::store_status::starting && ownership.generation > 0;
  const auto suspends = settings_.environment.tier && (ownership.is_detached() || (is_unknown && !any_disk_is_full()));
  return std::exchange(suspends_retention_, suspends) != suspends;
}

void partition_manager_state::find_cached_topics(const metadata_update& update, bool everything) {
  const auto& image = *update.image;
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
  if (!settings_.environment.cached || !next_.image)
    return;
  const blocking_section waiting{self_->context()};
  auto stored = settings_.environment.cached->store(cached_);
  if (!stored && !is_caching_blocked_)
    spdlog::warn("partition_manager: topics cannot start write caching, and stay synced: {}", stored.error().message());
  is_caching_blocked_ = !stored;
}

} // namespace troupe
