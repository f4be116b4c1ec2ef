// The levels of the feature metadata.version, which decides the formats that a cluster may use on disk and between
// nodes. Not to be confused with the type metadata_version (records.hpp), a position in the metadata log.
#pragma once

#include <cstdint>
#include <string_view>

namespace troupe::metadata {

constexpr std::string_view metadata_version_feature = "metadata.version";

/// The numbers are consecutive and start at 7, the lowest that Kafka 4's tools can name. Their meaning is Troupe's own.
/// A release shares one number among its gates, and each gate is named after what it guards.
enum class metadata_level : std::int16_t {
  initial = 7, ///< a metadata log without a feature level record is at this level

  // Only the replay of an old log, the snapshots of its image and its migration compare with these.
  excluded_brokers = 9,
  broker_sickness = 9,
  deleted_names = 11,
  cleared_store_waits = 13,

  /// A node serves only at this level or above. A controller raises a lower one before it decides anything else.
  lowest_served = 14,

  copied_restores = 15, ///< restored topics copy their objects
  lost_job_counts = 15, ///< queues store their spent and lost jobs
  script_secrets = 15,  ///< scripts have options.secret_files

  recorded_owners = 16,      ///< topics, users, ACLs and quotas have an owner
  masked_headers = 16,       ///< listings mask the headers of actors, so these may have any name
  failed_jobs_topics = 16,   ///< share groups may have Troupe's defaults, and queue actors retry.for.ms
  retention_from_write = 16, ///< topics have the config retention.from
  limited_waits = 16,        ///< actors have max.wait.ms
  shared_acl_rules = 16,     ///< brokers record that they enforce ACLs, and nodes without authorizer_enable follow them
  stops_at_gaps = 16,        ///< actors have on.gap
  assigned_homes = 16,       ///< a rescale makes a type without key_of() forward its records
  cycle_turns = 16,          ///< actors commit how early the records are that they send round a cycle
  late_letters = 16,         ///< actors have late.records
  unknown_zones = 16,        ///< an aggregate has options.unknown_zones
  backups_of_every_topic = 16, ///< topics that are neither tiered nor compacted have a backup too
  retiring_actors = 16,        ///< actors have the config retiring
  recorded_restores = 16,      ///< a restore holds its topics in the metadata
  chosen_files = 16,           ///< a file_source has options.exclude_files, start_at and skip_older_than
  csv_headers = 16,            ///< a copy reads CSV without options.columns
  url_placeholders = 16,       ///< the URL of an http actor may have placeholders
  rolled_files = 16,           ///< a file_sink has options.directory or options.url
  named_causes = 16,           ///< outputs, stored timers and calls name their cause, and actors have causes
  single_letters = 16,         ///< a replay's progress may name one dead letter
  stream_epochs = 16,          ///< the ids of server-sent events have leader epochs
  response_letters = 16,       ///< the dead letter of an http actor's response is that response as a record
  actor_history = 16,          ///< actors have a version, and brokers write their definitions to a topic
  selective_resets = 16,       ///< a commit may put repeated inputs before newer ones
  kept_tombstones = 16,        ///< a copy has options.tombstones
  latest = 16,
};

constexpr auto lowest_served_level = static_cast<std::int16_t>(metadata_level::lowest_served);

/// Ends the error message for anything that needs a higher level than the cluster's.
constexpr std::string_view finalize_upgrade_hint = "upgrade every node, then run 'troupe cluster upgrade'";

} // namespace troupe::metadata
