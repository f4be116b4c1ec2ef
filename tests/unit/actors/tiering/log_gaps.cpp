// What cluster links see of records that a tiered log has lost.
#define CAF_SUITE log_gaps
#include "caf/test/unit_test.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/link/failback_gaps.hpp"
#include "runtime/tier/manifest.hpp"
#include "tests/unit/actors/tiering/tiered_cluster.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

/// Leaves the metadata as they were before the first upload.
void forget_uploads(admin_client& admin, const std::string& topic) {
  auto head = command::describe_tiers(admin, std::nullopt).value().topics.at(topic).partitions.at(0).head;
  auto state = tier::decode_head(head.view()).value();
  const auto previous = static_cast<std::int64_t>(state.sequence++);
  state.end = state.start;
  state.last_epoch = no_leader_epoch;
  wire::restore_topic_request request{topic};
  request.repairs = {{0, previous, tier::encode_head(state)}};
  CAF_REQUIRE(command::restore_topic(admin, std::move(request)));
}

} // namespace

CAF_TEST(a loss does not move the log start and the plan of a failback names it) {
  tiered_cluster cluster{1};
  cluster.start();
  cluster.create("t", {{1}}, tiered_cluster::tiered());
  cluster.write("t", 3);
  CAF_REQUIRE(cluster.evicts("t", 3));
  auto admin = cluster.admin();
  const links::loss_plan kept{.topics = {"t"}};
  CAF_CHECK(command::add_failback_gaps(admin, kept).value() == kept);

  forget_uploads(admin, "t");
  cluster.write("t", 1);
  CAF_REQUIRE(cluster.uploads("t", 4));
  CAF_CHECK_EQUAL(cluster.offset_for("t", list_offset::earliest), 0);
  CAF_CHECK(cluster.keys("t") == tiered_cluster::lines{"3"});
  const std::vector<links::loss> gap{{"t", 0, false, 0, 3, "this cluster has lost them"}};
  CAF_CHECK(command::add_failback_gaps(admin, kept).value().losses == gap);
  const links::loss_plan copied_again{.topics = {"t"}, .copied_again = {"t"}};
  CAF_CHECK(command::add_failback_gaps(admin, copied_again).value() == copied_again);

  cluster.store_faults().is_down = true;
  cluster.restart(1);
  CAF_CHECK(command::add_failback_gaps(admin, kept).value().warnings.at(0).starts_with("t could not be checked"));
}
