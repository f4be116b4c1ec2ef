// One HTTP client: the actor between a socket and an http_session.
#pragma once

#include "actors/http/connection_tracker.hpp"
#include "actors/http/loop_actor.hpp"
#include "actors/http/site.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/net/socket.hpp"
#include "runtime/net/tls.hpp"

namespace troupe::http {

/// INTERNAL: from the server, once a second.
struct connection_tick {
  bool is_crowded = false;  ///< idle connections must make room
  bool is_draining = false; ///< the server is about to stop
};

/// INTERNAL: from the tracker. The request that is being read must give its memory to a newer one.
struct input_evicted {};

struct connection_setup {
  net::accepted_socket client;
  net::tls_context_ptr tls; ///< null: plain HTTP
  std::shared_ptr<site> served;
  const clock_port* clock = nullptr;
  http_limits limits;
  std::shared_ptr<connection_tracker> tracker; ///< knows the connection by its actor's id
  std::string refusal;                         ///< set for a spare connection
};

/// The connection closes at once when it is told to exit.
caf::actor spawn_connection(caf::actor_system& system, const char* name, const loop_ptr& loop, connection_setup setup);

} // namespace troupe::http

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::http::connection_tick)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::http::input_evicted)
