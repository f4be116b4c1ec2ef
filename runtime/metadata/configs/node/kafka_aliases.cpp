// Kafka's other names for node options.
#include "runtime/metadata/configs/node/option_rows.hpp"

namespace troupe::metadata {

namespace rows {

namespace {

constexpr std::int64_t minute_ms = 60'000;
constexpr std::int64_t hour_ms = 60 * minute_ms;

constexpr kafka_alias alias_rows[] = {
    {"authorizer_class_name", "authorizer_enable", 0, 0,
     "Sets authorizer_enable if it names Kafka's StandardAuthorizer or AclAuthorizer."},
    {"broker_id", "node_id", 0, 0, "Sets node_id.", identity},
    {"broker_rack", "rack", 0, 0, "Sets rack.", read_only},
    {"log4j_root_loglevel", "log_level", 1, 0, "Sets log_level, unless that is given."},
    {"log_dir", "data_directory", 1, 0, "Sets data_directory, unless that or log.dirs is given.", identity},
    {"log_dirs", "data_directory", 0, 0,
     "Sets data_directory to the first directory, and extra_data_directories to the rest.", identity},
    {"log_retention_hours", "log_retention_ms", 2, hour_ms,
     "Sets log_retention_ms, unless that or log.retention.minutes is given; -1 keeps records forever.", read_only},
    {"log_retention_minutes", "log_retention_ms", 1, minute_ms,
     "Sets log_retention_ms, unless that is given; -1 keeps records forever.", read_only},
    {"log_roll_hours", "log_roll_ms", 1, hour_ms, "Sets log_roll_ms, unless that is given.", read_only},
    {"log_roll_jitter_hours", "log_roll_jitter_ms", 1, hour_ms, "Sets log_roll_jitter_ms, unless that is given.",
     read_only},
    {"max_connections", "connections_max", 0, 0, "Sets connections_max.", dynamic},
    {"process_roles", "roles", 0, 0, "Sets roles; \"broker,controller\" is both."},
    {"ssl_keystore_certificate_chain", "ssl_certificate_file", 0, 0, "Sets ssl_certificate_file to PEM text."},
    {"ssl_keystore_key", "ssl_key_file", 0, 0, "Sets ssl_key_file to PEM text."},
    {"ssl_keystore_location", "ssl_certificate_file", 0, 0,
     "Sets ssl_certificate_file: a store with the chain and the key."},
    {"ssl_truststore_certificates", "ssl_ca_file", 0, 0, "Sets ssl_ca_file to PEM text."},
    {"ssl_truststore_location", "ssl_ca_file", 0, 0, "Sets ssl_ca_file."},
};

} // namespace

} // namespace rows

std::span<const kafka_alias> kafka_aliases() noexcept { return rows::alias_rows; }

} // namespace troupe::metadata
