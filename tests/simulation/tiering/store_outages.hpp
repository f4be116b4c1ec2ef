// The faults of the object store that the clusters of a run share.
#pragma once

#include "tests/simulation/cluster/stage.hpp"

namespace troupe::simulation::cluster {

constexpr std::int64_t late_put_max_ms = 15'000;

class store_outages {
public:
  store_outages(const tiering_plan& drawn, stage& on);

  /// Time has passed.
  void tick();
  void heal();
  void resume() { change_at_ms_ = 0; }

private:
  const tiering_plan& plan_;
  stage& stage_;
  random_source random_{stage_.random.next()};
  std::int64_t change_at_ms_ = 0;
};

} // namespace troupe::simulation::cluster
