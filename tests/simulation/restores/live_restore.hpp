// A restore into a cluster that is already running. It replaces the run's cluster by a source with a complete backup,
// so that every result is exact, and that one by the target.
//
// Meanwhile the target's topics are created, its actor starts, producers write, one broker's metadata lag, nodes fail,
// and the command is killed and repeated. Afterwards the actor's input may be deleted and restored in the same way.
//
// Besides the rules of restore_checker.hpp: the groups have their offsets, nothing is held any more, and the actor runs
// without being resumed.
#pragma once

#include "tests/simulation/cluster/driver.hpp"

namespace troupe::simulation::cluster {

void live_through_restore(driver& runs);

} // namespace troupe::simulation::cluster
