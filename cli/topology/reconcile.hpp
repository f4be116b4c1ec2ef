// The steps that make a running cluster match a topology file.
#pragma once

#include "cli/cluster/replica_placement.hpp"
#include "cli/schema/registry_access.hpp"
#include "cli/topology/resource_planner.hpp"
#include "runtime/topology/plan.hpp"

namespace troupe::command {

struct reconcile_options {
  topology::plan_scope scope = topology::plan_scope::everything;
  bool prune = false;
  /// Waits for the reassignments that a step has started.
  std::function<result<void>(const placement&)> await_moves = {};
  /// Waits until a drained broker is empty.
  std::function<result<void>(std::int32_t broker)> await_drain = {};
  registry_source registry = {};
  bool explains_discards = false; ///< adds what a change would discard to its details
  bool revokes = false;           ///< see planning
  std::string renamed_from = {};  ///< a former name or path of the file
};

struct reconciliation {
  std::vector<step> steps = {};
  config::mistakes problems = {};
  config::mistakes warnings = {};
  std::vector<std::string> existing_topics = {}; ///< of those that the file declares
  /// Stores what the file and its actors own. Call it before the steps, even if there are none, so that an
  /// interruption leaves nothing without its owner.
  std::function<result<void>()> record_owners = {};
};

/// Changes nothing. The arguments must outlive the steps.
result<reconciliation> reconcile(admin_client& admin, const config::topology& file, const reconcile_options& options);

} // namespace troupe::command
