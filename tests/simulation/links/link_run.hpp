// The link's part in a run. It copies while the workloads run, also across disasters. After their audit it is promoted
// or failed over, and in some runs the clusters then fail back.
#pragma once

#include "tests/simulation/cluster/driver.hpp"

namespace troupe::simulation::cluster {

class link_life;

class linked_clusters {
public:
  explicit linked_clusters(driver& runs);
  ~linked_clusters();

  /// Changes the source, and creates, pauses, repairs or looks at the link.
  void step();
  void ensure_created();
  /// Resumes a link that was paused before it had created its first mirror topic.
  void ensure_started();
  void stop_clients();
  void expect_disaster();
  /// With the successor of one of the clusters.
  void go_on_after(const disaster_plan& disaster);
  void finish();
  std::uint64_t records_compared() const;

private:
  link_life& add_life(std::string name, site& source, site& mirror);
  void fail_back();

  driver& driver_;
  std::vector<std::unique_ptr<link_life>> lives_;
  link_life* forward_ = nullptr;
  std::int64_t producer_ids_ = 900'000;
  std::optional<std::int64_t> create_at_ms_;
};

} // namespace troupe::simulation::cluster
