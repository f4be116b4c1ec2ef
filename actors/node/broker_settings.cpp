#include "actors/node/broker_settings.hpp"

#include "config/node/listener_security.hpp"

#include <concepts>
#include <string>

namespace troupe {

namespace {

class broker_settings_maker {
public:
  explicit broker_settings_maker(const config::node_options& options) : options_(options) {}

  /// An option that the node has a default for.
  template <class T>
  void add(const char* name, T config::node_options::*member) {
    add(name, options_.*member, defaults_.*member);
  }

  /// A default of topics: the table of options knows what holds if nobody says anything.
  template <class T>
  void add_for_topics(const char* name, T config::node_options::*member) {
    if (options_.*member != defaults_.*member)
      made.set[name] = text(options_.*member);
  }

  void set(const char* name, std::string value) { made.set[name] = std::move(value); }

  metadata::broker_settings made;

private:
  template <class T>
  void add(const char* name, const T& value, const T& normal) {
    made.built_in[name] = text(normal);
    if (value != normal)
      made.set[name] = text(value);
  }

  static std::string text(const std::string& value) { return value; }
  static std::string text(bool value) { return value ? "true" : "false"; }
  template <std::integral T>
  static std::string text(T value) {
    return std::to_string(value);
  }

  const config::node_options& options_;
  config::node_options defaults_;
};

std::string listeners_text(const config::node_options& options, bool advertised) {
  std::string text;
  for (auto& listener : config::effective_listeners(options)) {
    auto& host = advertised && !listener.advertised_host.empty() ? listener.advertised_host : listener.host;
    auto port = advertised && listener.advertised_port != 0 ? listener.advertised_port : listener.port;
    text += (text.empty() ? "" : ",") + listener.name + "://" + host + ":" + std::to_string(port);
  }
  return text;
}

void add_coordinator_settings(broker_settings_maker& maker) {
  using o = config::node_options;
  maker.add("group.initial.rebalance.delay.ms", &o::group_initial_rebalance_delay_ms);
  maker.add("group.min.session.timeout.ms", &o::group_min_session_timeout_ms);
  maker.add("group.max.session.timeout.ms", &o::group_max_session_timeout_ms);
  maker.add("group.consumer.session.timeout.ms", &o::group_consumer_session_timeout_ms);
  maker.add("group.consumer.min.session.timeout.ms", &o::group_consumer_min_session_timeout_ms);
  maker.add("group.consumer.max.session.timeout.ms", &o::group_consumer_max_session_timeout_ms);
  maker.add("group.consumer.heartbeat.interval.ms", &o::group_consumer_heartbeat_interval_ms);
  maker.add("group.consumer.min.heartbeat.interval.ms", &o::group_consumer_min_heartbeat_interval_ms);
  maker.add("group.consumer.max.heartbeat.interval.ms", &o::group_consumer_max_heartbeat_interval_ms);
  maker.add("group.consumer.max.size", &o::group_consumer_max_size);
  maker.add("group.consumer.assignors", &o::group_consumer_assignors);
  maker.add("group.consumer.migration.policy", &o::group_consumer_migration_policy);
  maker.add("group.share.session.timeout.ms", &o::group_share_session_timeout_ms);
  maker.add("group.share.min.session.timeout.ms", &o::group_share_min_session_timeout_ms);
  maker.add("group.share.max.session.timeout.ms", &o::group_share_max_session_timeout_ms);
  maker.add("group.share.heartbeat.interval.ms", &o::group_share_heartbeat_interval_ms);
  maker.add("group.share.min.heartbeat.interval.ms", &o::group_share_min_heartbeat_interval_ms);
  maker.add("group.share.max.heartbeat.interval.ms", &o::group_share_max_heartbeat_interval_ms);
  maker.add("group.share.record.lock.duration.ms", &o::group_share_record_lock_duration_ms);
  maker.add("group.share.min.record.lock.duration.ms", &o::group_share_min_record_lock_duration_ms);
  maker.add("group.share.max.record.lock.duration.ms", &o::group_share_max_record_lock_duration_ms);
  maker.add("group.share.delivery.count.limit", &o::group_share_delivery_count_limit);
  maker.add("group.share.min.delivery.count.limit", &o::group_share_min_delivery_count_limit);
  maker.add("group.share.max.delivery.count.limit", &o::group_share_max_delivery_count_limit);
  maker.add("group.share.partition.max.record.locks", &o::group_share_partition_max_record_locks);
  maker.add("group.share.min.partition.max.record.locks", &o::group_share_min_partition_max_record_locks);
  maker.add("group.share.max.partition.max.record.locks", &o::group_share_max_partition_max_record_locks);
  maker.add("group.share.max.size", &o::group_share_max_size);
  maker.add("group.share.max.share.sessions", &o::group_share_max_share_sessions);
  maker.add("group.max.size", &o::group_max_size);
  maker.add("offset.metadata.max.bytes", &o::offset_metadata_max_bytes);
  maker.add("offsets.retention.minutes", &o::offsets_retention_minutes);
  maker.add("offsets.retention.check.interval.ms", &o::offsets_retention_check_interval_ms);
  maker.add("offsets.topic.num.partitions", &o::offsets_topic_num_partitions);
  maker.add("offsets.topic.replication.factor", &o::offsets_topic_replication_factor);
  maker.add("transaction.max.timeout.ms", &o::transaction_max_timeout_ms);
  maker.add("transactional.id.expiration.ms", &o::transactional_id_expiration_ms);
  maker.add("transaction.state.log.num.partitions", &o::transaction_state_log_num_partitions);
  maker.add("transaction.state.log.replication.factor", &o::transaction_state_log_replication_factor);
}

void add_listener_settings(broker_settings_maker& maker, const config::node_options& options) {
  using o = config::node_options;
  maker.set("listeners", listeners_text(options, false));
  maker.set("advertised.listeners", listeners_text(options, true));
  maker.add("max.connections", &o::connections_max);
  maker.add("connections.max.idle.ms", &o::connections_max_idle_ms);
  maker.add("socket.request.max.bytes", &o::socket_request_max_bytes);
  maker.add("connections.max.reauth.ms", &o::connections_max_reauth_ms);
  maker.add("max.connections.per.ip", &o::max_connections_per_ip);
  maker.add("max.connections.per.ip.overrides", &o::max_connections_per_ip_overrides);
  maker.add("max.connection.creation.rate", &o::max_connection_creation_rate);
  maker.add("num.io.threads", &o::num_io_threads);
  maker.add("num.network.threads", &o::num_network_threads);
  std::string protocols;
  for (const auto& listener : config::effective_listeners(options))
    protocols += (protocols.empty() ? "" : ",") + listener.name + ':' + listener.protocol;
  maker.set("listener.security.protocol.map", protocols);
}

} // namespace

metadata::broker_settings broker_settings_of(const config::node_options& options) {
  using o = config::node_options;
  broker_settings_maker maker{options};
  maker.add_for_topics("log.retention.ms", &o::log_retention_ms);
  maker.add_for_topics("log.retention.bytes", &o::log_retention_bytes);
  maker.add_for_topics("log.segment.bytes", &o::log_segment_bytes);
  maker.add_for_topics("log.roll.ms", &o::log_roll_ms);
  maker.add_for_topics("log.roll.jitter.ms", &o::log_roll_jitter_ms);
  maker.add_for_topics("log.index.interval.bytes", &o::log_index_interval_bytes);
  maker.add_for_topics("message.max.bytes", &o::message_max_bytes);
  maker.add_for_topics("log.message.timestamp.before.max.ms", &o::log_message_timestamp_before_max_ms);
  maker.add_for_topics("log.message.timestamp.after.max.ms", &o::log_message_timestamp_after_max_ms);
  maker.add_for_topics("log.message.timestamp.type", &o::log_message_timestamp_type);
  maker.add_for_topics("min.insync.replicas", &o::min_insync_replicas);
  maker.add("auto.create.topics.enable", &o::auto_create_topics_enable);
  maker.add("auto.leader.rebalance.enable", &o::auto_leader_rebalance_enable);
  maker.add("delete.topic.enable", &o::delete_topic_enable);
  maker.add("broker.heartbeat.interval.ms", &o::broker_heartbeat_interval_ms);
  maker.add("broker.session.timeout.ms", &o::broker_session_timeout_ms);
  maker.add("replica.lag.time.max.ms", &o::replica_lag_time_max_ms);
  maker.add("num.partitions", &o::num_partitions);
  maker.add("default.replication.factor", &o::default_replication_factor);
  maker.add("log.retention.check.interval.ms", &o::log_retention_check_interval_ms);
  maker.add("log.cleaner.dedupe.buffer.size", &o::log_cleaner_dedupe_buffer_size);
  maker.add("log.cleaner.io.max.bytes.per.second", &o::log_cleaner_io_max_bytes_per_second);
  maker.add("log.cleaner.threads", &o::log_cleaner_threads);
  maker.add("producer.id.expiration.ms", &o::producer_id_expiration_ms);
  add_coordinator_settings(maker);
  maker.add("fetch.max.bytes", &o::fetch_max_bytes);
  maker.add("max.incremental.fetch.session.cache.slots", &o::max_incremental_fetch_session_cache_slots);
  maker.add("journal.file.bytes", &o::journal_file_bytes);
  maker.add("journal.files", &o::journal_files);
  maker.add("memory.bytes", &o::memory_bytes);
  maker.add("cache.bytes", &o::cache_bytes);
  maker.add("shutdown.timeout.ms", &o::shutdown_timeout_ms);
  maker.add("log.level", &o::log_level);
  maker.add("log.format", &o::log_format);
  maker.add("broker.rack", &o::rack);
  if (!options.rack.empty())
    maker.set("replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector");
  maker.set("node.id", std::to_string(options.node_id));
  maker.set("broker.id", std::to_string(options.node_id));
  maker.set("log.dir", options.data_directory);
  maker.set("log.dirs", options.data_directory);
  add_listener_settings(maker, options);
  if (!options.is_worker_only()) // Kafka has no such role
    maker.set("process.roles", options.is_broker() && options.is_controller() ? "broker,controller" : options.roles);
  maker.made.set.insert(options.broker_configs.begin(), options.broker_configs.end());
  return maker.made;
}

} // namespace troupe
