// What an operator does to the primary cluster on an ordinary day, while faults strike.
#pragma once

#include "tests/simulation/cluster/driver.hpp"

namespace troupe::simulation::cluster {

class operator_steps {
public:
  explicit operator_steps(driver& runs) : driver_(runs) {}

  /// Takes a random step, or none.
  void step();
  /// Ends the drain, if there is one.
  void finish();

private:
  site& cluster() { return driver_.first(); }
  void drain();
  void change_config();
  /// Checks that the old log is kept until the replica is in sync, and no longer.
  void refill();
  void delete_group();
  /// With a store, it may then restore the topic under another name.
  void delete_topic();
  /// Restores a live topic under another name, and deletes that copy.
  void copy_topic();

  driver& driver_;
  std::optional<node_id> drained_;
  int count_ = 0; ///< for names
};

} // namespace troupe::simulation::cluster
