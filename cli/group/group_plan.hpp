// A topology's [[group]] entries.
#pragma once

#include "cli/topology/reconcile.hpp"

namespace troupe::command {

/// Configs that the file does not name are left alone, because workers and actors set some themselves.
result<reconciliation> plan_groups(const planning& plan, const topology::cluster_state& actual);

/// Removes from `topics` the dead-letter topics of the groups that other files declare. A group that the caller may not
/// describe does not count.
result<void> spare_letter_topics(const planning& plan, std::set<std::string>& topics);

} // namespace troupe::command
