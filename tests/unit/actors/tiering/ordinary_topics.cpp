// The backups of topics with the default configs, on whole nodes.
#define CAF_SUITE ordinary_topics
#include "caf/test/unit_test.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "tests/unit/actors/tiering/tiered_cluster.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

bool backs_up(tiered_cluster& cluster, std::int64_t end) {
  return cluster.eventually([&] {
    auto admin = cluster.admin();
    auto overview = admin_requests::describe_tiers(admin, std::nullopt);
    return overview && overview->topics.contains("t") && overview->topics.at("t").partitions[0].state.end_offset == end;
  });
}

} // namespace

CAF_TEST(producers and elections do not wait for a store that is down) {
  tiered_cluster cluster{3};
  cluster.start();
  cluster.create("t", {{1, 2, 3}}, {});
  cluster.write("t", 3);
  CAF_REQUIRE(backs_up(cluster, 3));
  cluster.store_faults().is_down = true;
  cluster.write("t", 3);
  cluster.node(1).process.crash();
  cluster.write("t", 3);
  CAF_CHECK(cluster.has_all_records("t"));
  cluster.store_faults().is_down = false;
  cluster.restart(1);
  CAF_CHECK(backs_up(cluster, 9));
  CAF_CHECK_EQUAL(cluster.offset_for("t", list_offset::earliest_local), 0);
}

CAF_TEST(the only replica gets its records back after the loss of its disk) {
  tiered_cluster cluster{3};
  cluster.start();
  cluster.create("t", {{2}}, {});
  cluster.write("t", 5);
  CAF_REQUIRE(backs_up(cluster, 5));
  cluster.wipe(2);
  CAF_REQUIRE(cluster.elects("t", 2));
  cluster.write("t", 2);
  CAF_CHECK(cluster.has_all_records("t"));
}
