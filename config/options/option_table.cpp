#include "config/options/option_table.hpp"

#include <array>

namespace troupe::config {

namespace {

using enum option_kind;
using listener_row = option<listener_options>;
using cluster_row = option<cluster_options>;
using member_row = option<member_options>;
using topic_row = option<topic_entry>;

constexpr std::array listener_rows{
    listener_row{"host", text, &listener_options::host, 0, 0, "", "The address to listen on."},
    listener_row{"port", integer, &listener_options::port, 0, 65535, "",
                 "The port to listen on; 0 lets the system choose a free one."},
    listener_row{"advertised_host", text, &listener_options::advertised_host, 0, 0, "",
                 "The host advertised to clients, if different from host."},
    listener_row{"advertised_port", integer, &listener_options::advertised_port, 0, 65535, "",
                 "The port advertised to clients, if different from port."},
    listener_row{"insecure", boolean, &listener_options::insecure, 0, 0, "",
                 "Allow a non-loopback address without both TLS and client authentication."},
    listener_row{"name", text, &listener_options::name, 0, 0, "",
                 "Clients are told the other brokers' listeners of this name; defaults to the protocol."},
    listener_row{"protocol", text, &listener_options::protocol, 0, 0, "",
                 "PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL; defaults to security_protocol."},
    listener_row{"ssl_certificate_file", text, &listener_options::ssl_certificate_file, 0, 0, "",
                 "Overrides the node's ssl_certificate_file."},
    listener_row{"ssl_key_file", text, &listener_options::ssl_key_file, 0, 0, "", "Overrides the node's ssl_key_file."},
    listener_row{"ssl_ca_file", text, &listener_options::ssl_ca_file, 0, 0, "", "Overrides the node's ssl_ca_file."},
    listener_row{"ssl_client_auth", text, &listener_options::ssl_client_auth, 0, 0, "",
                 "Overrides the node's ssl_client_auth."},
    listener_row{"ssl_keystore_password", text, &listener_options::ssl_keystore_password, 0, 0, "",
                 "Overrides the node's ssl_keystore_password."},
    listener_row{"ssl_key_password", text, &listener_options::ssl_key_password, 0, 0, "",
                 "Overrides the node's ssl_key_password."},
    listener_row{"ssl_truststore_password", text, &listener_options::ssl_truststore_password, 0, 0, "",
                 "Overrides the node's ssl_truststore_password."},
};

constexpr std::int64_t highest_port = 65535;

constexpr std::array cluster_rows{
    cluster_row{"kafka_port", integer, &cluster_options::kafka_port, 1, highest_port, "",
                "Kafka port of the first node; further nodes on the same host use consecutive ports."},
    cluster_row{"peer_port", integer, &cluster_options::peer_port, 1, highest_port, "",
                "Peer port of the first node; further nodes on the same host use consecutive ports."},
    cluster_row{"admin_port", integer, &cluster_options::admin_port, 1, highest_port, "",
                "Admin HTTP port of the first node; further nodes on the same host use consecutive ports."},
    cluster_row{"tls_directory", text, &cluster_options::tls_directory, 0, 0, "",
                "Directory with ca.pem, node-ID.pem and node-ID.key from `troupe cert`; used by nodes that set no TLS "
                "files of their own."},
};

constexpr std::array member_rows{
    member_row{"id", integer, &member_options::id, 0, INT32_MAX, "",
               "The node's id; defaults to the number at the end of its name, or else its position in the file."},
    member_row{"host", text, &member_options::host, 0, 0, "", "Default host for all of this node's listeners."},
    member_row{"listen", text, &member_options::listen, 0, 0, "",
               "Shorthand for one Kafka listener: "
               "[PROTOCOL://]HOST:PORT[,name=NAME][,insecure][,advertised=HOST:PORT]. For several, use "
               "[[node.listeners]]."},
    member_row{"count", integer, &member_options::count, 1, 256, "",
               "Declares this many alike nodes with consecutive ids, each named with 'name' followed by its id."},
    member_row{"bind_host", text, &member_options::bind_host, 0, 0, "",
               "The listeners at 'host' listen at this address instead, and still advertise 'host'. \"::\" is every "
               "interface."},
};

constexpr std::array topic_rows{
    topic_row{"name", text, &topic_entry::name, 0, 0, "", "The topic's name."},
    topic_row{"partitions", integer, &topic_entry::partitions, 0, limits::partitions_per_topic_max, "",
              "Number of partitions; 0 uses num_partitions."},
    topic_row{"replication_factor", integer, &topic_entry::replication_factor, 0, 32767, "",
              "Replication factor; 0 uses default_replication_factor, which defaults to 3, or to the number of brokers "
              "if that is lower."},
};

} // namespace

std::span<const option<cluster_options>> cluster_option_table() noexcept { return cluster_rows; }

std::span<const option<member_options>> member_option_table() noexcept { return member_rows; }

std::span<const option<topic_entry>> topic_entry_table() noexcept { return topic_rows; }

std::span<const option<listener_options>> listener_option_table() noexcept { return listener_rows; }

} // namespace troupe::config
