// The census at a disaster: what is left of a cluster, and which of its objects each way back can reach.
#pragma once

#include "tests/simulation/cluster/driver.hpp"

namespace troupe::simulation::cluster {

/// The disks of these nodes, before they start, and the heads. `image` is the metadata on those disks.
census survivors_with_disks(driver& runs, const site& victim, const std::vector<member*>& nodes,
                            const metadata::metadata_image& image);
/// The objects that `image` leads to. Call it once the victim's last removals have reached the store.
void add_surviving_commits(driver& runs, const site& victim, const metadata::metadata_image& image, census& into);
/// When every disk is lost.
census survivors_in_store(driver& runs, const site& victim);

} // namespace troupe::simulation::cluster
