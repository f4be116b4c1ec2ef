#include "actors/partition/partition_context.hpp"

#include "runtime/metadata/configs/tier_config.hpp"
#include "runtime/metadata/topic_name.hpp"

namespace troupe {

namespace {

/// Disk space is freed by whole segments.
constexpr std::uint64_t tiered_segment_max_bytes = 256 * limits::mib;

std::uint64_t unsigned_size(std::int64_t value) { return static_cast<std::uint64_t>(std::max<std::int64_t>(value, 0)); }

} // namespace

storage::log_options log_options_of(const metadata::topic_options& topic, storage::log_options options) {
  options.segment_bytes = unsigned_size(topic.segment_bytes);
  // What is written to is not compacted: a record that has to be soon enough needs a new segment behind it.
  options.segment_ms =
      topic.cleanup_compact ? std::min(topic.segment_ms, topic.max_compaction_lag_ms) : topic.segment_ms;
  options.segment_jitter_ms = topic.segment_jitter_ms;
  // Without "delete" in cleanup.policy nothing expires.
  options.retention_ms = topic.cleanup_delete ? topic.retention_ms : -1;
  options.retention_bytes = topic.cleanup_delete ? topic.retention_bytes : -1;
  options.retention_counts_from_write = topic.retention_counts_from_write;
  if (topic.remote_storage) {
    options.retention_ms = topic.cleanup_delete ? topic.local_retention_ms : -1;
    options.retention_bytes = topic.cleanup_delete ? topic.local_retention_bytes : -1;
    auto local_bytes = options.retention_bytes < 0 ? UINT64_MAX : unsigned_size(options.retention_bytes);
    options.segment_bytes = std::min(options.segment_bytes,
                                     std::clamp<std::uint64_t>(local_bytes / 4, limits::mib, tiered_segment_max_bytes));
  }
  options.compacts = topic.cleanup_compact;
  options.dirty_ratio_min = topic.min_cleanable_dirty_ratio;
  options.compaction_lag_min_ms = topic.min_compaction_lag_ms;
  options.compaction_lag_max_ms = topic.max_compaction_lag_ms;
  options.delete_retention_ms = topic.delete_retention_ms;
  options.index_interval_bytes = unsigned_size(topic.index_interval_bytes);
  if (topic.producer_id_expiration_ms)
    options.producer_expiration_ms = *topic.producer_id_expiration_ms;
  return options;
}

metadata::tier_kind partition_context::wanted_tier() const {
  return metadata::wanted_tier(options, topic_name, tier().kind);
}

std::string_view partition_context::why_reserved() const {
  if (environment.schemas && topic_name == metadata::schemas_topic_name)
    return "only the schema registry writes to _schemas while schema_registry_listener is set";
  if (!options.mirror_link.empty())
    return "only its cluster link writes to a mirror";
  return {};
}

} // namespace troupe
