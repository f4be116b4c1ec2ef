#define CAF_SUITE lasting_faults
#include "caf/test/unit_test.hpp"

#include "tests/simulation/checker_tests/play.hpp"

using namespace troupe;
using namespace troupe::simulation;
using namespace troupe::simulation::cluster;

namespace {

struct fixture {
  history report{false};
  play_disks disks;
  play_metadata metadata;
  cluster::checker_ptr availability = make_availability_checker(report, disks);
  cluster::checker_ptr stability = make_stability_checker(report, disks);
  const place where = play_metadata::where;

  fixture() {
    on(metadata.seen());
    on(fault_began{{node_id{1}}, 5'000, 8'000, 1, 2});
  }

  /// Whether all is well so far.
  template <class Event>
  bool on(const Event& event) {
    availability->on(event);
    stability->on(event);
    return !report.failed();
  }

  bool elect(std::int32_t leader, std::int32_t follower) {
    return on(metadata.replicas({node_id{leader}, node_id{follower}}));
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(lasting_fault_tests, fixture)

CAF_TEST(the wait for a write counts from the first attempt since the last acknowledgement) {
  on(write_wanted{where, 1'000});
  on(write_done{where, 5'000});
  on(write_wanted{where, 6'000});
  on(write_wanted{where, 9'000});
  CAF_CHECK(on(time_passed{11'000}));
  CAF_CHECK(!on(time_passed{11'001}));
  CAF_CHECK(report.result() == outcome::liveness);
}

CAF_TEST(a node may name a former leader only for a while) {
  elect(2, 3);
  on(time_passed{8'000});
  CAF_CHECK(on(leader_told{where, 0, 1, 0, 0, "client"}));
  on(time_passed{8'001});
  CAF_CHECK(on(leader_told{where, 1, 2, 0, 0, "client"}));
  CAF_CHECK(on(leader_told{where, 0, -1, 0, 0, "client"}));
  CAF_CHECK(!on(leader_told{where, 0, 1, 0, 0, "client"}));
}

CAF_TEST(a healthy broker is not fenced) { CAF_CHECK(!on(metadata.fenced(2))); }

CAF_TEST(an affected broker does not flap) {
  CAF_CHECK(on(metadata.fenced(1)));
  CAF_CHECK(on(metadata.registered(1, 10)));
  CAF_CHECK(!on(metadata.fenced(1)));
}

CAF_TEST(leaders do not flap) {
  CAF_CHECK(elect(2, 1));
  CAF_CHECK(elect(1, 2));
  CAF_CHECK(!elect(2, 1));
}

CAF_TEST(a settled cluster does not change) {
  on(cluster_settled{});
  CAF_CHECK(on(metadata.cleanup_policy("delete")));
  CAF_CHECK(!on(metadata.in_sync({node_id{1}, node_id{2}})));
}

CAF_TEST(the limits end with the healing) {
  on(write_wanted{where, 1'000});
  on(cluster_healed{});
  CAF_CHECK(on(time_passed{60'000}));
  CAF_CHECK(on(metadata.fenced(2)));
}

CAF_TEST(a topic that is created again has its own leader epochs) {
  elect(2, 3);
  on(metadata.created_again());
  on(time_passed{8'001});
  CAF_CHECK(on(leader_told{where, 0, 2, 0, 0, "client"}));
  CAF_CHECK(elect(3, 2));
  CAF_CHECK(!on(leader_told{where, 0, 2, 0, 0, "client"}));
}

CAF_TEST_FIXTURE_SCOPE_END()
