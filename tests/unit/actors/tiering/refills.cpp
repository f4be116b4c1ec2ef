// A refill keeps the old log until the new one is in sync.
#define CAF_SUITE refills
#include "caf/test/unit_test.hpp"

#include "actors/operations/refill.hpp"
#include "runtime/storage/directories/set_aside.hpp"
#include "runtime/storage/segment/segment_files.hpp"
#include "tests/unit/actors/whole_nodes.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

/// Broker 1 leads, and copies nothing while the throttle is on.
struct refilled_cluster : whole_nodes {
  refilled_cluster() : whole_nodes(3, "") {
    start();
    create("t", {{1, 2}}, {{"min.insync.replicas", "1"}, {"follower.replication.throttled.replicas", "0:1"}});
    write("t", 5'000);
    throttle("1");
  }

  void throttle(const std::string& rate) {
    CHECK(admin()
              .alter_configs({admin_client::resource_type::broker, ""}, {{"follower.replication.throttled.rate", rate}})
              .has_value());
  }

  result<leader_epoch> refill(int broker = 1) {
    auto client = admin();
    return operations::begin_refill(client, {"t", partition_id{0}, broker});
  }

  std::uint64_t set_aside_bytes() {
    std::uint64_t sum = 0;
    for (const auto& one : storage::list_aside(node(1).disk, node(1).options.data_directory).value())
      sum += one.size_bytes;
    return sum;
  }

  bool is_in_sync() { return std::ranges::count(partition(3, "t").isr_nodes, 1) > 0; }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(refill_tests, refilled_cluster)

CAF_TEST(the old log stays through a second request and a restart and goes once the copy is in sync) {
  CAF_REQUIRE(refill());
  const auto kept = set_aside_bytes();
  CAF_CHECK_GREATER(kept, 5'000'000u);
  runtime.advance(std::chrono::seconds{5});
  CAF_REQUIRE(refill());
  restart(1);
  runtime.advance(std::chrono::seconds{5});
  CAF_CHECK(!is_in_sync());
  CAF_CHECK_EQUAL(set_aside_bytes(), kept);
  throttle("1000000000");
  CAF_REQUIRE(eventually([&] { return is_in_sync() && set_aside_bytes() == 0; }));
  node(2).process.crash();
  CAF_REQUIRE(eventually([&] { return partition(3, "t").leader_id == 1; }));
  CAF_CHECK(has_all_records("t"));
}

CAF_TEST(a partial copy is not elected and an unclean election keeps the old log for good) {
  CAF_REQUIRE(refill());
  const auto kept = set_aside_bytes();
  runtime.advance(std::chrono::seconds{2});
  node(2).process.crash();
  runtime.advance(std::chrono::seconds{10});
  CAF_CHECK_EQUAL(partition(3, "t").leader_id, -1);
  CAF_REQUIRE(eventually([&] {
    static_cast<void>(admin().elect_leaders({{"t", {partition_id{0}}}}, true));
    return is_in_sync();
  }));
  runtime.advance(std::chrono::seconds{5});
  CAF_CHECK_EQUAL(set_aside_bytes(), kept);
}

CAF_TEST(a nearly full disk deletes the old log only while another replica leads) {
  CAF_REQUIRE(refill());
  const auto kept = set_aside_bytes();
  node(2).process.crash();
  CAF_REQUIRE(eventually([&] { return partition(1, "t").leader_id == -1; }));
  node(1).disk.set_capacity(node(1).disk.used_bytes() + node(1).options.journal_file_bytes);
  runtime.advance(std::chrono::seconds{5});
  CAF_CHECK_EQUAL(set_aside_bytes(), kept);
  restart(2);
  CAF_CHECK(eventually([&] { return set_aside_bytes() == 0; }));
}

CAF_TEST(the source of a copy is read whether it leads or follows) {
  auto client = admin();
  for (int broker : {1, 2}) {
    const operations::refill_target target{"t", partition_id{0}, broker};
    CAF_CHECK(operations::read_refill_source(client, target, operations::check_refill(client, target).value(),
                                             [](offset) { return true; }));
  }
}

CAF_TEST(the last replica in sync is refused and keeps leading) {
  CAF_CHECK(refill(3).error().detail.find("has no replica") != std::string::npos);
  node(2).process.crash();
  CAF_REQUIRE(eventually([&] { return partition(1, "t").isr_nodes.size() == 1; }));
  CAF_CHECK(refill().error().detail.find("no other replica is in sync") != std::string::npos);
  CAF_CHECK(has_all_records("t"));
}

CAF_TEST(a log that cannot be set aside stays in place) {
  node(1).disk.fail_always("write", "/set-aside/", errc::no_space);
  CAF_CHECK(refill().error().detail.find("cannot be set aside") != std::string::npos);
  CAF_REQUIRE(eventually([&] { return is_in_sync(); })); // which the throttle would not allow for an empty log
  CAF_CHECK_EQUAL(set_aside_bytes(), 0u);
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST(a failed read does not make the old log of a refill an entry that expires) {
  const std::string entry = "data/set-aside/1000-1";
  for (std::uint64_t operation = 0; operation < 20; ++operation) {
    simulated_file_system disk;
    CAF_REQUIRE(disk.make_directories(storage::partition_directory(entry, {topic_id{{1}}, partition_id{0}})));
    CAF_REQUIRE(storage::write_file_atomically(disk, entry + "/refill", "3"));
    CAF_REQUIRE(storage::write_file_atomically(disk, entry + "/reason", "the replica is being refilled"));
    disk.fail_after(operation, errc::io_error);
    const auto listed = storage::list_aside(disk, "data");
    CAF_CHECK(listed ? listed->at(0).refill.has_value() : listed.error() == errc::io_error);
  }
}
