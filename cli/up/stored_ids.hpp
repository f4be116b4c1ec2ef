// Compares the nodes of a file with the cluster whose data is on this machine, before `up` starts any of them.
#pragma once

#include "config/topology.hpp"

namespace troupe::command {

/// The nodes that are numbered by their position, and would get the id or the data of another node.
config::mistakes check_stored_ids(const config::topology& file);

} // namespace troupe::command
