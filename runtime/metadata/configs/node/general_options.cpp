// The options for a node's identity, its place in the cluster and its process.
#include "runtime/metadata/configs/node/option_rows.hpp"

namespace troupe::metadata::rows {

namespace {

constexpr node_row general_rows[] = {
    node_row{"node_id", integer, &node_options::node_id, 0, int32_max, "",
             "The node's id, unique within the cluster; \"hostname\" takes 2 from the host name kafka-2.",
             broker_view{identity}},
    node_row{"name", text, &node_options::name, 0, 0, "", "The node's name; defaults to n followed by its id."},
    node_row{"roles", choice, &node_options::roles, 0, 0, "both,controller,broker,worker",
             "Whether the node is a controller, a broker, both, or a worker that only runs actors. If only workers set "
             "it, the first 1, 3 or 5 other nodes are both and the rest are brokers."},
    node_row{
        "client_properties_file", text, &node_options::client_properties_file, 0, 0, "",
        "A Kafka client.properties with the credentials with which node, up, plan and apply connect to the cluster."},
    node_row{"file_directories", option_kind::list, &node_options::file_directories, 0, 0, "",
             "Directories that file_source and file_sink may use on this node; none by default."},
    node_row{"allowed_urls", option_kind::list, &node_options::allowed_urls, 0, 0, "",
             "URLs that built-in actors may use from this node, each with the paths below it: http://, https://, "
             "postgresql://USER@HOST/DATABASE and s3://. None by default."},
    node_row{"allow_scripts", boolean, &node_options::allow_scripts, 0, 0, "",
             "Whether this node runs actors of the type lua. Their scripts run in its process."},
    node_row{"rack", text, &node_options::rack, 0, 0, "",
             "The node's rack. A partition's replicas are spread across racks."},
    node_row{"data_directory", text, &node_options::data_directory, 0, 0, "",
             "Directory for the metadata log and the replicas; created if missing."},
    node_row{"extra_data_directories", option_kind::list, &node_options::extra_data_directories, 0, 0, "",
             "More directories for replicas, one for each disk. If one fails, only its replicas go offline."},
    node_row{"cordoned_log_dirs", option_kind::list, &node_options::cordoned_log_dirs, 0, 0, "",
             "Data directories that get no new replicas, or * for all of this broker's.", alterable},
    node_row{"admin_listener", text, &node_options::admin_listener, 0, 0, "",
             "Where health, metrics and the console are served over HTTP: auto (127.0.0.1:9644 if that is free), off, "
             "or HOST:PORT[,tls][,insecure]."},
    node_row{
        "admin_allowed_hosts", option_kind::list, &node_options::admin_allowed_hosts, 0, 0, "",
        "Host names that the node's HTTP listeners accept besides IP addresses and localhost, as a list or separated "
        "by commas; * accepts any. /metrics and /health accept every name."},
    node_row{
        "http_listener", text, &node_options::http_listener, 0, 0, "",
        "Where a broker serves actors and topics to applications over HTTP: off, or HOST:PORT[,tls][,insecure]. At "
        "the top of a cluster's file, further brokers on the same host take the next ports."},
    node_row{"http_allowed_origins", option_kind::list, &node_options::http_allowed_origins, 0, 0, "",
             "Origins such as https://shop.example.com whose web pages may use http_listener; none by default."},
    node_row{"http_connections_max", integer, &node_options::http_connections_max, 1, int32_max, "",
             "The most connections to http_listener, and at most a third of the limit on open files. More get 503."},
    node_row{"link_config_directory", text, &node_options::link_config_directory, 0, 0, "",
             "The directory with the client.properties files that cluster links may use, on every broker.", described},
    node_row{
        "schema_registry_listener", text, &node_options::schema_registry_listener, 0, 0, "",
        "Where the built-in schema registry is served over HTTP: off, or HOST:PORT[,tls][,insecure]. At the top of a "
        "cluster's file, further nodes on the same host take the next ports.",
        described},
    node_row{"schema_registry_url", text, &node_options::schema_registry_url, 0, 0, "",
             "Comma-separated URLs of an external schema registry, for the console and the command line."},
    node_row{"schema_registry_properties_file", text, &node_options::schema_registry_properties_file, 0, 0, "",
             "A properties file with the login and the certificates with which the console uses schema_registry_url."},
    node_row{"peer_listener", text, &node_options::peer_listener, 0, 0, "",
             "HOST:PORT for connections from other nodes. A non-loopback address requires TLS."},
    node_row{"join", text, &node_options::join, 0, 0, "",
             "Comma-separated peer listeners (HOST:PORT) of a running cluster for this broker to join. The existing "
             "nodes need no configuration change."},
    node_row{"cluster_id_prefix", text, &node_options::cluster_id_prefix, 0, 0, "",
             "Up to 12 letters and digits with which the cluster's id begins. A node with an empty disk joins no other "
             "cluster. `troupe init` draws it."},
    node_row{"existing_cluster_id", text, &node_options::existing_cluster_id, 0, 0, "",
             "The id of the running cluster that this file describes. A node with an empty disk then never forms a new "
             "cluster, and no node starts in another one."},
    node_row{"broker_session_timeout_ms", duration, &node_options::broker_session_timeout_ms, 100, 60 * 60 * 1000, "",
             "A broker that sends no heartbeat for this long is fenced. Under overload the controller waits longer.",
             broker_view{.access = read_only, .least_in_code = 1}},
    node_row{"broker_session_timeout_max_ms", duration, &node_options::broker_session_timeout_max_ms, 0, 60 * 60 * 1000,
             "",
             "The longest that the session timeout gets when heartbeats are late. At or below "
             "broker_session_timeout_ms, it does not grow."},
    node_row{
        "unclean_recovery_timeout_ms", duration, &node_options::unclean_recovery_timeout_ms, 0, 60 * 60 * 1000, "",
        "When all in-sync replicas of a partition have lost their write caches, the controller waits this long for "
        "the other replicas before it elects the longest log."},
    node_row{"broker_heartbeat_interval_ms", duration, &node_options::broker_heartbeat_interval_ms, 10, 10 * 60 * 1000,
             "", "The time between a broker's heartbeats to the controller.",
             broker_view{.access = read_only, .least_in_code = 1}},
    node_row{"replica_lag_time_max_ms", duration, &node_options::replica_lag_time_max_ms, 100, int64_max, "",
             "A follower that has not caught up for this long is removed from the ISR.",
             broker_view{.access = read_only, .least_in_code = 1}},
    node_row{"auto_leader_rebalance_enable", boolean, &node_options::auto_leader_rebalance_enable, 0, 0, "",
             "Move leadership back to preferred replicas automatically; the active controller's value applies.",
             described},
    node_row{"auto_balance", boolean, &node_options::auto_balance, 0, 0, "",
             "Move replicas to even out the brokers, and replace those of a lost broker; the active controller's value "
             "applies, as for broker_replace_after_ms and the balance_* options.",
             alterable},
    node_row{
        "broker_replace_after_ms", duration, &node_options::broker_replace_after_ms, 1'000, int64_max, "",
        "With auto_balance, the replicas of a broker that is fenced or sick for this long are recreated on others.",
        alterable},
    node_row{"balance_bytes_per_second", size, &node_options::balance_bytes_per_second, kib, int64_max, "",
             "The rate at which each broker copies existing data for automatic moves and drains.", alterable},
    node_row{"balance_moves_max", integer, &node_options::balance_moves_max, 1, 1'000, "",
             "How many partitions automatic moves and drains copy at the same time.", alterable},
    node_row{"balance_disk_percent_max", integer, &node_options::balance_disk_percent_max, 20, 100, "",
             "With auto_balance, replicas move off a broker whose disks are fuller than this.", alterable},
    node_row{"num_io_threads", integer, &node_options::num_io_threads, 0, 1024, "",
             "Threads that run partitions, coordinators and the controller; 0 uses one fewer than the available CPUs.",
             broker_view{.access = dynamic, .least_dynamic = 1}},
    node_row{"shutdown_timeout_ms", duration, &node_options::shutdown_timeout_ms, 1, 24 * 60 * 60 * 1000, "",
             "Time limit for a graceful shutdown after SIGTERM; the process then exits regardless.",
             broker_view{.access = read_only, .type = option_type::int64}},
    node_row{"log_level", choice, &node_options::log_level, 0, 0, "trace,debug,info,warning,error",
             "Minimum severity of logged messages.", alterable},
    node_row{"log_format", choice, &node_options::log_format, 0, 0, "text,json", "Format of log messages.", described},
    node_row{"advertised_peer_listener", text, &node_options::advertised_peer_listener, 0, 0, "",
             "HOST:PORT at which the other nodes reach this one, if that is not peer_listener."},
    node_row{"peer_connections", integer, &node_options::peer_connections, 0, 16, "",
             "TCP connections to each other node, which share the replication by partition. Two nodes use the lower "
             "of their values; 0 uses one for every four CPUs, at most 8."},
    node_row{"host_lookup_timeout_ms", duration, &node_options::host_lookup_timeout_ms, 0, int32_max, "",
             "How long a starting cluster node waits for the host names that it listens on to resolve."},
    node_row{"metrics_group_interval_ms", duration, &node_options::metrics_group_interval_ms, 100, 3'600'000, "",
             "How often the lag and state of this node's groups are sampled for /metrics."},
    node_row{"metrics_groups_max", integer, &node_options::metrics_groups_max, 0, 100'000, "",
             "Groups with their own label in /metrics; the rest are summed as _other."},
    node_row{"memory_bytes", size, &node_options::memory_bytes, 0, int64_max, "",
             "The node's memory budget for caches, buffers and queues, at least 128MiB; 0 selects three quarters "
             "of the cgroup's memory limit or, without one, a quarter of the machine's memory.",
             described},
    node_row{"admin_read_only", boolean, &node_options::admin_read_only, 0, 0, "",
             "Refuse every change made through the admin listener: the console can then only read."},
};

} // namespace

std::span<const node_row> general_options() noexcept { return general_rows; }

} // namespace troupe::metadata::rows
