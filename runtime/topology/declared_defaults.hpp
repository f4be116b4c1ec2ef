// The defaults of the actors that a file declares, and what those actors do to the defaults of the cluster's others.
#pragma once

#include "runtime/topology/plan.hpp"

namespace troupe::topology {

/// Gives the declared actors their defaults; see actor_defaults.hpp. Call it once, after their traits are known.
void add_defaults(desired_state& desired, const cluster_state& actual = {});

/// Marks each change of an actor that is connected to one outside the file, if the file makes the stored defaults of
/// that one wrong.
void mark_outdated_defaults(const desired_state& desired, const cluster_state& actual, plan& planned);

/// Whether an actor of the file is renamed from this one.
bool is_former_name(const desired_state& desired, const std::string& actor);

} // namespace troupe::topology
