// How a kind of resource takes part in `plan`, `apply` and `up`.
#pragma once

#include "config/topology.hpp"
#include "runtime/topology/change.hpp"
#include "runtime/topology/file_ownership.hpp"
#include "runtime/topology/state.hpp"

#include <troupe/admin.hpp>

#include <functional>
#include <vector>

namespace troupe::command {

struct step {
  topology::change change;
  /// Makes the change. It may refer to the admin client and the file, which outlive it.
  std::function<result<void>()> run;
  /// Takes the place of `run` in a dry run. If it is empty, the change needs Alter on the cluster.
  std::function<result<void>()> check = {};
};

/// For an operation that takes `is_dry_run`.
inline step make_step(topology::change change, const std::function<result<void>(bool)>& operation) {
  return {std::move(change), std::bind_front(operation, false), std::bind_front(operation, true)};
}

/// What every planner works with.
struct planning {
  admin_client& admin;
  const config::topology& file;
  const topology::desired_state& desired; ///< has the file's actors with their defaults
  topology::file_ownership& ownership;    ///< a planner removes only what the file has dropped
  bool prune = false;
  bool revokes = false; ///< dropped users, ACLs and quotas are removed even without `prune`
};

/// Compares the file with the cluster and changes nothing.
using resource_planner = result<std::vector<step>> (*)(const planning& plan);

} // namespace troupe::command
