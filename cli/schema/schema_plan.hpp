// The planner for a topology's [[schema]] entries. A file that has never had any leaves the registry alone.
#pragma once

#include "cli/topology/reconcile.hpp"

namespace troupe::command {

/// Begins the line of a step that changes a subject's level.
constexpr std::string_view compatibility_detail = "compatibility: ";

/// Fills in steps, problems and warnings. Error: the registry could not be read.
result<reconciliation> plan_schemas(const planning& plan, const reconcile_options& options);

} // namespace troupe::command
