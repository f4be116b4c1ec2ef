// Runs the core for a client, under this broker's security rules.
#pragma once

#include "actors/registry/call.hpp"
#include "actors/registry/job_queue.hpp"
#include "actors/security/node_security.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/registry/registry.hpp"

namespace troupe::registry {

/// The leader authorizes, because a node without Kafka listeners need not know the cluster's rules.
struct evaluator {
  std::shared_ptr<const security::node_security> security;
  bool requires_login = false;
  std::shared_ptr<job_queue> jobs;

  /// Thread-safe. See request_rules for `read_only_reason`.
  decision decide(const registry_state& state, const metadata::metadata_image& image, const user_call& call,
                  std::string read_only_reason = {}) const;
  /// Runs `job` at once if the request is quick, and otherwise on another thread. Fails the call if none is available.
  void run(const pending_ptr& pending, std::function<void()> job) const;
  void audit_change(const user_call& call) const;
};

} // namespace troupe::registry
