// Connects the clients inside a node to brokers. Every node has one, with or without a broker of its own.
//
//   this broker:     client <-> native_connection
//   another broker:  client <-> native_listener <-> peer link <-> native_listener <-> native_connection
//
// A peer is trusted to name its clients' principals, as it is trusted with the metadata.
#pragma once

#include "actors/interface/native_stream.hpp"
#include "actors/interface/peer_messages.hpp"
#include "actors/kafka/server/session.hpp"

namespace troupe::kafka {

/// This node's broker accepts streams from now on, until `views` terminates.
struct serve_streams {
  session_environment sessions;
  view_source views;
  view_ptr view;
};

/// Handles open_stream and serve_streams. `gate` is null on a standalone node.
caf::actor spawn_native_listener(caf::actor_system& system, node_id self, const peer_gate_actor& gate,
                                 const metadata_cache_actor& cache);

} // namespace troupe::kafka

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::kafka::serve_streams)
