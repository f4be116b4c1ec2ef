// Decides which of the clusters in a store is the source of a restore, and which of its snapshots.
#pragma once

#include "actors/operations/restore/restore_plan.hpp"
#include "actors/operations/tier/backup_reader.hpp"

namespace troupe::operations {

/// `named` and `target` are empty if unknown. Error invalid_argument: the command line must change.
result<std::string> choose_source(std::vector<stored_cluster> clusters, const std::string& named,
                                  const std::string& target, const restore_choices& choices);

/// The newest one, or for topics that are gone from that, the last one that describes them.
result<cluster_snapshot> choose_snapshot(objects::object_store& store, const std::string& cluster,
                                         const restore_choices& choices);

/// Fails if the chosen writer has left nothing in `source`.
result<void> check_writer(const backup& source, const restore_choices& choices);

/// What the choice of the snapshot and of the heads leaves out.
std::vector<std::string> choice_notes(const backup& source, const restore_choices& choices);

} // namespace troupe::operations
