#define CAF_SUITE offline_replicas
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/metadata/helpers.hpp"

using namespace troupe;
using namespace troupe::metadata;

namespace {

struct reporting : controller_fixture {
  reporting() {
    for (int n : {1, 2, 3})
      add_broker(n);
    spread("t", {1, 2, 3});
  }

  void report(int node, replica_state state) {
    report_replicas what{node_id{node}, epoch_of(node), {{image().find_topic("t")->id, partition_id{0}, state}}};
    CAF_CHECK(run<fencing_reply>(what).what.code == errc::none);
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(offline_tests, reporting)

CAF_TEST(an offline replica stays out of the ISR until a new leader epoch) {
  report(1, replica_state::offline);
  CAF_CHECK(first("t").leader == node_id{2} && first("t").isr == nodes({2, 3}) && first("t").offline == nodes({1}));
  CAF_CHECK(alter("t", {1, 2, 3}).what.code == errc::ineligible_replica);
  CAF_CHECK(*decode_snapshot(encode_snapshot(image()).view()).value() == image());
  auto epoch = first("t").leader_epoch;
  report(1, replica_state::online);
  CAF_CHECK(first("t").leader_epoch > epoch && first("t").offline.empty());
  CAF_CHECK(alter("t", {1, 2, 3}).what.code == errc::none);
  report(1, replica_state::lost); // late
  CAF_CHECK(last.empty());
}

CAF_TEST(an offline replica leads again with its log but not without) {
  fence(3);
  report(2, replica_state::offline);
  report(1, replica_state::offline);
  CAF_CHECK(first("t").leader == no_leader && first("t").isr == nodes({1}) && first("t").elr == nodes({2}));
  run<elect_leaders_reply>(elect_leaders{election_kind::unclean, std::nullopt});
  CAF_CHECK(first("t").leader == no_leader);
  report(1, replica_state::lost);
  report(1, replica_state::online);
  CAF_CHECK(first("t").leader == no_leader);
  report(2, replica_state::online);
  CAF_CHECK(first("t").leader == node_id{2});
}

CAF_TEST(a replica that is reassigned away is no longer offline) {
  report(1, replica_state::offline);
  run<alter_reassignments_reply>(alter_reassignments{{{{"t", partition_id{0}}, nodes({2, 3})}}});
  CAF_CHECK(first("t").replicas == nodes({2, 3}) && first("t").offline.empty());
}

CAF_TEST_FIXTURE_SCOPE_END()
