// Owns the actors through which clients reach a cluster by Kafka requests alone: a gateway and a request router.
#pragma once

#include "runtime/security/principal.hpp"
#include <troupe/cluster_access.hpp>

#include <memory>

namespace troupe::remote {

struct gateway_settings;

/// The actors terminate with the last copy.
class cluster_connection {
public:
  cluster_connection(caf::actor_system& system, gateway_settings settings);

  const cluster_access& access() const { return *access_; }

private:
  std::shared_ptr<const cluster_access> access_;
};

/// For clients inside a node. Every request, including produce and fetch, is authorized for `principal` by the broker
/// that serves it. `listener` is the node's native listener or its node_front.
cluster_connection connect_in_node(caf::actor_system& system, const caf::actor& listener,
                                   const security::principal& principal);
/// Likewise, with the client id that quotas and metrics see.
cluster_connection connect_in_node(caf::actor_system& system, const caf::actor& listener,
                                   const security::principal& principal, std::string client_id);

} // namespace troupe::remote
