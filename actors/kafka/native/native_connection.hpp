// The broker's end of a native stream: hosts a session, so requests pass the same dispatch table as those of a socket.
#pragma once

#include "actors/interface/native_stream.hpp"
#include "actors/kafka/server/session.hpp"

namespace troupe::kafka {

class latest_view;

/// Exchanges stream frames with `client` and terminates with it. The caller forwards view updates.
caf::actor spawn_native_connection(caf::actor_system& system, session_environment environment, view_ptr view,
                                   const caf::actor& client);
/// The same, but the caller forwards only the updates that interrupt requests. The others are taken from `latest`.
caf::actor spawn_native_connection(caf::actor_system& system, session_environment environment, view_ptr view,
                                   const caf::actor& client, std::shared_ptr<const latest_view> latest);

} // namespace troupe::kafka
