// Accepts the connections of Kafka clients on one address, and tells them of newer views.
#pragma once

#include "actors/kafka/server/connection.hpp"

#include <optional>
#include <set>

#include <caf/all.hpp>

namespace troupe::kafka {

class connection_limits;

struct listener_settings {
  std::string host;
  std::uint16_t port = 0; ///< 0: the system chooses
  std::size_t connections_max = limits::connections_max;
  std::size_t descriptors_max = SIZE_MAX; ///< caps connections_max and a dynamic max.connections
  std::optional<net::tls_settings> tls{};
  std::optional<sasl_settings> sasl{};
  std::int64_t login_timeout_ms = 10'000;             ///< for TLS and SASL together
  std::shared_ptr<client_network> network{};          ///< null: the listener starts threads of its own
  std::shared_ptr<connection_limits> shared_limits{}; ///< null: no limits by address or rate
};

/// Starts to listen. The answer is the port, or an error that names the address.
struct open_listener {};

/// INTERNAL: connections that are still open are closed now.
struct drain_over {};
/// INTERNAL: clients are waiting to be accepted.
struct accept_ready {};

struct listener_state {
  static inline const char* name = "kafka_listener";

  listener_state() = default; // no aggregate: CAF would pass itself as the first member
  /// Closes the connections. They do not monitor the listener, since CAF takes linear time to remove a monitor.
  ~listener_state();

  listener_settings settings;
  session_environment environment;
  view_ptr view = std::make_shared<broker_view>();
  std::set<caf::actor> connections;
  std::uint64_t unreported_refusals = 0;
  std::optional<std::int64_t> refusals_reported_ns;
  net::tls_context_ptr tls;
  net::unique_socket socket;
  std::unique_ptr<net::socket_watch> watch; ///< null unless it listens
  bool out_of_descriptors = false;
  bool draining = false;
  bool security_changed = false;             ///< since the last tick
  std::shared_ptr<const isolation> isolated; ///< at the last tick
};

using listener_actor = caf::stateful_actor<listener_state>;

/// Handles open_listener (answers uint16_t), view_update. When it is told to exit, connections answer what is under
/// way, for a second at the most, and are closed.
caf::behavior kafka_listener(listener_actor* self, listener_settings settings, session_environment environment);

} // namespace troupe::kafka

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::kafka::open_listener)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::kafka::drain_over)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::kafka::accept_ready)
