#define CAF_SUITE unclean_elections
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/metadata/helpers.hpp"

using namespace troupe;
using namespace troupe::metadata;

namespace {

/// Broker 1 had left the ISR and is down. Brokers 2 and 3 are back without their disks.
struct two_lost_disks : controller_fixture {
  two_lost_disks() {
    for (int n : {1, 2, 3})
      add_broker(n);
    spread("t", {3, 2, 1});
    spread("eager", {3, 2, 1}, {{"unclean.leader.election.enable", "true"}});
    for (int n : {1, 2, 3})
      fence(n);
    for (int n : {2, 3}) {
      run<register_broker_reply>(
          register_broker{node_id{n}, broker_incarnation{99}, {{"kafka", "127.0.0.1", 9092}}, {}});
      unfence(n);
    }
  }

  void report(int node, int last_epoch, std::int64_t end) {
    report_logs all{node_id{node}, epoch_of(node)};
    for (const auto* name : {"t", "eager"})
      all.logs.push_back({image().find_topic(name)->id, partition_id{0}, first(name).leader_epoch,
                          leader_epoch{last_epoch}, offset{end}});
    CAF_CHECK(run<fencing_reply>(all).what == errc::none);
  }

  errc elect() {
    const std::vector<named_partition> wanted{{"t", partition_id{0}}};
    return run<elect_leaders_reply>(elect_leaders{election_kind::unclean, wanted}).partitions.at(0).what.code;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(unclean_election_tests, two_lost_disks)

CAF_TEST(the election waits for every live replica and takes the one with records) {
  unfence(1);
  report(2, -1, 0);
  report(3, -1, 0);
  CAF_CHECK(elect() == errc::busy);
  report(1, 0, 100);
  CAF_CHECK(first("t").leader == no_leader);
  CAF_CHECK(elect() == errc::none);
  for (const auto* name : {"t", "eager"})
    CAF_CHECK(first(name).leader == node_id{1} && first(name).unclean_epoch == first(name).leader_epoch);
}

CAF_TEST(a silent replica is waited for from when it returns) {
  report(2, -1, 0);
  report(3, 0, 5);
  now_ms += 600'000;
  unfence(1);
  CAF_CHECK(elect() == errc::busy);
  now_ms += 30'000;
  CAF_CHECK(elect() == errc::none && first("t").leader == node_id{3});
}

CAF_TEST(a later epoch beats a longer log) {
  report(3, 0, 100);
  report(2, 1, 60);
  CAF_CHECK(elect() == errc::none);
  CAF_CHECK(first("t").leader == node_id{2} && first("eager").leader == node_id{2});
}

CAF_TEST(an empty log is elected by itself only after the others have had time to return ) {
  report(2, -1, 0);
  report(3, -1, 0);
  CAF_CHECK(first("eager").leader == no_leader);
  now_ms += 30'000;
  report(3, -1, 0);
  CAF_CHECK(first("eager").leader == node_id{3});
}

CAF_TEST_FIXTURE_SCOPE_END()
