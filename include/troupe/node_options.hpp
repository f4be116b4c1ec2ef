// Everything that a node can be told, as plain values: what the parser produces and the node is built from.
// The members' initialisers are the defaults; runtime/metadata/configs/node declares the options that set them.
#pragma once

#include "runtime/base/limits.hpp"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace troupe::config {

/// An address that Kafka clients may connect to.
struct listener_options {
  std::string host = "127.0.0.1";
  std::uint16_t port = 9092;
  /// What clients are told to connect to; empty or 0 is the listener's own host or port.
  std::string advertised_host;
  std::uint16_t advertised_port = 0;
  /// Whoever can reach the address can read and write everything: said by name, or it stays on loopback.
  bool insecure = false;
  /// Clients are told the other brokers' listeners of the same name. Empty: named after the protocol.
  std::string name{};
  // Empty: the node's value applies. See effective_listeners().
  std::string protocol{}; ///< "PLAINTEXT", "SSL", "SASL_PLAINTEXT" or "SASL_SSL"
  std::string ssl_certificate_file{};
  std::string ssl_key_file{};
  std::string ssl_ca_file{};
  std::string ssl_client_auth{};
  std::string ssl_keystore_password{};
  std::string ssl_key_password{};
  std::string ssl_truststore_password{};

  bool operator==(const listener_options&) const = default;
};

/// The peer listener of a node, for the other nodes of its cluster.
struct peer_endpoint {
  std::int32_t node_id = 0;
  std::string host;
  std::uint16_t port = 0;

  bool operator==(const peer_endpoint&) const = default;
};

/// Of a topic that does not say, where there are as many brokers.
constexpr std::int32_t replicas_by_default = 3;

struct node_options {
  std::int32_t node_id = 1;
  /// Parsing gives a node without a name "n" and its id.
  std::string name = "n1";
  /// "both", "controller", "broker" or "worker": see is_controller() and is_broker().
  std::string roles = "both";
  /// Empty: none.
  std::string rack;
  std::string data_directory = "./troupe-data";
  /// Never empty after parsing, but for a node that is only a controller.
  std::vector<listener_options> listeners{listener_options{}};

  /// Where health, metrics and the dashboard are served: see parse_admin_listener. Empty is not allowed.
  std::string admin_listener = "auto";

  // --- the cluster ---
  /// "HOST:PORT", where the other nodes connect to; empty for a node that is alone.
  std::string peer_listener;
  /// "HOST:PORT,HOST:PORT": peer listeners of nodes by which this one, in nobody's file, joins a cluster that runs.
  /// Empty: it is one of those that found it.
  std::string join;
  /// The controllers of the cluster, itself included where it is one, by id; empty for a node that is alone. Derived
  /// from the file of a cluster: no option of their own.
  std::vector<peer_endpoint> voters;
  /// All nodes of the file, itself included, by id. Derived as well.
  std::vector<peer_endpoint> peers;
  /// A broker whose heartbeats the controller misses for so long is fenced.
  std::int64_t broker_session_timeout_ms = 1'500;
  std::int64_t broker_heartbeat_interval_ms = 250;
  /// A replica that lives, but has not caught up for so long leaves the in-sync set.
  std::int64_t replica_lag_time_max_ms = 10'000;
  /// Whether preferred replicas become leaders again without being asked, while this node is the active controller.
  bool auto_leader_rebalance_enable = true;
  /// PEM files for the connections between nodes: all three, or none of them.
  std::string tls_ca_file;
  std::string tls_certificate_file;
  std::string tls_key_file;

  // --- defaults of topics, under Kafka's names; a topic's own configuration goes before them ---
  bool auto_create_topics_enable = true;
  std::int32_t num_partitions = 1;
  std::int32_t default_replication_factor = 1;
  /// The user gave no default_replication_factor, so it rises to replicas_by_default as brokers join.
  bool default_replication_factor_grows = false;
  /// 0 is a majority of the replicas.
  std::int32_t min_insync_replicas = 0;
  /// -1 keeps everything.
  std::int64_t log_retention_ms = 7ll * 24 * 60 * 60 * 1000;
  /// -1 keeps everything.
  std::int64_t log_retention_bytes = -1;
  std::int64_t log_segment_bytes = 1ll * limits::gib;
  std::int64_t log_roll_ms = 7ll * 24 * 60 * 60 * 1000;
  std::int64_t log_index_interval_bytes = 4 * limits::kib;
  std::int64_t message_max_bytes = 1'048'588;
  /// "CreateTime" or "LogAppendTime".
  std::string log_message_timestamp_type = "CreateTime";
  /// How far a record's own time may lie behind or ahead of the node's.
  std::int64_t log_message_timestamp_before_max_ms = INT64_MAX;
  std::int64_t log_message_timestamp_after_max_ms = 60ll * 60 * 1000;

