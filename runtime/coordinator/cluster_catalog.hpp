// What groups need to know of the cluster's metadata.
#pragma once

#include "runtime/base/types.hpp"
#include "runtime/coordinator/group_settings.hpp"

#include <memory>
#include <string>
#include <vector>

namespace troupe::coordinator {

/// An immutable snapshot. This base class is a cluster without topics or group configs.
class cluster_catalog {
public:
  struct topic {
    std::string_view name; ///< valid as long as the catalog
    topic_id id;
    std::int32_t partitions = 0;
  };
  /// What has become of a committed offset's partition.
  struct offset_limit {
    topic_id topic; ///< another one if a cluster link has copied the topic again
    offset highest; ///< the records from here on have been discarded since the commit
  };
  /// A group's overrides of group_settings.
  struct group_configs {
    std::optional<std::int64_t> session_timeout_ms;
    std::optional<std::int64_t> heartbeat_interval_ms;
    std::optional<std::int64_t> share_session_timeout_ms = {};
    std::optional<std::int64_t> share_heartbeat_interval_ms = {};
  };

  virtual ~cluster_catalog() = default;

  /// Differs between snapshots with different topics.
  virtual std::int64_t version() const { return 0; }
  virtual std::optional<topic> find(std::string_view) const { return std::nullopt; }
  virtual std::optional<topic> find(const topic_id&) const { return std::nullopt; }
  /// Sorted.
  virtual std::vector<std::string_view> topic_names() const { return {}; }
  virtual group_configs configs_of(const std::string& /*group*/) const { return {}; }
  /// Valid as long as the catalog.
  virtual streams_settings streams_settings_of(const std::string& /*group*/, streams_settings defaults) const {
    return defaults;
  }
  /// Whether a placed actor has this name. Its offsets match its stores, so they must not expire.
  virtual bool is_actor(const std::string& /*group*/) const { return false; }
  /// Nothing unless the topic is a read-only mirror. Then the time from which on a group's own commit stops the link.
  virtual std::optional<timestamp_ms> mirrored_since(std::string_view /*topic*/) const { return std::nullopt; }
  /// When a cluster link last discarded records of the partition; no_timestamp if never.
  virtual timestamp_ms last_cut_time(std::string_view /*topic*/, std::int32_t /*partition*/) const {
    return no_timestamp;
  }
  /// Nothing unless the topic is or was a mirror, and has the id `of` or has taken over that topic's offsets.
  virtual std::optional<offset_limit> limit_of(std::string_view /*topic*/, std::int32_t /*partition*/,
                                               const topic_id& /*of*/, timestamp_ms /*committed_at*/) const {
    return std::nullopt;
  }
  /// What orders a commit for the topic with the times above, instead of the clock: see metadata::logical_time().
  /// no_timestamp if no link concerns the commit.
  virtual timestamp_ms logical_time(std::string_view /*topic*/) const { return no_timestamp; }
};

using catalog_ptr = std::shared_ptr<const cluster_catalog>;

} // namespace troupe::coordinator
