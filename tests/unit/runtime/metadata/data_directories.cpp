#define CAF_SUITE data_directories

#include "runtime/base/limits.hpp"
#include "runtime/metadata/partition_queries.hpp"
#include "tests/unit/runtime/metadata/balanced_cluster.hpp"

#include <caf/test/unit_test.hpp>

using namespace troupe;
using namespace troupe::metadata;

namespace {

constexpr std::int64_t gib = limits::gib;

struct four_brokers : balanced_cluster {
  four_brokers() : balanced_cluster(4, false) {}

  void add_sized(const std::string& name, std::int64_t size_bytes) {
    spread(name, {1});
    sizes[{name, partition_id{0}}] = size_bytes;
  }

  /// The sick directory holds the broker's replica of that topic.
  void sicken(int node, sickness_cause cause, const std::string& name) {
    run<fencing_reply>(report_sick_directories{
        node_id{node}, epoch_of(node), {cause, "/disk2"}, {{image().find_topic(name)->id, partition_id{0}}}});
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(data_directory_tests, four_brokers)

CAF_TEST(a drain starts only the moves that fit into one directory) {
  add_sized("a", 3 * gib);
  add_sized("b", 3 * gib);
  disks[2].room_bytes = disks[3].room_bytes = {2 * gib, 2 * gib};
  disks[4].room_bytes = {gib, 4 * gib};
  drain(1);
  pass(2);
  CAF_CHECK(first("a").adding == nodes({4}));
  CAF_CHECK_EQUAL(copied, 1U);
  CAF_CHECK(status().state == balancer_state::blocked);
}

CAF_TEST(a move whose target has lost its room gets another) {
  add_sized("a", 3 * gib);
  copies = false;
  drain(1);
  pass(2);
  CAF_REQUIRE(first("a").adding == nodes({2}));
  disks[2].room_bytes = {gib};
  pass(4);
  CAF_CHECK(first("a").adding == nodes({3}));
  fail_over();
  CAF_CHECK_EQUAL(first("a").move_bytes, 3 * gib);
}

CAF_TEST(a manual move that does not fit says so) {
  add_sized("a", 3 * gib);
  copies = false;
  disks[2].room_bytes = {gib};
  run<alter_reassignments_reply>(alter_reassignments{{{{"a", partition_id{0}}, nodes({2})}}});
  pass(3);
  CAF_CHECK(status().moves.at(0).obstacle.starts_with("it needs 3072 MiB, and no data directory of broker 2"));
  sizes.begin()->second = gib / 2;
  pass(1);
  CAF_CHECK_EQUAL(first("a").move_bytes, gib / 2);
  CAF_CHECK_EQUAL(status().moves.at(0).obstacle, "");
}

CAF_TEST(a cordoned broker keeps its replicas and gets no more) {
  spread("kept", {2});
  run<fencing_reply>(report_cordon{node_id{2}, epoch_of(2)});
  fail_over();
  create("t", 12, 2);
  CAF_CHECK(create("wide", 1, 4).what == errc::invalid_replication_factor);
  CAF_CHECK(spread("named", {2}).what == errc::invalid_replica_assignment);
  set("auto.balance", "true");
  drain(1);
  CAF_REQUIRE(settle());
  CAF_CHECK_EQUAL(replicas_on(2), 1);
}

CAF_TEST(a full broker gets a new partition only if it is needed) {
  run<fencing_reply>(report_room{node_id{2}, epoch_of(2), false});
  create("t", 8, 3);
  CAF_CHECK_EQUAL(replicas_on(2), 0);
  create("wide", 4, 4);
  CAF_CHECK(replicas_on(2) == 4 && preferred_on(2) == 0);
}

CAF_TEST(a replica in a hung directory steps aside and is replaced in time) {
  spread("sick", {1, 2, 3});
  spread("well", {1, 2, 3});
  sicken(1, sickness_cause::hung_disk, "sick");
  fail_over();
  CAF_CHECK(first("sick").isr == nodes({2, 3}));
  CAF_CHECK(is_too_sick_for_isr(image(), *image().find_broker(node_id{1}), first("sick")));
  set("auto.balance", "true");
  set("broker.replace.after.ms", "20000");
  pass(15);
  CAF_CHECK(copied == 0 && preferred_leaders_due(image()).empty());
  pass(15);
  CAF_CHECK(first("sick").replicas == nodes({4, 2, 3}));
  CAF_CHECK(first("well").leader == node_id{1} && first("well").isr.size() == 3);
}

CAF_TEST(slow directories on most brokers move nothing) {
  spread("t", {1, 2, 3, 4});
  for (int node : {1, 2, 3, 1, 2, 3})
    sicken(node, sickness_cause::slow_disk, "t");
  CAF_CHECK(first("t").leader == node_id{1} && first("t").isr.size() == 4);
}

CAF_TEST_FIXTURE_SCOPE_END()