  // --- the node ---
  std::int64_t log_retention_check_interval_ms = 5ll * 60 * 1000;
  /// Memory for the keys of a log while it is compacted.
  std::int64_t log_cleaner_dedupe_buffer_size = 128 * limits::mib;
  /// An idempotent producer that is silent for so long is forgotten.
  std::int64_t producer_id_expiration_ms = 24ll * 60 * 60 * 1000;
  // Groups, under Kafka's names.
  std::int64_t group_initial_rebalance_delay_ms = 3'000;
  std::int64_t group_min_session_timeout_ms = 6'000;
  std::int64_t group_max_session_timeout_ms = 30ll * 60 * 1000;
  std::int32_t group_max_size = limits::connections_max;
  std::int64_t offset_metadata_max_bytes = 4 * limits::kib;
  std::int32_t offsets_retention_minutes = 7 * 24 * 60;
  std::int64_t offsets_retention_check_interval_ms = 10ll * 60 * 1000;
  std::int32_t offsets_topic_num_partitions = 50;
  std::int32_t offsets_topic_replication_factor = 3;
  std::int32_t connections_max = limits::connections_max;
  std::int64_t connections_max_idle_ms = 10ll * 60 * 1000;
  std::int64_t socket_request_max_bytes = limits::frame_max_bytes;
  std::int64_t fetch_max_bytes = limits::fetch_max_bytes;
  std::int32_t max_incremental_fetch_session_cache_slots = 1'000;
  std::int64_t journal_file_bytes = limits::journal_file_size_bytes;
  std::int32_t journal_files = limits::journal_files_max;
  /// Records kept in memory; 0: what memory_bytes leaves free.
  std::int64_t cache_bytes = 0;
  /// From SIGTERM to the end of the process, whatever is left to do.
  std::int64_t shutdown_timeout_ms = 30'000;
  /// "trace", "debug", "info", "warning" or "error".
  std::string log_level = "info";
  /// "text" or "json".
  std::string log_format = "text";

  /// The user gave offsets_topic_replication_factor. An explicit factor is honoured; the default grows as brokers join.
  bool offsets_topic_replication_factor_is_set = false;
  /// Host names that the admin listener accepts besides IP addresses and localhost, on routes other than /metrics and
  /// /health; "*" accepts any. After parsing: lower case, separated by commas, without spaces or ports.
  std::string admin_allowed_hosts;
  bool delete_topic_enable = true;
  /// The largest random time that is subtracted from log_roll_ms for a segment.
  std::int64_t log_roll_jitter_ms = 0;
  /// Kafka's broker configs that were given and have no member of their own, such as {"log.retention.hours", "24"}.
  /// Where a member has the same setting in another unit, parsing has converted the value into it as well.
  std::vector<std::pair<std::string, std::string>> broker_configs;
  /// A Kafka client.properties with the credentials with which the file is applied.
  std::string client_properties_file;
  /// The directories that file actors may use, separated by commas. Empty: none.
  std::string file_directories;
  std::int64_t group_consumer_session_timeout_ms = 45'000;
  std::int64_t group_consumer_min_session_timeout_ms = 45'000;
  std::int64_t group_consumer_max_session_timeout_ms = 60'000;
  std::int64_t group_consumer_heartbeat_interval_ms = 5'000;
  std::int64_t group_consumer_min_heartbeat_interval_ms = 5'000;
  std::int64_t group_consumer_max_heartbeat_interval_ms = 15'000;
  std::int32_t group_consumer_max_size = limits::connections_max;
  std::string group_consumer_assignors = "uniform,range";
  std::string group_consumer_migration_policy = "bidirectional";
  std::int64_t transaction_max_timeout_ms = 15ll * 60 * 1000;
  std::int64_t transactional_id_expiration_ms = 7ll * 24 * 60 * 60 * 1000;
  std::int32_t transaction_state_log_num_partitions = 50;
  std::int32_t transaction_state_log_replication_factor = 3;
  bool transaction_state_log_replication_factor_is_set = false;

