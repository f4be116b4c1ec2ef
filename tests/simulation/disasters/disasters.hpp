// The disasters. Except for a clone, each replaces a cluster by a successor, whose checks start afresh once an operator
// has brought it back. Only the conservation check goes on.
#pragma once

#include "tests/simulation/cluster/driver.hpp"

namespace troupe::simulation::cluster {

class disaster_course {
public:
  struct aftermath {
    bool has_restored_actor = false;
  };

  /// Takes the older copy of all disks, at one moment.
  disaster_course(driver& runs, site& victim, disaster kind);

  /// Returns when the successor serves, and has the plan's topics.
  aftermath strike();
  /// Starts the older copy beside the original, with the same store.
  site& start_clone();

private:
  using disk_list = std::vector<std::unique_ptr<test::simulated_file_system>>;

  void recover(site& next);
  void start_older_copy(site& next);
  void restore(site& next);
  void drop_recent_objects(std::int64_t struck_ms);
  /// Chooses a history if there is a store, and tells the conservation check. `image` is that of the surviving disks.
  void settle(site& next, census left, const metadata::metadata_image& image, bool keeps_store);
  /// The first of `left` has the recovered metadata.
  void start_in_any_order(site& next, const std::vector<member*>& left);
  void copy_disks();
  void start_afresh(site& next);

  driver& driver_;
  site& victim_;
  disaster kind_;
  disk_list older_;
  metadata::image_ptr older_image_;
  conservation::deletion_id first_deletion_ = 0; ///< after the copy
  std::set<place> elected_early_;
  aftermath result_;
};

void end_clone(driver& runs, site& clone);

} // namespace troupe::simulation::cluster
