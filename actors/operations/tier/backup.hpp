// What a cluster has left in the object store. Only values: backup_reader.hpp loads them.
#pragma once

#include "runtime/metadata/configs/tier_config.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/tier/manifest.hpp"

#include <set>

namespace troupe::operations {

struct stored_cluster {
  std::string id;
  timestamp_ms snapshot_at = no_timestamp; ///< of the newest one
};

struct cluster_snapshot {
  metadata::image_ptr image;
  timestamp_ms taken_at = no_timestamp;
  std::vector<std::string> unreadable{}; ///< a message for each newer snapshot
  bool has_deleted = false;              ///< it was chosen for a topic that the cluster no longer has
};

/// Where each writer's records end.
using history_ends = std::map<metadata::writer_token, offset>;

struct stored_partition {
  std::string folder{}; ///< empty: it has no objects
  metadata::tier_state state{};
  tier::manifest_ptr manifest{};  ///< set if the state has records
  std::string damage{};           ///< why the newest head is not whole; `state` is then the best that there is, if any
  history_ends other_histories{}; ///< of the heads that are neither this one nor a predecessor
  bool needs_repair = false;      ///< `state` lists objects that are missing
  std::set<std::string> needed_folders{}; ///< of partitions: where the objects of `state` lie
};

struct stored_topic {
  metadata::topic_ptr topic;
  std::vector<stored_partition> partitions{}; ///< more than the topic's if some were added after the snapshot
};

struct backup {
  cluster_snapshot snapshot;
  std::map<std::string, stored_topic> topics{}; ///< those that were requested
  std::vector<std::string> unknown_folders{};   ///< of topics that the snapshot does not have
};

inline std::string kind_name(metadata::tier_kind kind) {
  return kind == metadata::tier_kind::tiered ? "tiered" : kind == metadata::tier_kind::backup ? "backup" : "none";
}

/// Whether a topic with these configs is tiered or backed up in the cluster that `source` describes.
inline bool is_meant_to_be_stored(const metadata::metadata_image& source, const metadata::config_overrides& configs) {
  auto options = metadata::topic_defaults{}.resolve(configs);
  options.backs_up_uncompacted = source.level() >= metadata::metadata_level::backups_of_every_topic;
  return metadata::wanted_tier(options, {}, metadata::tier_kind::none) != metadata::tier_kind::none;
}

inline std::string topic_folder_of(const std::string& partition_folder) {
  return partition_folder.substr(0, partition_folder.rfind('/', partition_folder.size() - 2) + 1);
}

/// For a partition without objects, in a topic whose other partitions have heads.
inline std::string missing_folder_text(const std::string& folder) {
  return "folder " + folder + " is missing, unless the partition was too new to have one";
}

inline std::string partition_label(const std::string& topic, std::size_t partition) {
  return topic + '/' + std::to_string(partition);
}

} // namespace troupe::operations
