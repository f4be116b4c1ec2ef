// Moves an actor's state: to another number of instances, or to another name. The actor is paused meanwhile. Its state
// has to fit this process's memory, and moves in one transaction. After an interruption, call the function again.
#pragma once

#include "runtime/worker/rescale/rescale_plan.hpp"

#include <troupe/admin.hpp>

namespace troupe::operations {

struct rescale_report {
  std::int32_t instances_before = 0;
  std::int32_t instances = 0;
  std::size_t moved_entries = 0;
  std::size_t discarded_entries = 0;
  bool stays_paused = false;
  std::int64_t backlog = 0; ///< the offsets that the actor handles before any newer input
};

/// Adds partitions to the actor's topics, and takes each key's state to its home. `choices.instances` may be 0, for the
/// largest count that they have. The name may also be that of a stopped cluster::run().
/// A caller that has added partitions to an input passes the ends that it had just before.
result<rescale_report> rescale_actor(admin_client& admin, const std::string& name, worker::rescale_choices choices,
                                     bool only_checks = false, admin_client::topic_offsets former_ends = {});

/// The old changelog and repartition topic stay. Returns whether the actor stays paused.
result<bool> rename_actor(admin_client& admin, const std::string& from, const std::string& to, bool is_dry_run = false);

} // namespace troupe::operations
