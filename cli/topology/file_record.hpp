// The cluster's record of what a topology file has declared: reads it for a plan, explains it, and stores the changes.
#pragma once

#include "cli/topology/reconcile.hpp"
#include "cli/topology/resource_planner.hpp"

namespace troupe::command {

/// Fails if `--prune` or `--renamed-from` cannot work. Otherwise a record that cannot be read counts as none, and adds
/// a warning to `made` if that matters.
result<topology::file_ownership> read_ownership(admin_client& admin, const config::topology& file,
                                                const reconcile_options& options, reconciliation& made);

/// Makes the file an owner of the topics that belong to an actor which it has dropped or renamed. They can then be
/// pruned even after that actor is gone. Such a claim ends when another file begins to declare the actor.
result<void> claim_abandoned_topics(admin_client& admin, const config::topology& file,
                                    const topology::cluster_state& actual, topology::file_ownership& ownership);

/// Makes each step that changes a resource which another file declares need a confirmation.
void mark_changes_of_other_files(const planning& plan, std::vector<step>& steps);

/// Once all steps are planned: adds the notes on the file's entries, and sets `made.record_owners`.
void complete_ownership(admin_client& admin, topology::file_ownership ownership, const reconcile_options& options,
                        reconciliation& made);

} // namespace troupe::command
