// `troupe recover --keep` leaves its choice in the data directory. The node then runs `troupe tier attach` with it,
// which needs the leaders of a running cluster.
#pragma once

#include "cli/tier/upkeep_commands.hpp"
#include <troupe/node_options.hpp>

namespace troupe::command {

/// Without a choice, only additions are taken. Does nothing for a node without an object store.
result<void> store_recovery_choice(const config::node_options& node, operations::kept_history keep);
/// On a detached thread, if there is a choice. It counts for this start only.
void attach_in_background(const config::node_options& node, const connection_arguments& connection);

} // namespace troupe::command
