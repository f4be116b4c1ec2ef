// The planner for a topology's [[schema]] entries. A file that has never had any leaves the registry alone.
#pragma once

#include "cli/topology/reconcile.hpp"

namespace troupe::command {

/// Fills in steps, problems and warnings. Error: the registry could not be read.
result<reconciliation> plan_schemas(const planning& plan, const reconcile_options& options);

} // namespace troupe::command
