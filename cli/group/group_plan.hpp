// A topology's [[group]] entries.
#pragma once

#include "cli/topology/reconcile.hpp"

namespace troupe::command {

/// Configs that the file does not name are left alone, because workers and actors set some themselves.
result<reconciliation> plan_groups(admin_client& admin, const config::topology& file,
                                   const topology::cluster_state& actual, bool prune);

} // namespace troupe::command
