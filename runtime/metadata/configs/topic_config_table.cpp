// The table of all options. Sorted by name.
#include "runtime/metadata/configs/topic_config.hpp"

#include <algorithm>
#include <array>
#include <limits>

namespace troupe::metadata {

namespace {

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

constexpr std::array topic_table{
    words("cleanup.policy", list, "delete", "compact,delete", full,
          "delete removes old segments by age and size; compact keeps the latest record for each key and rejects "
          "records without a key. An empty list keeps every record."),
    number("compression.gzip.level", int32, "-1", -1, 9, full,
           "Compression level for recompressing batches when compression.type is gzip; -1: the codec's default."),
    number("compression.lz4.level", int32, "9", 1, 17, full,
           "Compression level for recompressing batches when compression.type is lz4."),
    words("compression.type", text, "producer", "gzip,lz4,producer,snappy,uncompressed,zstd", full,
          "The codec of stored batches. producer keeps the producer's codec; any other value converts batches that use "
          "a different one."),
    number("compression.zstd.level", int32, "3", -131072, 22, full,
           "Compression level for recompressing batches when compression.type is zstd."),
    number("delete.retention.ms", int64, "86400000", 0, any64, full,
           "How long a tombstone is retained after compaction; slower consumers may miss it."),
    number("file.delete.delay.ms", int64, "60000", 0, any64, none,
           "Delay before a removed segment file is deleted. Troupe's readers do not need one."),
    number("flush.messages", int64, "9223372036854775807", 1, any64, none,
           "Records between fsyncs. Troupe syncs every record before acknowledging it."),
    number("flush.ms", int64, "9223372036854775807", 0, any64, none,
           "Time between fsyncs. Troupe syncs every record before acknowledging it."),
    words("follower.replication.throttled.replicas", list, "", "", full,
          "Replicas whose replication is throttled on the follower until they are in sync: partition:broker,... or *."),
    number("index.interval.bytes", int32, "4096", 0, any32, full,
           "The bytes of a segment between two entries of its index."),
    words("leader.replication.throttled.replicas", list, "", "", full,
          "Replicas whose replication to out-of-sync followers is throttled on the leader: partition:broker,... or *."),
    number("local.retention.bytes", int64, "-2", -2, any64, none, "For tiered storage, which is not supported."),
    number("local.retention.ms", int64, "-2", -2, any64, none, "For tiered storage, which is not supported."),
    number("max.compaction.lag.ms", int64, "9223372036854775807", 1, any64, full,
           "The age at which a record becomes eligible for compaction regardless of the dirty ratio."),
    number("max.message.bytes", int32, "1048588", 0, any32, full,
           "The largest record batch that is accepted, as it is on the wire. A batch must also fit into a request "
           "(socket.request.max.bytes)."),
    number("message.timestamp.after.max.ms", int64, "3600000", 0, any64, full,
           "How far a record's timestamp may be ahead of the broker's clock."),
    number("message.timestamp.before.max.ms", int64, "9223372036854775807", 0, any64, full,
           "How far a record's timestamp may be behind the broker's clock."),
    words("message.timestamp.type", text, "CreateTime", "CreateTime,LogAppendTime", full,
          "Whether record timestamps are set by the producer or by the broker on append."),
    number("min.cleanable.dirty.ratio", float64, "0.5", 0, 1, full,
           "A log is compacted when its uncompacted fraction exceeds this ratio."),
    number("min.compaction.lag.ms", int64, "0", 0, any64, full, "The age below which no record is compacted."),
    number("min.insync.replicas", int32, "0", 1, any32, full,
           "Minimum number of in-sync replicas for a write with acks=all. Defaults to a majority of the replicas."),
    flag("preallocate", "false", none, "Whether segment files are allocated in advance."),
    flag("remote.log.copy.disable", "false", none, "For tiered storage, which is not supported."),
    flag("remote.log.delete.on.disable", "false", none, "For tiered storage, which is not supported."),
    words("remote.storage.enable", boolean, "false", "false", none, "Tiered storage is not supported."),
    number("retention.bytes", int64, "-1", -1, any64, full,
           "The size of a partition beyond which its oldest segments are deleted; -1: no limit."),
    number("retention.ms", int64, "604800000", -1, any64, full,
           "The age beyond which a partition's segments are deleted; -1: no limit."),
    number("segment.bytes", int32, "1073741824", 1024 * 1024, any32, full, "The size at which a segment is rolled."),
    number("segment.index.bytes", int32, "10485760", 4, any32, none,
           "Maximum size of a segment's index. Troupe's indexes grow as needed."),
    number("segment.jitter.ms", int64, "0", 0, any64, full,
           "The largest random time subtracted from segment.ms, so that partitions do not roll together."),
    number("segment.ms", int64, "604800000", 1, any64, full, "The age at which a segment is rolled."),
    flag("unclean.leader.election.enable", "false", full,
         "Whether an out-of-sync replica may be elected leader as a last resort, at the risk of data loss."),
};

static_assert(std::is_sorted(topic_table.begin(), topic_table.end(), [](auto& a, auto& b) { return a.name < b.name; }));

} // namespace

std::span<const config_option> topic_options_table() { return topic_table; }

const config_option* find_topic_option(std::string_view name) {
  auto found = std::lower_bound(topic_table.begin(), topic_table.end(), name,
                                [](auto& option, auto wanted) { return option.name < wanted; });
  return found != topic_table.end() && found->name == name ? &*found : nullptr;
}

} // namespace troupe::metadata
