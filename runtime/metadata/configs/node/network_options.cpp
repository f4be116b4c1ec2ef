// The options for client connections and requests.
#include "runtime/metadata/configs/node/option_rows.hpp"

namespace troupe::metadata::rows {

namespace {

constexpr node_row network_rows[] = {
    node_row{"num_network_threads", integer, &node_options::num_network_threads, 0, 256, "",
             "Threads that serve client connections; 0 uses half of the available CPUs, at most 16.",
             broker_view{.access = dynamic, .least_dynamic = 1}},
    node_row{"max_connections_per_ip", integer, &node_options::max_connections_per_ip, 0, int32_max, "",
             "Maximum number of Kafka client connections from one IP address.", alterable},
    node_row{"max_connections_per_ip_overrides", option_kind::list, &node_options::max_connections_per_ip_overrides, 0,
             0, "", "Exceptions to max_connections_per_ip, each as IP:COUNT.",
             broker_view{.access = dynamic, .type = option_type::text}},
    node_row{"connections_max", integer, &node_options::connections_max, 1, int32_max, "",
             "Maximum number of Kafka client connections to the node, capped by the open-file limit; further "
             "connections are closed."},
    node_row{"connections_max_idle_ms", duration, &node_options::connections_max_idle_ms, -1, int64_max, "",
             "Connections that are idle for this long are closed; -1: never.", described},
    node_row{"socket_request_max_bytes", size, &node_options::socket_request_max_bytes, 64 * kib,
             limits::frame_max_bytes, "", "The largest request that a client may send.", described},
    node_row{"fetch_max_bytes", size, &node_options::fetch_max_bytes, 1 * kib, limits::fetch_max_bytes, "",
             "Maximum size of a fetch response, even if the client requests more.", described},
    node_row{"max_incremental_fetch_session_cache_slots", integer,
             &node_options::max_incremental_fetch_session_cache_slots, 0, 1'000'000, "",
             "Maximum number of cached incremental fetch sessions; 0 disables them.", described},
    node_row{"max_connection_creation_rate", integer, &node_options::max_connection_creation_rate, 1, int32_max, "",
             "Kafka client connections that the node accepts per second; further ones wait.", alterable},
};

} // namespace

std::span<const node_row> network_options() noexcept { return network_rows; }

} // namespace troupe::metadata::rows
