// Replicas of a tiered partition share one local start, and a leader that lacks records says so.
#define CAF_SUITE log_gaps
#include "caf/test/unit_test.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/link/failback_gaps.hpp"
#include "actors/operations/link/log_reader.hpp"
#include "actors/operations/refill.hpp"
#include "actors/operations/replica_logs.hpp"
#include "actors/operations/tier/upkeep.hpp"
#include "runtime/tier/manifest.hpp"
#include "tests/simulation/disasters/bucket_view.hpp"
#include "tests/unit/actors/tiering/tiered_cluster.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

/// Leaves the metadata as they were before the first upload.
void forget_uploads(admin_client& admin, const std::string& topic) {
  auto head = admin_requests::describe_tiers(admin, std::nullopt).value().topics.at(topic).partitions.at(0).head;
  auto state = tier::decode_head(head.view()).value();
  const auto previous = static_cast<std::int64_t>(state.sequence++);
  state.end = state.start;
  state.last_epoch = no_leader_epoch;
  wire::restore_topic_request request{topic};
  request.repairs = {{0, previous, tier::encode_head(state)}};
  CAF_REQUIRE(admin_requests::restore_topic(admin, std::move(request)));
}

std::int64_t local_start_on(tiered_cluster& cluster, int broker) {
  auto admin = cluster.admin();
  return operations::describe_replica_logs(admin, {{"t", {partition_id{0}}}})[{"t", partition_id{0}, broker}]
      .start.value();
}

std::string problem_of(admin_client& admin) {
  return admin_requests::describe_tiers(admin, std::nullopt).value().topics.at("t").partitions.at(0).problem;
}

/// As `troupe tier repair --yes`. Returns why it refuses.
std::string repair(tiered_cluster& cluster, admin_client& admin) {
  const operations::upkeep_choices choices;
  const operations::opened_store store{std::make_shared<simulation::bucket_view>(cluster.runtime.store.bucket()),
                                       "file:///objects", admin.describe_cluster().value().id};
  const operations::upkeep run{choices, store, admin};
  const auto repairs = operations::plan_repairs(run).value();
  CAF_REQUIRE_EQUAL(repairs.size(), 1u);
  const auto done = operations::carry_out_repair(run, repairs.front());
  return done ? "" : done.error().detail;
}

} // namespace

CAF_TEST(a follower that is short of space moves the local start of all and turning tiering off keeps it) {
  tiered_cluster cluster{3};
  cluster.start();
  cluster.create("t", {{1, 2}},
                 {{"remote.storage.enable", "true"}, {"min.insync.replicas", "1"}, {"segment.bytes", "1048576"}});
  cluster.write("t", 3'000);
  CAF_REQUIRE(cluster.uploads("t", 3'000));
  cluster.runtime.advance(std::chrono::seconds{40});
  auto& disk = cluster.node(2).disk;
  disk.set_capacity(disk.used_bytes() + disk.used_bytes() / 20);
  CAF_REQUIRE(cluster.eventually([&] { return local_start_on(cluster, 2) > 0; }));
  disk.set_capacity(~std::uint64_t{0});
  cluster.runtime.advance(std::chrono::seconds{5});
  const auto start = local_start_on(cluster, 2);
  CAF_CHECK_EQUAL(local_start_on(cluster, 1), start);

  auto admin = cluster.admin();
  CAF_REQUIRE(admin.alter_configs({.name = "t"},
                                  {{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}}));
  CAF_REQUIRE(cluster.eventually([&] { return cluster.offset_for("t", list_offset::earliest) == start; }));
  cluster.store_faults().is_down = true;
  CAF_REQUIRE(admin.alter_configs({.name = "t"}, {{"remote.storage.enable", "true"}}));
  cluster.runtime.advance(std::chrono::seconds{2});
  cluster.node(1).process.crash();
  CAF_REQUIRE(cluster.eventually([&] { return cluster.partition(2, "t").leader_id == 2; }));
  cluster.store_faults().is_down = false;
  CAF_CHECK_EQUAL(std::ssize(cluster.keys("t")), 3'000 - start);
}

CAF_TEST(a follower keeps what its leader lacks and a repair sends the operator to it) {
  tiered_cluster cluster{3};
  cluster.start();
  auto configs = tiered_cluster::tiered();
  configs["min.insync.replicas"] = "1";
  cluster.create("t", {{1, 2}}, configs);
  cluster.node(1).store->refuses_puts = true;
  cluster.write("t", 3);
  cluster.node(2).process.crash();
  cluster.node(1).store->refuses_puts = false;
  CAF_REQUIRE(cluster.evicts("t", 3));
  auto admin = cluster.admin();
  forget_uploads(admin, "t");
  CAF_REQUIRE(cluster.eventually([&] { return problem_of(admin).starts_with("offsets 0 to 2 are neither"); }));
  CAF_CHECK(repair(cluster, admin).starts_with("broker 2 may have the records"));
  cluster.restart(2);
  CAF_REQUIRE(cluster.eventually([&] { return cluster.partition(1, "t").isr_nodes.size() == 2; }));
  CAF_CHECK(repair(cluster, admin).ends_with("`troupe cluster refill t --partition 0 --node 1`"));
  CAF_REQUIRE(operations::begin_refill(admin, {"t", partition_id{0}, 1}));
  CAF_CHECK(cluster.uploads("t", 3));
  CAF_CHECK(cluster.has_all_records("t"));
}

CAF_TEST(a loss does not move the log start and the plan of a failback names it) {
  tiered_cluster cluster{1};
  cluster.start();
  cluster.create("t", {{1}}, tiered_cluster::tiered());
  cluster.write("t", 3);
  CAF_REQUIRE(cluster.evicts("t", 3));
  auto admin = cluster.admin();
  const mirror::loss_plan kept{.topics = {"t"}};
  CAF_CHECK(operations::add_failback_gaps(admin, kept).value() == kept);

  forget_uploads(admin, "t");
  cluster.write("t", 1);
  cluster.runtime.advance(std::chrono::seconds{5});
  CAF_CHECK(problem_of(admin).starts_with("offsets 0 to 2 are neither"));
  operations::cluster_log_reader reader{admin, admin.describe_topic("t").value(), 1'000};
  CAF_CHECK(!reader.read(offset{0}, false));
  for (const auto objects = cluster.runtime.store.bucket().objects(); const auto& [key, content] : objects)
    if (key.ends_with(".data")) // or the repair would list it again
      cluster.node(1).store->remove({key}, [](const result<void>&) {});
  cluster.runtime.advance(std::chrono::seconds{1});
  CAF_REQUIRE_EQUAL(repair(cluster, admin), "");
  CAF_REQUIRE(cluster.uploads("t", 4));
  CAF_CHECK_EQUAL(cluster.offset_for("t", list_offset::earliest), 0);
  CAF_CHECK(cluster.keys("t") == tiered_cluster::lines{"3"});
  const std::vector<mirror::loss> gap{{"t", 0, false, 0, 3, "this cluster has lost them"}};
  CAF_CHECK(operations::add_failback_gaps(admin, kept).value().losses == gap);
  const mirror::loss_plan copied_again{.topics = {"t"}, .copied_again = {"t"}};
  CAF_CHECK(operations::add_failback_gaps(admin, copied_again).value() == copied_again);

  cluster.store_faults().is_down = true;
  cluster.restart(1);
  CAF_CHECK(operations::add_failback_gaps(admin, kept).value().warnings.at(0).starts_with("t could not be checked"));
}
