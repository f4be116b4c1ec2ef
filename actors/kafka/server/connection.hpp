// One client connection: the actor between a socket and a session. It reads while the session wants input, writes what
// the session has ready, and closes when the client breaks a rule or goes quiet.
#pragma once

#include "actors/kafka/server/authenticator.hpp"
#include "actors/kafka/server/client_network.hpp"
#include "actors/kafka/server/session.hpp"
#include "runtime/net/socket.hpp"
#include "runtime/net/tls.hpp"

namespace troupe::kafka {

/// INTERNAL: the listener's heartbeat to its connections: look for clients and requests that take too long.
struct connection_tick {};
/// INTERNAL: a connection that paused reading checks whether it may go on.
struct connection_resume {};
/// INTERNAL: the node stops: read no more, answer the requests in flight, and close.
struct connection_drain {};

class latest_view;

struct connection_setup {
  net::accepted_socket client;
  std::shared_ptr<client_network> network;
  client_network::ticket ticket;
  net::tls_context_ptr tls; ///< null: plaintext
  std::optional<sasl_settings> sasl;
  std::int64_t login_timeout_ms = 0;
  std::int32_t delay_ms = 0; ///< before the first read, for the connection rate quota
  session_environment environment;
  view_ptr view;
  caf::actor_addr listener; ///< if set, the connection ends with it
};

caf::actor spawn_connection(caf::actor_system& system, connection_setup setup,
                            std::shared_ptr<const latest_view> latest);

/// What a connection with nothing to do need not be sent. Any message ends its sleep.
struct connection_sleep {
  std::atomic<std::int64_t> until_ns{0}; ///< it needs no connection_tick before then
  std::atomic<bool> is_idle{false};      ///< it has no request that a view_update could end
};

/// For a result of spawn_connection(), on any thread.
const connection_sleep& sleep_of(const caf::actor& connection);

} // namespace troupe::kafka

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::kafka::connection_tick)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::kafka::connection_resume)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::kafka::connection_drain)
