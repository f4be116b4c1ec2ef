// The options of a topic (apache/kafka, TopicConfig). A broker may set other defaults, in its own
// configuration or while it runs; a topic may override each.
#pragma once

#include "runtime/metadata/configs/broker_config.hpp"
#include "runtime/metadata/configs/config_option.hpp"
#include "runtime/metadata/configs/replica_rules.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/metadata/metadata_version.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::metadata {

/// Every option, by name.
std::span<const config_option> topic_options_table();
/// Null if there is none.
const config_option* find_topic_option(std::string_view name);
/// invalid_config, with the name that was probably meant. Finding that one takes some 100 us: whoever answers
/// strangers does so a few times for each request.
error unknown_topic_option(std::string_view name, bool with_hint = true, std::string_view value = {});

/// Error invalid_config with a sentence that names key, value and what is allowed.
result<void> validate_topic_option(std::string_view key, std::string_view value, bool with_hint = true);
/// All of a topic's overrides, and that they fit together.
result<void> validate_topic_options(const config_overrides& overrides, bool with_hint = true);
/// Error invalid_config if a node of a cluster at `level` might not understand one of these valid topic or broker
/// configs. Such a node would fall back to the default, and delete or reject records that the others keep.
result<void> check_config_level(const config_overrides& overrides, metadata_level level);

/// Internal topics, _schemas, changelogs and repartition topics never use write caching.
bool always_syncs(std::string_view topic_name);
/// Error invalid_config if the overrides turn write caching on for such a topic.
result<void> check_write_caching(std::string_view topic_name, const config_overrides& overrides);

/// The controller sets it to `write` in the topics that actors write to.
constexpr std::string_view retention_from_key = "retention.from";
constexpr std::string_view retention_from_write = "write";

enum class timestamp_type : std::uint8_t { create_time, log_append_time };
/// `producer`: keep what the producer chose.
enum class compression_option : std::uint8_t { producer, uncompressed, gzip, snappy, lz4, zstd };

/// How the subject of a record's key or value is named.
enum class subject_strategy : std::uint8_t { topic_name, record_name, topic_record_name };

/// The values that hold for one topic. -1 is "no limit" where an option allows it.
struct topic_options {
  std::int64_t retention_ms = 0;
  std::int64_t retention_bytes = 0;
  std::int32_t segment_bytes = 0;
  std::int64_t segment_ms = 0;
  std::int32_t index_interval_bytes = 0;
  std::int32_t max_message_bytes = 0;
  timestamp_type message_timestamp_type = timestamp_type::create_time;
  std::int64_t message_timestamp_before_max_ms = 0;
  std::int64_t message_timestamp_after_max_ms = 0;
  std::int32_t min_insync_replicas = 0; // 0: a majority of the replicas; see effective_min_insync()
  compression_option compression = compression_option::producer;
  std::int32_t gzip_level = 0;
  std::int32_t lz4_level = 0;
  std::int32_t zstd_level = 0;
  bool cleanup_delete = true;
  bool cleanup_compact = false;
  double min_cleanable_dirty_ratio = 0;
  std::int64_t min_compaction_lag_ms = 0;
  std::int64_t max_compaction_lag_ms = 0;
  std::int64_t delete_retention_ms = 0;
  std::string leader_throttled_replicas; // see lists_replica()
  std::string follower_throttled_replicas;
  /// The broker's, if it was set while it runs: how long an idempotent producer is remembered.
  std::optional<std::int64_t> producer_id_expiration_ms;
  std::int64_t segment_jitter_ms = 0;
  bool write_caching = false;
  /// The limits of what write caching may acknowledge before it is synced.
  std::int64_t flush_ms = 0;
  std::int64_t flush_bytes = 0;
  std::int64_t flush_messages = 0;
  bool remote_storage = false;
  bool remote_copy_disable = false;
  bool remote_delete_on_disable = false;
  bool remote_delete_restored = false;
  bool backs_up_uncompacted = true; ///< false below metadata_level::backups_of_every_topic; no config sets it
  /// They apply only with `remote_storage`, and are then never -2.
  std::int64_t local_retention_ms = -2;
  std::int64_t local_retention_bytes = -2;
  std::string mirror_link{};       ///< the cluster link of a read-only mirror; no config sets it
  bool is_held_by_restore = false; ///< it refuses writes; no config sets it
  bool key_schema_validation = false;
  bool value_schema_validation = false;
  subject_strategy key_subject_strategy = subject_strategy::topic_name;
  subject_strategy value_subject_strategy = subject_strategy::topic_name;
  bool read_verification = true;
  bool retention_counts_from_write = false;

  friend bool operator==(const topic_options&, const topic_options&) = default;
};

/// Whether a list of throttled replicas ("0:1,0:2" by partition and broker, or "*") names this one.
bool lists_replica(std::string_view throttled, partition_id partition, node_id broker);

/// What min.insync.replicas comes to for a topic with so many replicas: never more than there are.
std::int32_t effective_min_insync(const topic_options& options, std::int32_t replication_factor);

/// The defaults of topics on this cluster: Kafka's, but for what the node's configuration sets and what was
/// set for brokers while they run.
class topic_defaults {
public:
  topic_defaults() = default;
  /// Error invalid_config.
  static result<topic_defaults> make(broker_settings node);

  const broker_settings& node() const { return node_; }
  /// The node's delete.topic.enable.
  bool allows_topic_deletion() const;
  /// Whether the node runs the built-in schema registry, and this is its topic.
  bool is_registry_topic(std::string_view name) const;

  /// What holds for a topic that overrides `topic`, on a broker with these overrides. Values that aren't
  /// valid (written by another version) are ignored.
  topic_options resolve(const config_overrides& topic, broker_overrides dynamic = no_broker_overrides(),
                        std::string_view topic_name = {}) const;
  /// The same as resolve().write_caching, and cheaper.
  bool caches_writes(const topic& t, broker_overrides dynamic) const;
  /// What the states of a topic's partitions depend on. Of what is set for brokers while they run, only what
  /// is set for all of them counts: the controller and every leader must come to the same.
  replica_rules rules_of(const topic& t, const metadata_image& image) const;
  /// Every option, by name.
  std::vector<effective_config> describe(const config_overrides& topic, std::int32_t replication_factor,
                                         broker_overrides dynamic = no_broker_overrides(),
                                         std::string_view topic_name = {}) const;

private:
  broker_settings node_;
};

} // namespace troupe::metadata
