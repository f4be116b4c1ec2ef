// Runs the real commands that read the object store.
#pragma once

#include "cli/tier/upkeep_commands.hpp"
#include "tests/simulation/cluster/driver.hpp"

namespace troupe::simulation::cluster {

/// `troupe restore` of a whole cluster. If that finds damage, it is repeated with --skip-damaged, as the command
/// advises.
command_result restore_cluster(driver& runs, site& into, const std::string& source_id);
/// `troupe restore --topic --as`, from the cluster's own objects.
command_result restore_topic(driver& runs, site& at, const std::string& topic, const std::string& new_name);
std::string cluster_id_of(const site& one);
command_result repair_tiers(driver& runs, site& at);
/// The printed JSON has the plan.
command_result attach_tiers(driver& runs, site& at, command::kept_history keep,
                            const std::vector<std::string>& topics = {});
/// After a disaster. Only what the command names as left in the store, or as lost, is excused.
void choose_history(driver& runs, site& at, command::kept_history keep);
/// Reads the other histories as `tier verify` does.
void name_late_uploads(driver& runs, const site& at);
command_result clean_tiers(driver& runs, site& at);

} // namespace troupe::simulation::cluster
