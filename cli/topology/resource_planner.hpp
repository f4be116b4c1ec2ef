// How a kind of resource takes part in `plan`, `apply` and `up`.
#pragma once

#include "config/topology.hpp"
#include "runtime/topology/change.hpp"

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

/// Compares the file with the cluster and changes nothing. Removals that it returns are run only with `prune`.
using resource_planner = result<std::vector<step>> (*)(admin_client& admin, const config::topology& file, bool prune);

} // namespace troupe::command
