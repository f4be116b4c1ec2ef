#define CAF_SUITE directory_failures
#include "caf/test/unit_test.hpp"

#include "tests/unit/actors/directories/directory_cluster.hpp"

using namespace troupe;
using test::directory_cluster;

namespace {

using ids = std::vector<std::int32_t>;

/// One node with a partition in each directory.
struct one_node : directory_cluster {
  one_node() : directory_cluster(1) {
    start();
    create("t", {{1}, {1}, {1}});
    write("t", 30);
  }

  bool refuses(const std::string& extra, const std::string& message) {
    node(1).options.extra_data_directories = extra;
    auto why = launch(1);
    CAF_MESSAGE(why);
    return why.find(message) != std::string::npos;
  }

  const std::string spread = "data: t-0; disk2: t-1; disk3: t-2";
};

} // namespace

CAF_TEST(replicas of a failed disk are recreated from the other brokers) {
  directory_cluster three{3};
  three.start();
  three.create("t", {{1, 2, 3}, {1, 2, 3}, {1, 2, 3}});
  three.write("t", 60);
  CAF_CHECK_EQUAL(three.layout(1), "data: t-0; disk2: t-1; disk3: t-2");
  three.break_disk(1, "disk2");
  three.write("t", 60);
  CAF_CHECK_EQUAL(three.partition(2, "t", 0).leader_id, 1);
  CAF_CHECK_NOT_EQUAL(three.partition(2, "t", 1).leader_id, 1);
  CAF_CHECK(three.reaches(1, "data: t-0 t-1; disk2: failed; disk3: t-2"));
  CAF_CHECK(three.eventually([&] { return three.partition(2, "t", 1).isr_nodes.size() == 3; }));
  CAF_CHECK(three.eventually([&] { return three.partition(2, "t", 1).leader_id == 1; }));
  CAF_CHECK(three.has_all_records("t"));

  CAF_MESSAGE("the disk comes back, and its old copy is removed");
  three.node(1).disk.clear_failures();
  three.restart(1);
  CAF_CHECK(three.reaches(1, "data: t-0 t-1; disk2:; disk3: t-2"));
  CAF_CHECK_EQUAL(three.move(1, "t", 1, "disk2"), "NONE");
  CAF_CHECK(three.reaches(1, "data: t-0; disk2: t-1; disk3: t-2"));
  CAF_CHECK(three.eventually([&] { return three.partition(2, "t", 1).leader_id == 1; }));
  CAF_CHECK(three.has_all_records("t"));
}

CAF_TEST(a directory that is removed under a running node fails) {
  directory_cluster three{3};
  three.start();
  three.create("t", {{1, 2, 3}, {1, 2, 3}, {1, 2, 3}});
  three.write("t", 30);
  CAF_REQUIRE(three.node(1).disk.remove_all("disk2"));
  CAF_CHECK(three.reaches(1, "data: t-0 t-1; disk2: failed; disk3: t-2"));
  CAF_CHECK(three.eventually([&] { return three.partition(2, "t", 1).isr_nodes.size() == 3; }));
  CAF_CHECK(three.has_all_records("t"));
}

