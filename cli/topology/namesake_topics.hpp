// Reviews a plan for existing topics that have the names of an actor's own, such as NAME-changelog.
#pragma once

#include "runtime/topology/plan.hpp"

#include <troupe/admin.hpp>

namespace troupe::command {

/// Marks the creation of an actor that would continue with the state of a former one.
result<void> mark_inherited_state(admin_client& admin, const topology::desired_state& desired,
                                  const topology::cluster_state& actual, topology::plan& planned);

/// Refuses windows whose NAME-failed is another topic, because their first late record would stop them.
void refuse_taken_letter_topics(admin_client& admin, const topology::desired_state& desired,
                                const topology::cluster_state& actual, topology::plan& planned);

/// A new actor gets the records in NAME-replay and NAME-repartition of a former one only together with its offsets or
/// state, and all its inputs.
result<void> refuse_foreign_records(admin_client& admin, const topology::desired_state& desired,
                                    const topology::cluster_state& actual, topology::plan& planned);

} // namespace troupe::command
