// Runs the real commands that read the object store.
#pragma once

#include "tests/simulation/cluster/driver.hpp"

namespace troupe::simulation::cluster {

/// `troupe restore` of a whole cluster. If that finds damage, it is repeated with --skip-damaged, as the command
/// advises.
command_result restore_cluster(driver& runs, site& into, const std::string& source_id);
/// `troupe restore --topic --as`, from the cluster's own objects.
command_result restore_topic(driver& runs, site& at, const std::string& topic, const std::string& new_name);
std::string cluster_id_of(const site& one);
command_result repair_tiers(driver& runs, site& at);
/// `tier status` and `tier clean` name the other histories, and so whatever the cluster itself does not have.
void give_up_other_histories(driver& runs, site& at);
command_result clean_tiers(driver& runs, site& at);

} // namespace troupe::simulation::cluster
