// Reviews a plan for changes of inputs after which records are left unhandled, or are handled a second time.
#pragma once

#include "runtime/topology/plan.hpp"

#include <troupe/admin.hpp>

namespace troupe::command {

/// Marks an actor that loses an input in which records wait, or to which an actor writes. Also marks one that gains an
/// input, if its records may already have reached the same actor or topic by a way that the plan or an earlier one has
/// given up. An actor's offsets show its former inputs. A new output counts like new inputs.
result<void> review_changed_inputs(admin_client& admin, const topology::desired_state& desired,
                                   const topology::cluster_state& actual, topology::plan& planned);

/// For `troupe up` and a starting node, which leave out some changes of actors. Half of an edit could repeat records,
/// so this also marks each actor that is connected to such a one by topics.
void hold_partial_edits(const topology::desired_state& desired, const topology::cluster_state& actual,
                        topology::plan_scope scope, topology::plan& planned);
/// Whether that is why the step is marked. Its last detail then names the other actor.
bool depends_on_other_step(const topology::change& what);

} // namespace troupe::command