CAF_TEST(nothing is written into the mount point of a directory that has vanished) {
  directory_cluster one{1};
  one.start();
  one.create("t", {{1}});
  one.create("u", {{1}});
  one.write("u", 10);
  auto& disk = one.node(1).disk;
  auto is_mounted = true;
  disk.on_operation = [&](std::string_view kind, const std::string& path) { // just before a flush creates its files
    if (kind == "write" && path.starts_with("disk2/journal") && std::exchange(is_mounted, false))
      CAF_REQUIRE(disk.rename("disk2", "unmounted") && disk.make_directories("disk2"));
  };
  producer writer{one.client(), {.delivery_timeout_ms = 3'000, .request_timeout_ms = 1'000}};
  for (int i = 0; i < 3; ++i)
    writer.send("u", "key", std::string(900'000, 'v'));
  static_cast<void>(writer.flush());
  CAF_CHECK(one.reaches(1, "data: t-0; disk2: failed; disk3:"));
  CAF_CHECK_EQUAL(one.entries(1, "disk2"), 0u);
  disk.on_operation = {};
}

CAF_TEST(the last leader does not lead again with a replaced disk) {
  directory_cluster three{3};
  three.start();
  three.create("t", {{1, 2}, {1, 2}});
  three.write("t", 40);
  three.node(2).process.crash();
  CAF_REQUIRE(three.eventually([&] { return three.partition(3, "t", 1).isr_nodes == ids{1}; }));
  three.node(1).process.crash();
  CAF_REQUIRE(three.node(1).disk.remove_all("disk2") && three.node(1).disk.make_directories("disk2"));
  three.restart(1);
  CAF_CHECK(three.eventually([&] { return three.partition(3, "t", 0).leader_id == 1; }));
  three.runtime.advance(std::chrono::seconds{3});
  CAF_CHECK_EQUAL(three.partition(3, "t", 1).leader_id, -1);
  CAF_CHECK_EQUAL(three.partition(3, "t", 1).offline_replicas, (ids{1, 2}));
  CAF_CHECK_EQUAL(three.entries(1, "disk2"), 0u);
  three.restart(2);
  CAF_CHECK(three.eventually([&] { return three.partition(3, "t", 1).isr_nodes.size() == 2; }));
  CAF_CHECK(three.has_all_records("t"));

  CAF_MESSAGE("once nothing is missed, the new disk is used");
  three.restart(1);
  CAF_CHECK(three.reaches(1, "data: t-0; disk2:; disk3: t-1"));
}

CAF_TEST(a directory of the first release can get extra ones at its first start) {
  directory_cluster alone{1};
  storage::directory_meta old{"cluster", node_id{1}, {1}, 5};
  CAF_REQUIRE(alone.node(1).disk.make_directories("data"));
  alone.node(1).disk.plant_file("data/meta", storage::encode_meta(old));
  CAF_REQUIRE_EQUAL(alone.launch(1), "");
  CAF_CHECK(alone.reaches(1, "data:; disk2:; disk3:"));
}

CAF_TEST_FIXTURE_SCOPE(one_node_tests, one_node)

CAF_TEST(an only replica waits for its disk) {
  break_disk(1, "disk2");
  restart(1);
  CAF_CHECK(eventually([&] { return partition(1, "t", 1).leader_id == -1; }));
  CAF_CHECK_EQUAL(partition(1, "t", 1).offline_replicas, ids{1});
  CAF_CHECK_EQUAL(layout(1), "data: t-0; disk2: failed; disk3: t-2");
  CAF_CHECK_EQUAL(move(1, "t", 1, "data"), "KAFKA_STORAGE_ERROR");
  CAF_CHECK_EQUAL(move(1, "t", 0, "disk2"), "KAFKA_STORAGE_ERROR");
  create("u", {{1}, {1}});
  write("u", 10);
  node(1).disk.clear_failures();
  restart(1);
  CAF_CHECK(eventually([&] { return partition(1, "t", 1).leader_id == 1; }));
  CAF_CHECK(partition(1, "t", 1).offline_replicas.empty());
  CAF_CHECK(has_all_records("t") && has_all_records("u"));
}

CAF_TEST(a lost directory that is no longer listed gives up its replicas) {
  node(1).process.crash();
  CAF_REQUIRE(node(1).disk.remove_all("disk2"));
  node(1).options.extra_data_directories = "disk3";
  restart(1);
  CAF_CHECK(reaches(1, "data: t-0 t-1; disk3: t-2"));
  CAF_CHECK(eventually([&] { return partition(1, "t", 1).offline_replicas.empty(); }));
  CAF_CHECK_EQUAL(partition(1, "t", 1).leader_id, -1);
  CAF_REQUIRE(admin().elect_leaders({{"t", {partition_id{1}}}}, true));
  CAF_CHECK(eventually([&] { return partition(1, "t", 1).leader_id == 1; }));
}

CAF_TEST(a failure of the first directory ends the node) {
  break_disk(1, "data/");
  static_cast<void>(admin_client{admin().access(), {.timeout_ms = 1'000}}.create_topic({"u"}));
  CAF_CHECK(eventually([&] { return node(1).process.end_reason().has_value(); }));
}

CAF_TEST(directories are added and reordered and removed once empty) {
  node(1).options.extra_data_directories = "disk4,disk3,disk2";
  restart(1);
  create("u", {{1}});
  CAF_CHECK_EQUAL(layout(1), "data: t-0; disk4: u-0; disk3: t-2; disk2: t-1");
  CAF_CHECK(refuses("disk2,disk4", "disk3 is not in log.dirs, but still holds 1 replica(s)"));
  node(1).options.extra_data_directories = "disk2,disk3,disk4";
  restart(1);
  CAF_REQUIRE(admin().delete_topic("u"));
  for (int index : {1, 2})
    CAF_CHECK_EQUAL(move(1, "t", index, "data"), "NONE");
  CAF_CHECK(reaches(1, "data: t-0 t-1 t-2; disk2:; disk3:; disk4:"));
  node(1).options.extra_data_directories = "";
  restart(1);
  CAF_CHECK_EQUAL(layout(1), "data: t-0 t-1 t-2");
  CAF_CHECK(!node(1).disk.content("data/directories"));
  CAF_CHECK(has_all_records("t"));
}

CAF_TEST(a wrong list is refused and changes nothing) {
  auto& disk = node(1).disk;
  CAF_CHECK(refuses("disk2,disk3,./disk2/", "is listed twice"));
  CAF_CHECK(refuses("disk2,disk3,data/inner", "data/inner lies inside the data directory data"));
  CAF_REQUIRE(disk.make_directories("other"));
  auto meta = storage::read_meta(disk, "disk2").value();
  disk.plant_file("other/meta", storage::encode_meta(meta));
  CAF_CHECK(refuses("disk2,disk3,other", "disk2 and other are the same data directory"));
  disk.plant_file("other/meta", storage::encode_meta({meta.cluster_id, node_id{2}, {7}, 0, 9, true}));
  CAF_CHECK(refuses("disk2,disk3,other", "other belongs to node 2"));
  disk.plant_file("other/meta", storage::encode_meta({"another", node_id{1}, {7}, 0, 9, true}));
  CAF_CHECK(refuses("disk2,disk3,other", "other belongs to the cluster another"));
  node(1).options.data_directory = "disk2";
  CAF_CHECK(refuses("data,disk3", "must stay first in log.dirs"));
  node(1).options.data_directory = "new";
  CAF_CHECK(refuses("data,disk2,disk3", "data holds a metadata log"));
  CAF_CHECK(refuses("disk2,disk3", "new has no metadata log"));
  CAF_CHECK(!disk.exists("new").value());
  node(1).options.data_directory = "data";
  disk.flip_bit("data/directories", 40, 1);
  CAF_CHECK(refuses("disk2,disk3", "delete this file to have it rebuilt"));
  disk.lose_file("data/directories");
  restart(1);
  CAF_CHECK_EQUAL(layout(1), spread);
  CAF_CHECK(has_all_records("t"));
}

CAF_TEST_FIXTURE_SCOPE_END()
