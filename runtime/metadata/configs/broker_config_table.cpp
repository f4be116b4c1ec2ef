// The table of a broker's options: the defaults of topics under the broker's names (apache/kafka,
// ServerTopicConfigSynonyms), and what a node reads from its own configuration.
#include "runtime/base/check.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/metadata/configs/topic_config.hpp"

#include <algorithm>
#include <limits>
#include <map>
#include <utility>

namespace troupe::metadata {

namespace {

using enum option_type;

constexpr std::int64_t most32 = std::numeric_limits<std::int32_t>::max();
constexpr std::int64_t most64 = std::numeric_limits<std::int64_t>::max();

/// The broker's name and the topic's.
constexpr std::pair<std::string_view, std::string_view> default_names[] = {
    {"compression.gzip.level", "compression.gzip.level"},
    {"compression.lz4.level", "compression.lz4.level"},
    {"compression.type", "compression.type"},
    {"compression.zstd.level", "compression.zstd.level"},
    {"log.cleaner.delete.retention.ms", "delete.retention.ms"},
    {"log.cleaner.max.compaction.lag.ms", "max.compaction.lag.ms"},
    {"log.cleaner.min.cleanable.ratio", "min.cleanable.dirty.ratio"},
    {"log.cleaner.min.compaction.lag.ms", "min.compaction.lag.ms"},
    {"log.cleanup.policy", "cleanup.policy"},
    {"log.flush.interval.messages", "flush.messages"},
    {"log.flush.interval.ms", "flush.ms"},
    {"log.index.interval.bytes", "index.interval.bytes"},
    {"log.index.size.max.bytes", "segment.index.bytes"},
    {"log.local.retention.bytes", "local.retention.bytes"},
    {"log.local.retention.ms", "local.retention.ms"},
    {"log.message.timestamp.after.max.ms", "message.timestamp.after.max.ms"},
    {"log.message.timestamp.before.max.ms", "message.timestamp.before.max.ms"},
    {"log.message.timestamp.type", "message.timestamp.type"},
    {"log.preallocate", "preallocate"},
    {"log.retention.bytes", "retention.bytes"},
    {"log.retention.ms", "retention.ms"},
    {"log.roll.jitter.ms", "segment.jitter.ms"},
    {"log.roll.ms", "segment.ms"},
    {"log.segment.bytes", "segment.bytes"},
    {"log.segment.delete.delay.ms", "file.delete.delay.ms"},
    {"message.max.bytes", "max.message.bytes"},
    {"min.insync.replicas", "min.insync.replicas"},
    {"unclean.leader.election.enable", "unclean.leader.election.enable"},
};

constexpr config_option own_number(std::string_view name, option_type type, std::int64_t least,
                                   std::string_view documentation) {
  return {name, type, "", least, type == int32 ? most32 : most64, "", option_effect::full, documentation};
}

constexpr config_option own_words(std::string_view name, option_type type, std::string_view choices,
                                  std::string_view documentation) {
  return {name, type, "", 0, 0, choices, option_effect::full, documentation};
}

constexpr config_option throttle(std::string_view name, option_effect effect, std::string_view documentation) {
  return {name, int64, "9223372036854775807", 0, most64, "", effect, documentation};
}

constexpr config_option thread_count(std::string_view name, std::int64_t most, std::string_view documentation) {
  return {name, int32, "", 1, most, "", option_effect::full, documentation};
}

constexpr config_option jvm_tuning(std::string_view name, option_type type, std::string_view value) {
  return {name, type, value, 0, type == int32 ? most32 : most64, "", option_effect::none, "Tunes Kafka's JVM broker."};
}

/// A time in hours or minutes. The node converts it to the option in milliseconds when it starts.
constexpr config_option coarse_time(std::string_view name, std::string_view value, std::int64_t least,
                                    std::string_view documentation) {
  return {name, int32, value, least, most32, "", option_effect::full, documentation};
}

/// Their values are the node's to tell: see broker_settings.
constexpr config_option own_options[] = {
    own_words("advertised.listeners", text, "", "The addresses advertised to clients."),
    own_words("auto.create.topics.enable", boolean, "true,false",
              "Create a topic automatically when a client requests one that does not exist."),
    own_words("auto.leader.rebalance.enable", boolean, "true,false",
              "Move leadership back to preferred replicas automatically; the active controller's value applies."),
    own_number("broker.heartbeat.interval.ms", int32, 1, "The time between a broker's heartbeats to the controller."),
    own_number("broker.id", int32, 0, "The older name of node.id."),
    own_words("broker.rack", text, "", "The node's rack. A partition's replicas are spread across racks."),
    own_number("broker.session.timeout.ms", int32, 1, "A broker that sends no heartbeat for this long is fenced."),
    own_number("cache.bytes", int64, 0, "Size of the record cache; 0 selects it automatically."),
    own_number("connections.max.idle.ms", int64, -1, "Connections that are idle for this long are closed; -1: never."),
    own_number("connections.max.reauth.ms", int64, 0,
               "SASL clients must re-authenticate within this time; 0: no limit."),
    own_number("default.replication.factor", int32, 1, "Default replication factor for new topics."),
    own_words("delete.topic.enable", boolean, "true,false",
              "Whether topics can be deleted; the active controller's value applies."),
    own_number("fetch.max.bytes", int32, 1024, "Maximum size of a fetch response, even if the client requests more."),
    throttle("follower.replication.throttled.rate", option_effect::full,
             "Total bytes per second that this broker's throttled follower replicas may fetch; 0 counts as 1."),
    own_words("group.consumer.assignors", list, "",
              "Server assignors that members may choose; the first is the default."),
    own_number("group.consumer.heartbeat.interval.ms", int32, 1,
               "Heartbeat interval of members that use the consumer protocol."),
    own_number("group.consumer.max.heartbeat.interval.ms", int32, 1,
               "Maximum of the group config consumer.heartbeat.interval.ms."),
    own_number("group.consumer.max.session.timeout.ms", int32, 1,
               "Maximum of the group config consumer.session.timeout.ms."),
    own_number("group.consumer.max.size", int32, 1,
               "Maximum number of members in a group that uses the consumer protocol."),
    own_words("group.consumer.migration.policy", text, "",
              "Directions in which a group with members may change between the classic and the consumer protocol."),
    own_number("group.consumer.min.heartbeat.interval.ms", int32, 1,
               "Minimum of the group config consumer.heartbeat.interval.ms."),
    own_number("group.consumer.min.session.timeout.ms", int32, 1,
               "Minimum of the group config consumer.session.timeout.ms."),
    own_number("group.consumer.session.timeout.ms", int32, 1,
               "Session timeout of members that use the consumer protocol."),
    own_number("group.initial.rebalance.delay.ms", int32, 0,
               "How long the first rebalance of an empty group waits for more members."),
    own_number("group.min.session.timeout.ms", int32, 1, "Minimum session timeout that a group member may request."),
    own_number("group.max.session.timeout.ms", int32, 1, "Maximum session timeout that a group member may request."),
    own_number("group.max.size", int32, 1, "Maximum number of members in a consumer group."),
    own_number("group.share.delivery.count.limit", int32, 2,
               "Maximum number of times that a share group delivers a record."),
    own_number("group.share.heartbeat.interval.ms", int32, 1, "Heartbeat interval of share group members."),
    own_number("group.share.max.delivery.count.limit", int32, 2,
               "Maximum of the group config share.delivery.count.limit."),
    own_number("group.share.max.heartbeat.interval.ms", int32, 1,
               "Maximum of the group config share.heartbeat.interval.ms."),
    own_number("group.share.max.partition.max.record.locks", int32, 100,
               "Maximum of the group config share.partition.max.record.locks."),
    own_number("group.share.max.record.lock.duration.ms", int32, 1000,
               "Maximum of the group config share.record.lock.duration.ms."),
    own_number("group.share.max.session.timeout.ms", int32, 1, "Maximum of the group config share.session.timeout.ms."),
    own_number("group.share.max.share.sessions", int32, 1, "Maximum number of share sessions on a broker."),
    own_number("group.share.max.size", int32, 1, "Maximum number of members in a share group."),
    own_number("group.share.min.delivery.count.limit", int32, 2,
               "Minimum of the group config share.delivery.count.limit."),
    own_number("group.share.min.heartbeat.interval.ms", int32, 1,
               "Minimum of the group config share.heartbeat.interval.ms."),
    own_number("group.share.min.partition.max.record.locks", int32, 100,
               "Minimum of the group config share.partition.max.record.locks."),
    own_number("group.share.min.record.lock.duration.ms", int32, 1000,
               "Minimum of the group config share.record.lock.duration.ms."),
    own_number("group.share.min.session.timeout.ms", int32, 1, "Minimum of the group config share.session.timeout.ms."),
    own_number("group.share.partition.max.record.locks", int32, 100,
               "How far a share group may read past the oldest unfinished record of a partition."),
    own_number("group.share.record.lock.duration.ms", int32, 1000,
               "How long a share group member holds a record before it is delivered again."),
    own_number("group.share.session.timeout.ms", int32, 1, "Session timeout of share group members."),
    own_number("journal.file.bytes", int64, 0, "The size of one journal file."),
    own_number("journal.files", int32, 2, "Maximum number of journal files; limits recovery time."),
    throttle("leader.replication.throttled.rate", option_effect::full,
             "Total bytes per second that this broker's throttled leader replicas may send; 0 counts as 1."),
    own_words("listener.security.protocol.map", text, "", "The security protocol of each listener."),
    own_words("listeners", text, "", "The addresses that Kafka clients may connect to."),
    own_number("log.cleaner.dedupe.buffer.size", int64, 1,
               "Memory for the log cleaner's key maps, from the next compaction on."),
    own_number("log.cleaner.io.max.bytes.per.second", int64, 1,
               "Bytes per second that the log cleaner may read and write in total."),
    thread_count("log.cleaner.threads", 16, "Logs that are compacted at the same time."),
    own_words("log.dir", text, "", "The node's data directory."),
    own_words("log.dirs", text, "", "The node's data directory."),
    own_words("log.format", text, "text,json", "Format of log messages."),
    own_words("log.level", text, "trace,debug,info,warning,error", "Minimum severity of logged messages."),
    own_number("log.retention.check.interval.ms", int64, 1, "The time between retention checks."),
    coarse_time("log.retention.hours", "168", -1, "The retention time, unless it is set in minutes or milliseconds."),
    coarse_time("log.retention.minutes", "", -1, "The retention time, unless log.retention.ms is set."),
    coarse_time("log.roll.hours", "168", 1, "The age at which a segment is rolled, unless log.roll.ms is set."),
    coarse_time("log.roll.jitter.hours", "0", 0, "The largest roll jitter, unless log.roll.jitter.ms is set."),
    own_number("max.connection.creation.rate", int32, 1, "Client connections accepted per second; further ones wait."),
    own_number("max.connections", int32, 1,
               "Maximum number of Kafka client connections to the node, capped by the open-file limit; further "
               "connections are closed."),
    own_number("max.connections.per.ip", int32, 0, "Maximum number of connections from one IP address."),
    own_words("max.connections.per.ip.overrides", text, "", "Exceptions to max.connections.per.ip."),
    own_number("max.incremental.fetch.session.cache.slots", int32, 0,
               "Maximum number of cached incremental fetch sessions; 0 disables them."),
    own_number("memory.bytes", int64, 0, "The node's memory budget; 0 selects it automatically."),
    own_number("node.id", int32, 0, "The node's id, unique within the cluster."),
    thread_count("num.io.threads", 1024, "Threads that run partitions and coordinators."),
    thread_count("num.network.threads", 256, "Threads that serve client connections; open ones keep their thread."),
    own_number("num.partitions", int32, 1, "Default number of partitions for new topics."),
    own_number("offset.metadata.max.bytes", int32, 0, "Maximum size of the metadata in an offset commit."),
    own_number("offsets.retention.minutes", int32, 1,
               "Committed offsets expire this many minutes after their group became empty or, for a topic that it no "
               "longer subscribes to, after the commit."),
    own_number("offsets.retention.check.interval.ms", int64, 1,
               "The time between checks for expired committed offsets."),
    own_number("offsets.topic.num.partitions", int32, 1,
               "Number of partitions of __consumer_offsets; cannot change after the topic is created."),
    own_number("offsets.topic.replication.factor", int32, 1,
               "Replicas of __consumer_offsets. If set, groups are unavailable until that many brokers have "
               "registered; otherwise the topic starts with fewer and grows as brokers join."),
    own_words("process.roles", list, "broker,controller", "The roles that this node was started with."),
    own_number("producer.id.expiration.ms", int64, 1,
               "An idempotent producer's state expires after this long without a write."),
    throttle("replica.alter.log.dirs.io.max.bytes.per.second", option_effect::none,
             "Bytes per second for moving replicas between log directories; a broker has only one."),
    own_number("replica.lag.time.max.ms", int64, 1, "A follower that lags for this long leaves the in-sync replicas."),
    own_words(
        "replica.selector.class", text, "",
        "Selects the replica that consumers with client.rack fetch from: the nearest one, if brokers have racks."),
    own_number("shutdown.timeout.ms", int64, 1,
               "Time limit for a graceful shutdown after SIGTERM; the process then exits regardless."),
    own_number("socket.request.max.bytes", int32, 64 * 1024, "The largest request that a client may send."),
    own_number("transaction.max.timeout.ms", int32, 1,
               "The largest transaction.timeout.ms that a producer may ask for."),
    own_number("transactional.id.expiration.ms", int32, 1,
               "A transactional id expires after this long without a transaction."),
    own_number("transaction.state.log.num.partitions", int32, 1,
               "Number of partitions of __transaction_state; cannot change after the topic is created."),
    own_number("transaction.state.log.replication.factor", int32, 1,
               "Replicas of __transaction_state. If set, transactions are unavailable until that many brokers have "
               "registered; otherwise the topic starts with fewer and grows as brokers join."),
};

constexpr std::string_view dynamic_own_options[] = {
    "follower.replication.throttled.rate",
    "leader.replication.throttled.rate",
    "log.cleaner.dedupe.buffer.size",
    "log.cleaner.io.max.bytes.per.second",
    "log.cleaner.threads",
    "log.level",
    "max.connection.creation.rate",
    "max.connections",
    "max.connections.per.ip",
    "max.connections.per.ip.overrides",
    "num.io.threads",
    "num.network.threads",
    "producer.id.expiration.ms",
    "replica.alter.log.dirs.io.max.bytes.per.second",
};

/// Dynamic in Kafka, so tools and runbooks set them.
constexpr config_option tuning_options[] = {
    jvm_tuning("background.threads", int32, "10"),
    jvm_tuning("log.cleaner.backoff.ms", int64, "15000"),
    jvm_tuning("log.cleaner.io.buffer.size", int32, "524288"),
    jvm_tuning("num.recovery.threads.per.data.dir", int32, "2"),
    jvm_tuning("num.replica.fetchers", int32, "1"),
    jvm_tuning("sasl.kerberos.min.time.before.relogin", int64, "60000"),
};

std::vector<broker_option> make_table() {
  std::vector<broker_option> table;
  for (auto& [name, topic_name] : default_names) {
    auto* topic = find_topic_option(topic_name);
    CHECK(topic != nullptr, "brokers give defaults of options that there are");
    auto is = *topic;
    is.name = name;
    table.push_back({is, topic, true});
  }
  for (auto& is : own_options)
    table.push_back({is, nullptr,
                     std::find(std::begin(dynamic_own_options), std::end(dynamic_own_options), is.name)
                         != std::end(dynamic_own_options)});
  for (auto& is : tuning_options)
    table.push_back({is, nullptr, true});
  std::sort(table.begin(), table.end(), [](auto& a, auto& b) { return a.is.name < b.is.name; });
  return table;
}

const std::vector<broker_option>& broker_table() {
  static const auto table = make_table();
  return table;
}

} // namespace

std::span<const broker_option> broker_options_table() { return broker_table(); }

const broker_option* find_broker_option(std::string_view name) {
  auto& table = broker_table();
  auto found = std::lower_bound(table.begin(), table.end(), name,
                                [](auto& option, auto wanted) { return option.is.name < wanted; });
  return found != table.end() && found->is.name == name ? &*found : nullptr;
}

const broker_option* find_default_of(const config_option& topic) {
  static const auto by_topic = [] {
    std::map<std::string_view, const broker_option*> made;
    for (auto& option : broker_table())
      if (option.topic)
        made.emplace(option.topic->name, &option);
    return made;
  }();
  auto found = by_topic.find(topic.name);
  return found == by_topic.end() ? nullptr : found->second;
}

} // namespace troupe::metadata
