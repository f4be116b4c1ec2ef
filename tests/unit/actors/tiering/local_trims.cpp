// Records that have left a disk for the object store are not deleted, even if the metadata forget their upload.
#define CAF_SUITE local_trims
#include "caf/test/unit_test.hpp"

#include "runtime/recovery/markers.hpp"
#include "runtime/recovery/quorum_recovery.hpp"
#include "runtime/storage/directories/set_aside.hpp"
#include "tests/unit/actors/tiering/tiered_cluster.hpp"

using namespace troupe;
using namespace troupe::test;

CAF_TEST(a leader keeps its records until a head leads to them) {
  tiered_cluster cluster{1};
  cluster.start();
  cluster.create("t", {{1}}, tiered_cluster::tiered());
  auto& bucket = cluster.runtime.store.bucket();
  auto& store = *cluster.node(1).store;
  bucket.before_put = [&store](const std::string& key, const bytes&) { store.refuses_puts |= key.ends_with(".list"); };
  cluster.write("t", 3);
  CAF_REQUIRE(cluster.uploads("t", 3));
  cluster.runtime.advance(std::chrono::seconds{10});
  CAF_CHECK_EQUAL(cluster.offset_for("t", list_offset::earliest_local), 0);
  bucket.before_put = nullptr;
  store.refuses_puts = false;
  CAF_CHECK(cluster.evicts("t", 3));
}

CAF_TEST(after a recovery a replica that had moved away waits for those that have the records) {
  std::unique_ptr<simulated_file_system> older;
  tiered_cluster cluster{3};
  cluster.start();
  cluster.create("t", {{2, 3}}, {{"min.insync.replicas", "1"}});
  cluster.write("t", 3);
  older = cluster.node(1).disk.durable_copy();
  CAF_REQUIRE(cluster.admin().reassign({{{"t", 0}, {3}}}));
  cluster.runtime.advance(std::chrono::seconds{5});
  cluster.write("t", 3);
  for (int id : {1, 2, 3})
    cluster.node(id).process.crash();

  auto directory = [&](int id) { return cluster.node(id).options.data_directory; };
  auto plan = recovery::plan_recovery(*older, directory(1), node_id{1}, cluster.runtime.clock.wall()).value();
  CAF_REQUIRE(recovery::recover(*older, plan));
  plan.lock.reset();
  CAF_REQUIRE_EQUAL(cluster.launch(1, older.get()), "");
  for (int id : {2, 3}) {
    auto& disk = cluster.node(id).disk;
    CAF_REQUIRE(recovery::write_marker(disk, directory(id), recovery::marker::fenced, plan.lineage));
    CAF_REQUIRE(recovery::rejoin(disk, recovery::plan_rejoin(disk, directory(id), node_id{id}).value()));
    cluster.restart(id);
    cluster.runtime.advance(std::chrono::seconds{5});
    CAF_CHECK_EQUAL(cluster.partition(id, "t").leader_id, id == 2 ? -1 : 3);
  }
  CAF_CHECK(cluster.has_all_records("t"));
  CAF_CHECK(!cluster.node(2).disk.exists(directory(2) + "/unassigned").value());
}

// Seed 21972666 of release 0.6.0.
CAF_TEST(a follower keeps what its leader has trimmed if a recovery goes back to before tiering) {
  std::unique_ptr<simulated_file_system> older;
  tiered_cluster cluster{3};
  cluster.start();
  cluster.create("t", {{2, 3}}, {{"min.insync.replicas", "1"}, {"remote.log.copy.disable", "true"}});
  cluster.write("t", 12);
  cluster.node(3).process.crash();
  older = cluster.node(1).disk.durable_copy();
  auto tiered = tiered_cluster::tiered();
  tiered["remote.log.copy.disable"] = "false";
  CAF_REQUIRE(cluster.admin().alter_configs({.name = "t"}, {tiered.begin(), tiered.end()}));
  CAF_REQUIRE(cluster.evicts("t", 12));
  for (int id : {1, 2})
    cluster.node(id).process.crash();

  auto directory = [&](int id) { return cluster.node(id).options.data_directory; };
  auto plan = recovery::plan_recovery(*older, directory(1), node_id{1}, cluster.runtime.clock.wall()).value();
  CAF_REQUIRE(recovery::recover(*older, plan));
  plan.lock.reset();
  CAF_REQUIRE_EQUAL(cluster.launch(1, older.get()), "");
  for (int id : {2, 3}) {
    auto& disk = cluster.node(id).disk;
    CAF_REQUIRE(recovery::write_marker(disk, directory(id), recovery::marker::fenced, plan.lineage));
    CAF_REQUIRE(recovery::rejoin(disk, recovery::plan_rejoin(disk, directory(id), node_id{id}).value()));
    cluster.restart(id);
    CAF_REQUIRE(cluster.elects("t", 2));
  }
  CAF_REQUIRE(cluster.eventually([&] { return cluster.partition(2, "t").isr_nodes.size() == 2; }));
  auto kept = [&] { return storage::list_aside(cluster.node(3).disk, directory(3)).value(); };
  CAF_REQUIRE_EQUAL(kept().size(), 1u);
  CAF_CHECK(kept().front().reason.starts_with("t-0, offsets 0 to 11"));
  CAF_CHECK_GREATER(kept().front().size_bytes, 12'000u);

  cluster.write("t", 3); // an ordinary deletion leaves no copy
  CAF_REQUIRE(cluster.admin().alter_configs({.name = "t"}, {{"retention.ms", "1"}}));
  CAF_REQUIRE(cluster.evicts("t", 15));
  cluster.runtime.advance(std::chrono::seconds{2});
  CAF_CHECK_EQUAL(kept().size(), 1u);
}
