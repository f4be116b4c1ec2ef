// Runs the real operations that read the object store.
#pragma once

#include "actors/operations/restore/restore_request.hpp"
#include "actors/operations/tier/attachment.hpp"
#include "tests/simulation/cluster/driver.hpp"

namespace troupe::simulation::cluster {

template <class Plan>
struct operation_result {
  std::string problem; ///< empty if it succeeded
  Plan plan{};
};
using restore_result = operation_result<operations::restore_plan>;
using attach_result = operation_result<operations::attachment_plan>;

/// `troupe restore` of a whole cluster. If that finds damage, it is repeated with --skip-damaged, as the command
/// advises.
restore_result restore_cluster(driver& runs, site& into, const std::string& source_id);
/// `troupe restore --topic --as`, from the cluster's own objects.
restore_result restore_topic(driver& runs, site& at, const std::string& topic, const std::string& new_name,
                             bool is_deleted = false);
std::string cluster_id_of(const site& one);
bool is_in_a_snapshot(driver& runs, const topic_id& topic);
std::string repair_tiers(driver& runs, site& at);
/// Follows the advice for each leader whose log starts above the tiered end: a refill, or else `tier repair`.
void close_tier_gaps(driver& runs, site& at);
attach_result attach_tiers(driver& runs, site& at, operations::kept_history keep,
                           const std::vector<std::string>& topics = {});

struct chosen_history {
  std::set<std::string> kept_on_disks; ///< topics whose disks have records of their own, which rules out the store
  std::vector<operations::attachment_plan> plans;
};
/// After a disaster, which has left the metadata `surviving`.
chosen_history choose_history(driver& runs, site& at, operations::kept_history keep,
                              const metadata::metadata_image& surviving);
/// Shows the conservation check what the plan lists as lost, or as left in the store.
void check_listed_losses(driver& runs, const site& at, const operations::attachment_plan& plan);
/// Reads the other histories as `tier verify` does.
void name_late_uploads(driver& runs, const site& at);
/// The store loses a data object under the running cluster, and the operator repairs that. `read`: what it has served.
void lose_and_repair_object(driver& runs, site& at, const census& read);
std::string clean_tiers(driver& runs, site& at);

} // namespace troupe::simulation::cluster