  // --- authentication and authorization: docs/security.md ---
  bool authorizer_enable = false;
  /// Without this, `authorizer_enable = false` is only the default: the node enforces ACLs if the cluster does.
  bool authorizer_enable_is_set = false;
  std::string super_users;
  bool allow_everyone_if_no_acl_found = false;
  std::string native_principal = "User:native";
  std::string bootstrap_user;
  std::string bootstrap_password_file;
  std::string ssl_principal_mapping_rules = "DEFAULT";
  std::string sasl_enabled_mechanisms = "SCRAM-SHA-256,SCRAM-SHA-512,PLAIN";
  std::string sasl_oauthbearer_jwks_endpoint_url;
  std::string sasl_oauthbearer_jwks_ca_file;
  std::int64_t sasl_oauthbearer_jwks_endpoint_refresh_ms = 3'600'000;
  std::string sasl_oauthbearer_expected_issuer;
  std::string sasl_oauthbearer_expected_audience;
  std::string sasl_oauthbearer_sub_claim_name = "sub";
  std::int32_t sasl_oauthbearer_clock_skew_seconds = 30;
  std::string audit_log_file;
  std::int64_t audit_log_file_bytes = 64 * limits::mib;

  // --- client connections ---
  /// 0: derived from the CPUs that the process may use.
  std::int32_t num_network_threads = 0;
  std::int32_t num_io_threads = 0;
  std::string security_protocol = "PLAINTEXT";
  /// PEM files; empty: the peers' files.
  std::string ssl_certificate_file{};
  std::string ssl_key_file{};
  std::string ssl_ca_file{};
  /// "none", "requested" or "required".
  std::string ssl_client_auth = "none";
  std::int64_t connections_max_reauth_ms = 0;
  std::int64_t connection_authentication_timeout_ms = 10'000;
  std::int64_t connection_failed_authentication_delay_ms = 100;
  std::int64_t sasl_server_max_receive_size = 512 * limits::kib;
  std::int32_t max_connections_per_ip = INT32_MAX;
  std::string max_connections_per_ip_overrides{};

  // --- share groups: docs/queues.md ---
  std::int64_t group_share_session_timeout_ms = 45'000;
  std::int64_t group_share_min_session_timeout_ms = 45'000;
  std::int64_t group_share_max_session_timeout_ms = 60'000;
  std::int64_t group_share_heartbeat_interval_ms = 5'000;
  std::int64_t group_share_min_heartbeat_interval_ms = 5'000;
  std::int64_t group_share_max_heartbeat_interval_ms = 15'000;
  std::int64_t group_share_record_lock_duration_ms = 30'000;
  std::int64_t group_share_min_record_lock_duration_ms = 15'000;
  std::int64_t group_share_max_record_lock_duration_ms = 60'000;
  std::int32_t group_share_delivery_count_limit = 5;
  std::int32_t group_share_min_delivery_count_limit = 1;
  std::int32_t group_share_max_delivery_count_limit = 10;
  std::int32_t group_share_partition_max_record_locks = 2'000;
  std::int32_t group_share_min_partition_max_record_locks = 100;
  std::int32_t group_share_max_partition_max_record_locks = 4'000;
  std::int32_t group_share_max_size = 200;
  std::int32_t group_share_max_share_sessions = 2'000;

  // --- deployment and resources: docs/options.md ---
  std::string advertised_peer_listener{};
  std::int64_t host_lookup_timeout_ms = 60'000;
  std::int64_t metrics_group_interval_ms = 15'000;
  std::int32_t metrics_groups_max = 500;
  std::int64_t memory_bytes = 0;
  bool allow_insecure_listeners = false;
  std::int32_t max_connection_creation_rate = INT32_MAX;
  std::int32_t log_cleaner_threads = 1;
  std::int64_t log_cleaner_io_max_bytes_per_second = INT64_MAX;
  bool admin_read_only = false;

  // --- key stores and wildcard addresses: docs/listeners.md ---
  std::string ssl_keystore_password{};
  std::string ssl_key_password{};
  std::string ssl_truststore_password{};
  /// As in Kafka, Kafka and peer listeners on 0.0.0.0 take IPv6 too. Set by Kafka's `listeners` outside TOML.
  bool wildcards_accept_ipv6 = false;

  // --- automatic balancing: docs/self-healing.md ---
  bool auto_balance = false;
  std::int64_t broker_replace_after_ms = 15ll * 60 * 1000;
  std::int64_t balance_bytes_per_second = 32 * limits::mib;
  std::int32_t balance_moves_max = 16;
  std::int32_t balance_disk_percent_max = 85;

  /// Directories for replicas besides data_directory, separated by commas. See data_directories_of().
  std::string extra_data_directories{};

  // --- overload: docs/self-healing.md ---
  std::int64_t broker_session_timeout_max_ms = 9'000;

