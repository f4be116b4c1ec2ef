// Serves actors and topics to applications over plain HTTP: see docs/http-listener.md.
#pragma once

#include "actors/admin/admin_environment.hpp"
#include "actors/interface/metadata_messages.hpp"
#include "runtime/net/address.hpp"
#include "runtime/net/tls.hpp"

#include <set>

namespace troupe::http_listener {

struct listener_metrics {
  metrics::gauge connections;
  metrics::gauge streams;
  metrics::gauge waiting_requests;
  metrics::gauge memory_bytes;
  std::array<metrics::counter, 600> responses; ///< by status

  void collect(metrics::sink& to) const;
};

struct listener_settings {
  net::address address;
  std::optional<net::tls_settings> tls;
  bool requires_login = false;
  std::string allowed_hosts; ///< as for admin::is_own_host
  std::vector<std::string> allowed_origins;
  std::size_t connections_max = 0;
  std::size_t spare_connections = 0;
  std::function<std::size_t(const std::string& host)> connections_max_from;
  /// Of each pool: partial requests, small and large waiting requests, unsent responses, the records of streams, the
  /// large events that they are sending, and the clients of users and of streams.
  std::size_t pool_bytes = 0;
  std::chrono::milliseconds drain_time{};
  /// In the node's file. While one of them does not exist, a request for it gets 503 instead of 404.
  std::set<std::string> declared_topics;
  std::set<std::string> declared_actors;
  admin::admin_environment node;
  metadata_cache_actor cache;
  caf::actor native_listener;
  std::shared_ptr<listener_metrics> metrics = std::make_shared<listener_metrics>();
};

/// Starts to listen. The response is the port, or an error whose context is the reason.
struct open_listener {};
/// Closes the port, and terminates once the requests in flight have been answered, or after drain_time.
struct drain_listener {};

/// Starts the listener on a thread of its own. Errors: io_error if the thread cannot start.
result<caf::actor> spawn_http_listener(caf::actor_system& system, const listener_settings& settings);

} // namespace troupe::http_listener

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::http_listener::open_listener)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::http_listener::drain_listener)
