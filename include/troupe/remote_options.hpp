// What a gateway to a cluster elsewhere can be told.
#pragma once

#include "runtime/base/limits.hpp"
#include <troupe/client_security.hpp>
#include <troupe/error.hpp>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::remote {

struct remote_options {
  /// HOST:PORT of some of the cluster's nodes. The others are learned from these.
  std::vector<std::string> servers{"127.0.0.1:9092"};
  /// The name under which the nodes see this client.
  std::string client_id = "troupe";
  std::int64_t connect_timeout_ms = 3'000;
  /// A node that does not answer for so long counts as lost, with all connections to it.
  std::int64_t request_timeout_ms = 30'000;
  std::int64_t reconnect_backoff_ms = 20;       ///< a quarter longer each time,
  std::int64_t reconnect_backoff_max_ms = 1000; ///< up to this
  /// How often the metadata of the clients' topics are asked for when nothing calls for it. It is at most a second
  /// while there is a producer or a topic pattern, or a topic or leader is missing. Each thousand partitions add a
  /// second.
  std::int64_t metadata_max_age_ms = 5'000;
  /// What may wait for its answer on one connection. Beyond it, partitions answer busy.
  std::size_t buffer_memory_bytes = 64 * limits::mib;
  /// TLS and SASL. security::read_client_properties() reads them from a Kafka client.properties file.
  troupe::security::client_security security{};
  /// How long the fetch of an idle consumer may wait at a broker. A broker that hangs is noticed after this time.
  std::int64_t fetch_max_wait_ms = 500;
};

/// Error invalid_argument: an option that is out of its range, named in the detail.
result<void> check(const remote_options& options);

} // namespace troupe::remote
