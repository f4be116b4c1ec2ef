// Decides which of the clusters in a store is the source of a restore.
#pragma once

#include "cli/restore/restore_plan.hpp"

namespace troupe::command {

/// `named` and `target` are empty if unknown. Error invalid_argument: the command line must change.
result<std::string> choose_source(std::vector<stored_cluster> clusters, const std::string& named,
                                  const std::string& target, const restore_choices& choices);

} // namespace troupe::command
