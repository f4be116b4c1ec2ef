// The declarations of the topic options, sorted by name.
#include "runtime/base/limits.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/dead_letter_config.hpp"
#include "runtime/metadata/configs/failed_jobs_topic.hpp"
#include "runtime/metadata/configs/option_tables.hpp"
#include "runtime/metadata/configs/topic_config.hpp"
#include "runtime/metadata/topic_owner.hpp"

#include <algorithm>
#include <deque>
#include <limits>

namespace troupe::metadata {

namespace {

using config::node_options;
using enum option_type;
using enum option_effect;

constexpr auto any32 = std::numeric_limits<std::int32_t>::max();
constexpr auto any64 = std::numeric_limits<std::int64_t>::max();

constexpr config_option flag(std::string_view name, std::string_view value, option_effect effect,
                             std::string_view documentation) {
  return {name, boolean, value, 0, 0, "true,false", effect, documentation};
}

constexpr config_option number(std::string_view name, option_type type, std::string_view value, std::int64_t least,
                               std::int64_t most, option_effect effect, std::string_view documentation) {
  return {name, type, value, least, most, "", effect, documentation};
}

constexpr config_option words(std::string_view name, option_type type, std::string_view value, std::string_view choices,
                              option_effect effect, std::string_view documentation) {
  return {name, type, value, 0, 0, choices, effect, documentation};
}

void set_cleanup_policy(topic_options& to, std::string_view value) {
  auto parts = split_list(value);
  to.cleanup_delete = std::ranges::count(parts, "delete") > 0;
  to.cleanup_compact = std::ranges::count(parts, "compact") > 0;
}

compression_option to_compression(std::string_view value) {
  using enum compression_option;
  constexpr std::pair<std::string_view, compression_option> names[] = {
      {"gzip", gzip}, {"lz4", lz4}, {"snappy", snappy}, {"uncompressed", uncompressed}, {"zstd", zstd}};
  for (auto& [name, option] : names)
    if (name == strings::trim(value))
      return option;
  return producer;
}

void set_compression(topic_options& to, std::string_view value) { to.compression = to_compression(value); }

void set_timestamp_type(topic_options& to, std::string_view value) {
  to.message_timestamp_type =
      strings::trim(value) == "LogAppendTime" ? timestamp_type::log_append_time : timestamp_type::create_time;
}

void set_retention_from(topic_options& to, std::string_view value) {
  to.retention_counts_from_write = strings::trim(value) == retention_from_write;
}

constexpr std::string_view topic_name_strategy = "io.confluent.kafka.serializers.subject.TopicNameStrategy";
constexpr std::string_view subject_strategies = "io.confluent.kafka.serializers.subject.RecordNameStrategy,"
                                                "io.confluent.kafka.serializers.subject.TopicNameStrategy,"
                                                "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy";

template <subject_strategy topic_options::*Member>
void set_subject_strategy(topic_options& to, std::string_view value) {
  if (strings::trim(value).ends_with(".TopicRecordNameStrategy"))
    to.*Member = subject_strategy::topic_record_name;
  else if (strings::trim(value).ends_with(".RecordNameStrategy"))
    to.*Member = subject_strategy::record_name;
}

/// The default is that of the row's member of node_options.
constexpr std::string_view of_node;

constexpr topic_row topic_table[] = {
    {.is = words(owner_key, text, "", "", full,
                 "The actor that owns the topic, and the topic's role, as ACTOR/ROLE. Troupe sets it, and no change of "
                 "configs removes it."),
     .since = metadata_level::recorded_owners},
    {words("cleanup.policy", list, "delete", "compact,delete", full,
           "delete removes old segments by age and size; compact keeps the latest record for each key and rejects "
           "records without a key. An empty list keeps every record."),
     "log.cleanup.policy", set_cleanup_policy},
    {number("compression.gzip.level", int32, "-1", -1, 9, full,
            "Compression level for recompressing batches when compression.type is gzip; -1: the codec's default."),
     "compression.gzip.level", &topic_options::gzip_level},
    {number("compression.lz4.level", int32, "9", 1, 17, full,
            "Compression level for recompressing batches when compression.type is lz4."),
     "compression.lz4.level", &topic_options::lz4_level},
    {words(
         "compression.type", text, "producer", "gzip,lz4,producer,snappy,uncompressed,zstd", full,
         "The codec of stored batches. producer keeps the producer's codec; any other value converts batches that use "
         "a different one."),
     "compression.type", set_compression},
    {number("compression.zstd.level", int32, "3", -131072, 22, full,
            "Compression level for recompressing batches when compression.type is zstd."),
     "compression.zstd.level", &topic_options::zstd_level},
    {flag("confluent.key.schema.validation", "false", full,
          "Whether each record's key must have the id of a schema that is registered under its subject."),
     "", &topic_options::key_schema_validation},
    {words("confluent.key.subject.name.strategy", text, topic_name_strategy, subject_strategies, full,
           "How confluent.key.schema.validation names the subject: after the topic, the record's type, or both."),
     "", set_subject_strategy<&topic_options::key_subject_strategy>},
    {flag("confluent.value.schema.validation", "false", full,
          "Whether each record's value must have the id of a schema that is registered under its subject."),
     "", &topic_options::value_schema_validation},
    {words("confluent.value.subject.name.strategy", text, topic_name_strategy, subject_strategies, full,
           "How confluent.value.schema.validation names the subject: after the topic, the record's type, or both."),
     "", set_subject_strategy<&topic_options::value_subject_strategy>},
    {.is = words(copied_from_key, list, "", "", full,
                 "The topics that Troupe has copied its records or state from. Their ACLs protect these copies "
                 "too. Troupe sets it."),
     .since = metadata_level::failed_jobs_topics},
    {number("delete.retention.ms", int64, "86400000", 0, any64, full,
            "How long a tombstone is retained after compaction; slower consumers may miss it."),
     "log.cleaner.delete.retention.ms", &topic_options::delete_retention_ms},
    {flag(dead_letter_enable_config, "false", full,
          "true makes this a dead-letter topic of share groups under Kafka's rules, and false refuses dead letters. "
          "Unless it is set, the topic gets whole records."),
     ""},
    {.is = words(failed_jobs_group_key, text, "", "", full,
                 "The share group whose failed jobs the topic holds. Troupe sets it, and no change of configs removes "
                 "it."),
     .since = metadata_level::failed_jobs_topics},
    {number("file.delete.delay.ms", int64, "60000", 0, any64, none,
            "Delay before a removed segment file is deleted. Troupe's readers do not need one."),
     "log.segment.delete.delay.ms"},
    {number("flush.bytes", int64, "33554432", 0, any64, full,
            "With write.caching, the most bytes that a replica acknowledges before they are synced."),
     "log.flush.interval.bytes", &topic_options::flush_bytes},
    {number("flush.messages", int64, "9223372036854775807", 1, any64, full,
            "With write.caching, a replica acknowledges fewer records than this before they are synced."),
     "log.flush.interval.messages", &topic_options::flush_messages},
    {number("flush.ms", int64, "9223372036854775807", 0, any64, full,
            "With write.caching, the longest period of writes that a replica acknowledges before they are synced; "
            "1000 unless it is set."),
     "log.flush.interval.ms", &topic_options::flush_ms},
    {words(
         "follower.replication.throttled.replicas", list, "", "", full,
         "Replicas whose replication is throttled on the follower until they are in sync: partition:broker,... or *."),
     "", &topic_options::follower_throttled_replicas},
    {number("index.interval.bytes", int32, of_node, 0, any32, full,
            "The bytes of a segment between two entries of its index."),
     "log.index.interval.bytes", &topic_options::index_interval_bytes, &node_options::log_index_interval_bytes},
    {words(
         "leader.replication.throttled.replicas", list, "", "", full,
         "Replicas whose replication to out-of-sync followers is throttled on the leader: partition:broker,... or *."),
     "", &topic_options::leader_throttled_replicas},
    {number("local.retention.bytes", int64, "-2", -2, any64, full,
            "With remote.storage.enable, the size of a partition beyond which uploaded segments leave the local disks; "
            "-2: retention.bytes."),
     "log.local.retention.bytes", &topic_options::local_retention_bytes},
    {number("local.retention.ms", int64, "-2", -2, any64, full,
            "With remote.storage.enable, the age at which uploaded segments leave the local disks; -2: retention.ms."),
     "log.local.retention.ms", &topic_options::local_retention_ms},
    {number("max.compaction.lag.ms", int64, "9223372036854775807", 1, any64, full,
            "The age at which a record becomes eligible for compaction regardless of the dirty ratio."),
     "log.cleaner.max.compaction.lag.ms", &topic_options::max_compaction_lag_ms},
    {number("max.decompressed.message.bytes", int32, "2147483639", limits::decompressed_large_batch_max_bytes,
            2147483639, none,
            "A whole batch may decompress to 128 MiB; a smaller limit for each record is not supported."),
     "max.decompressed.message.bytes"},
    {number("max.message.bytes", int32, of_node, 0, any32, full,
            "The largest record batch that is accepted, as it is on the wire. A batch must also fit into a request "
            "(socket.request.max.bytes)."),
     "message.max.bytes", &topic_options::max_message_bytes, &node_options::message_max_bytes},
    {number("message.timestamp.after.max.ms", int64, of_node, 0, any64, full,
            "How far a record's timestamp may be ahead of the broker's clock."),
     "log.message.timestamp.after.max.ms", &topic_options::message_timestamp_after_max_ms,
     &node_options::log_message_timestamp_after_max_ms},
    {number("message.timestamp.before.max.ms", int64, of_node, 0, any64, full,
            "How far a record's timestamp may be behind the broker's clock."),
     "log.message.timestamp.before.max.ms", &topic_options::message_timestamp_before_max_ms,
     &node_options::log_message_timestamp_before_max_ms},
    {words("message.timestamp.type", text, of_node, "CreateTime,LogAppendTime", full,
           "Whether record timestamps are set by the producer or by the broker on append."),
     "log.message.timestamp.type", set_timestamp_type, &node_options::log_message_timestamp_type},
    {number("min.cleanable.dirty.ratio", float64, "0.5", 0, 1, full,
            "A log is compacted when its uncompacted fraction exceeds this ratio."),
     "log.cleaner.min.cleanable.ratio", &topic_options::min_cleanable_dirty_ratio},
    {number("min.compaction.lag.ms", int64, "0", 0, any64, full, "The age below which no record is compacted."),
     "log.cleaner.min.compaction.lag.ms", &topic_options::min_compaction_lag_ms},
    {number("min.insync.replicas", int32, of_node, 1, any32, full,
            "Minimum number of in-sync replicas for a write with acks=all. Defaults to a majority of the replicas, "
            "which a node's file writes as 0."),
     "min.insync.replicas", &topic_options::min_insync_replicas, &node_options::min_insync_replicas},
    {flag("preallocate", "false", none, "Whether segment files are allocated in advance."), "log.preallocate"},
    {flag("read.verification", "true", full,
          "Whether the checksum of every batch that a consumer reads from a segment is verified. Otherwise plaintext "
          "responses use sendfile, as in Kafka."),
     "read.verification", &topic_options::read_verification},
    {number("remote.copy.lag.bytes", int64, "-1", -1, any64, none,
            "Delays uploads in Kafka. Troupe's uploads are also its backup, and follow remote_object_bytes."),
     "log.remote.copy.lag.bytes"},
    {number("remote.copy.lag.ms", int64, "0", -1, any64, none,
            "Delays uploads in Kafka. Troupe's uploads are also its backup, and follow remote_upload_interval_ms."),
     "log.remote.copy.lag.ms"},
    {flag("remote.log.copy.disable", "false", full,
          "Stops uploads. What a tiered topic has in the object store stays readable; any other topic's backup is "
          "deleted."),
     "", &topic_options::remote_copy_disable},
    {flag("remote.log.delete.on.disable", "false", full,
          "Allows turning remote.storage.enable off, which deletes the topic's records in the object store."),
     "", &topic_options::remote_delete_on_disable},
    {flag("remote.log.delete.restored", "false", full,
          "Whether a restored topic deletes the objects of its source when it no longer needs them."),
     "", &topic_options::remote_delete_restored},
    {words("remote.log.restored.from", text, "", "", full,
           "Set by `troupe restore` to the source's CLUSTER-ID/TOPIC-ID, by which a repeated restore recognizes the "
           "topic."),
     ""},
    {flag("remote.storage.enable", "false", full,
          "Whether records are uploaded to the object store, and read from there once they have left the local disks."),
     "", &topic_options::remote_storage},
    {number("retention.bytes", int64, of_node, -1, any64, full,
            "The size of a partition beyond which its oldest segments are deleted; -1: no limit."),
     "log.retention.bytes", &topic_options::retention_bytes, &node_options::log_retention_bytes},
    {words(retention_from_key, text, "timestamp", "timestamp,write", full,
           "What retention.ms counts from: a record's timestamp, or its write if that is later. Troupe sets write in "
           "the topics that actors write to."),
     "",
     set_retention_from,
     {},
     metadata_level::retention_from_write},
    {number("retention.ms", int64, of_node, -1, any64, full,
            "Records older than this are deleted, by whole segments; -1 keeps them forever."),
     "log.retention.ms", &topic_options::retention_ms, &node_options::log_retention_ms},
    {number("segment.bytes", int32, of_node, 1024 * 1024, any32, full, "The size at which a segment is rolled."),
     "log.segment.bytes", &topic_options::segment_bytes, &node_options::log_segment_bytes},
    {number("segment.index.bytes", int32, "10485760", 4, any32, none,
            "Maximum size of a segment's index. Troupe's indexes grow as needed."),
     "log.index.size.max.bytes"},
    {number("segment.jitter.ms", int64, of_node, 0, any64, full,
            "The largest random time subtracted from the age at which a segment is rolled, so that partitions do not "
            "roll together."),
     "log.roll.jitter.ms", &topic_options::segment_jitter_ms, &node_options::log_roll_jitter_ms},
    {number("segment.ms", int64, of_node, 1, any64, full,
            "The age at which a segment is rolled, so that retention can delete it."),
     "log.roll.ms", &topic_options::segment_ms, &node_options::log_roll_ms},
    {flag("unclean.leader.election.enable", "false", full,
          "Whether an out-of-sync replica may be elected leader as a last resort, at the risk of data loss."),
     "unclean.leader.election.enable"},
    {flag("write.caching", "false", full,
          "Whether records are acknowledged from memory and synced later, within flush.ms and flush.bytes. Losing all "
          "replicas at once then loses what was not synced."),
     "write.caching", &topic_options::write_caching},
};

static_assert(std::ranges::is_sorted(topic_table, {}, [](const topic_row& row) { return row.is.name; }));

/// The rows with the defaults of node_options filled in.
struct completed_topic_table {
  std::deque<std::string> defaults;
  std::vector<topic_row> declared{std::begin(topic_table), std::end(topic_table)};
  std::vector<config_option> options;

  completed_topic_table() {
    const node_options node;
    for (auto& row : declared) {
      if (!std::holds_alternative<std::monostate>(row.node_member))
        row.is.default_value = defaults.emplace_back(read_member(row.node_member, node));
      options.push_back(row.is);
    }
  }
};

const completed_topic_table& completed_topics() {
  static const auto* const table = new completed_topic_table; // threads may still read it while the process exits
  return *table;
}

} // namespace

std::span<const topic_row> topic_rows() { return completed_topics().declared; }

std::span<const config_option> topic_options_table() { return completed_topics().options; }

const config_option* find_topic_option(std::string_view name) {
  auto table = topic_options_table();
  auto found = std::ranges::lower_bound(table, name, {}, &config_option::name);
  return found != table.end() && found->name == name ? &*found : nullptr;
}

} // namespace troupe::metadata
