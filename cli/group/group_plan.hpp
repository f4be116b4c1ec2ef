// A topology's [[group]] entries.
#pragma once

#include "cli/topology/reconcile.hpp"

namespace troupe::command {

/// Configs that the file does not name are left alone, because workers and actors set some themselves.
result<reconciliation> plan_groups(const planning& plan, const topology::cluster_state& actual);

} // namespace troupe::command