  /// A disk whose synced writes keep taking longer is sick; 0: none is too slow.
  std::int64_t slow_disk_ms = 200;
  /// No roles were given, and the node is a broker only because it joins or its file has enough controllers.
  bool is_spare_controller = false;

  // --- the background scan: docs/self-healing.md ---
  std::int64_t log_scan_interval_ms = 7ll * 24 * 3600 * 1000;
  std::int64_t log_scan_bytes_per_second = 8 * limits::mib;

  // --- the object store: docs/tiered-storage.md ---
  std::string object_store{}; ///< empty: there is none
  std::string object_store_endpoint{};
  std::string object_store_region{};
  std::string object_store_addressing = "auto";
  std::string object_store_ca_file{};
  std::string object_store_credentials = "auto";
  std::string object_store_credentials_file{};
  std::string object_store_encryption = "bucket";
  std::string object_store_kms_key{};
  std::int64_t object_store_timeout_ms = 30'000;
  std::int64_t remote_upload_interval_ms = 5ll * 60 * 1000;
  std::int64_t remote_object_bytes = 64 * limits::mib;
  bool remote_backup_users = false;
  std::int64_t remote_deletion_delay_ms = 86'400'000;

  // --- schemas: docs/schemas.md ---
  std::string schema_registry_listener = "off"; ///< see registry_address()
  std::string schema_registry_url{};            ///< of an external registry; empty: there is none
  std::string schema_registry_properties_file{};

  // --- cluster links: docs/cluster-links.md ---
  std::string link_config_directory{}; ///< empty: links cannot use files

  // --- write caching: docs/write-caching.md ---
  std::int64_t unclean_recovery_timeout_ms = 30'000;

  // --- data directories: docs/disks.md ---
  std::string cordoned_log_dirs{}; ///< separated by commas, or *

  // --- streams groups: docs/consumer-groups.md#streams-groups ---
  std::int64_t group_streams_session_timeout_ms = 45'000;
  std::int64_t group_streams_min_session_timeout_ms = 45'000;
  std::int64_t group_streams_max_session_timeout_ms = 60'000;
  std::int64_t group_streams_heartbeat_interval_ms = 5'000;
  std::int64_t group_streams_min_heartbeat_interval_ms = 5'000;
  std::int64_t group_streams_max_heartbeat_interval_ms = 15'000;
  std::int64_t group_streams_initial_rebalance_delay_ms = 3'000;
  std::int32_t group_streams_max_size = 10'000;
  std::int32_t group_streams_num_standby_replicas = 0;
  std::int32_t group_streams_max_standby_replicas = 2;
  std::string group_streams_rack_aware_assignment_tags{}; ///< separated by commas

  // --- containers: docs/containers.md ---
  bool allow_insecure_peers = false;
  bool allow_insecure_console = false;
  /// sasl_enabled_mechanisms was set, so an insecure listener offers all of them, even PLAIN.
  bool names_sasl_mechanisms = false;
  /// Names and passwords from JAAS or an image's variables. They are created as bootstrap_user is.
  std::vector<std::pair<std::string, std::string>> bootstrap_users{};

  // --- built-in actors: docs/builtin-actors.md ---
  std::string allowed_urls{}; ///< separated by commas; empty: http actors may call none

  std::int32_t peer_connections = 0; ///< 0: depends on the CPUs

  std::string existing_cluster_id{}; ///< empty: the node may form a new cluster

  // --- scripts: docs/scripts.md ---
  bool allow_scripts = false;

  std::string journal_directory{}; ///< empty: each journal is in its data directory

  // --- HTTP for applications: docs/http-listener.md ---
  std::string http_listener = "off";  ///< see http_address()
  std::string http_allowed_origins{}; ///< separated by commas
  std::int32_t http_connections_max = 10'000;

  std::string cluster_id_prefix{}; ///< empty: a new cluster may have any id, and an empty node joins any cluster

  bool is_worker_only() const { return roles == "worker"; }
  bool is_controller() const { return roles != "broker" && !is_worker_only(); }
  bool is_broker() const { return roles != "controller" && !is_worker_only(); }
  bool joins() const { return !join.empty(); }
  const std::string& advertised_peer() const {
    return advertised_peer_listener.empty() ? peer_listener : advertised_peer_listener;
  }
  bool has_schema_registry() const { return schema_registry_listener != "off"; }
  bool has_http_listener() const { return http_listener != "off"; }
  bool has_tls() const { return !tls_ca_file.empty(); }
  bool allows_remote_peers() const { return has_tls() || allow_insecure_peers; }

  bool operator==(const node_options&) const = default;
};

} // namespace troupe::config
