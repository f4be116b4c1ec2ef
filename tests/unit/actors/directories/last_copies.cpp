#define CAF_SUITE last_copies
#include "caf/test/unit_test.hpp"

#include "tests/support/captured_log.hpp"
#include "tests/unit/actors/directories/directory_cluster.hpp"

using namespace troupe;

namespace {

/// The compacted topic "t" begins with the key "gone", and has 3 MB of other keys.
struct table : test::whole_nodes {
  explicit table(const std::vector<int>& replicas) : whole_nodes(3, "log_retention_check_interval_ms = 500\n") {
    start();
    create("t", {replicas},
           {{"cleanup.policy", "compact"},
            {"segment.ms", "100"},
            {"min.cleanable.dirty.ratio", "0"},
            {"delete.retention.ms", "1000"},
            {"follower.replication.throttled.replicas", "*"}});
    put("gone", "value");
    for (int i = 0; i < 6; ++i)
      put(std::to_string(i), std::string(500'000, 'v'));
  }

  void put(std::string_view key, std::optional<std::string_view> value) {
    producer writer{client()};
    writer.send("t", {.key = key, .value = value});
    CAF_REQUIRE(writer.flush());
  }

  void outlast_delete_retention() {
    for (int i = 0; i < 6; ++i) {
      runtime.advance(std::chrono::seconds{1});
      put("other", std::string(600'000, 'v')); // enough for a flush, which ends a segment
    }
  }

  /// The last record of the key "gone".
  std::string last_of_key() {
    std::string last = "none";
    auto read = client().consume({.topics = {"t"}, .until_end = true}, [&](const message& one) {
      if (one.key() == "gone")
        last = one.has_value() ? "value" : "tombstone";
    });
    CAF_REQUIRE(read.wait(std::chrono::minutes{1}));
    return last;
  }

  void move_slowly(const std::vector<int>& replicas) {
    CAF_REQUIRE(admin().alter_configs({admin_client::resource_type::broker, "3"},
                                      {{"follower.replication.throttled.rate", "50000"}}));
    CAF_REQUIRE(admin().reassign({{{"t", 0}, replicas}}));
    runtime.advance(std::chrono::seconds{1});
  }

  bool is_led_by_third() {
    return eventually([&] { return partition(3, "t").leader_id == 3; });
  }
};

/// Whether the node has a segment with records in that directory.
bool has_segment(test::whole_nodes::host& node, const std::string& directory, const topic_id& topic) {
  auto names = node.disk.list(directory + "/topics/" + topic.to_string() + "/0").value_or(std::vector<std::string>{});
  return std::ranges::any_of(names, [](const auto& name) { return name.ends_with(".index"); });
}

} // namespace

CAF_TEST(a key that is deleted during a slow copy stays deleted) {
  table one{{1}};
  one.move_slowly({3});
  one.put("gone", std::nullopt);
  one.outlast_delete_retention();
  CAF_CHECK_EQUAL(one.partition(1, "t").leader_id, 1);
  CAF_CHECK_EQUAL(one.last_of_key(), "tombstone");
  CAF_REQUIRE(one.is_led_by_third());
  one.outlast_delete_retention();
  CAF_CHECK_EQUAL(one.last_of_key(), "none");
}

CAF_TEST(every replica keeps a tombstone until an absent one has it) {
  table three{{1, 2, 3}};
  three.node(3).process.crash();
  CAF_REQUIRE(three.eventually([&] { return three.partition(1, "t").isr_nodes.size() == 2; }));
  three.put("gone", std::nullopt);
  three.outlast_delete_retention();
  CAF_CHECK_EQUAL(three.last_of_key(), "tombstone");
  three.node(1).process.crash();
  three.restart(3);
  CAF_REQUIRE(three.eventually([&] { return three.partition(2, "t").leader_id == 2; }));
  CAF_CHECK_EQUAL(three.last_of_key(), "tombstone");
  three.restart(1);
  three.outlast_delete_retention();
  CAF_CHECK_EQUAL(three.last_of_key(), "none");
}

CAF_TEST(a first copy of a compacted log starts again under another leader) {
  table two{{1, 2}};
  two.move_slowly({3});
  test::captured_log log;
  two.node(1).process.crash();
  CAF_CHECK(two.eventually([&] { return log.count("restarting the copy from broker 2") == 1; }));
}

CAF_TEST(a former replica keeps its log while the partition has no leader) {
  test::whole_nodes three{3, ""};
  three.start();
  three.create("t", {{1, 2}}, {{"min.insync.replicas", "1"}});
  three.write("t", 10);
  three.node(2).process.crash();
  CAF_REQUIRE(three.eventually([&] { return three.partition(1, "t").isr_nodes.size() == 1; }));
  CAF_REQUIRE(three.admin().reassign({{{"t", 0}, {1}}}));
  three.node(1).process.crash();
  CAF_REQUIRE(three.node(1).disk.remove_all("data/journal") && three.node(1).disk.remove("data/checkpoint"));
  CAF_REQUIRE(three.node(1).disk.make_directories("data/topics"));
  test::captured_log log;
  three.restart(1);
  three.restart(2);
  three.runtime.advance(std::chrono::seconds{5});
  CAF_CHECK_EQUAL(three.partition(2, "t").leader_id, -1);
  CAF_CHECK_EQUAL(log.count("no longer a replica"), 0u);
  CAF_REQUIRE(three.admin().elect_leaders({{"t", {partition_id{0}}}}, true));
  CAF_CHECK(three.eventually([&] { return log.count("no longer a replica; deleting") == 1; }));
  CAF_CHECK(three.eventually([&] { return log.count("the records are set aside") == 1; }));
}

CAF_TEST(a single node does not start without its metadata log) {
  test::whole_nodes one{1, ""};
  one.start();
  one.create("t", {{1}});
  one.write("t", 10);
  one.node(1).process.crash();
  CAF_REQUIRE(one.node(1).disk.rename("data/metadata", "aside"));
  for (int attempt = 0; attempt < 2; ++attempt)
    CAF_CHECK(one.launch(1).find("data holds replicas, but its metadata log is missing") != std::string::npos);
  CAF_REQUIRE(one.node(1).disk.remove_all("data/metadata") && one.node(1).disk.rename("aside", "data/metadata"));
  one.restart(1);
  CAF_CHECK(one.has_all_records("t"));
}

CAF_TEST(a single node does not start from an older copy of its first directory) {
  test::directory_cluster one{1};
  one.start();
  one.create("first", {{1}});
  one.node(1).process.crash();
  auto& disk = one.node(1).disk;
  std::map<std::string, std::string> backup;
  for (const auto& name : disk.list("data/metadata").value_or(std::vector<std::string>{}))
    backup["data/metadata/" + name] = disk.content("data/metadata/" + name).value();
  one.restart(1);
  one.create("t", {{1}});
  one.write("t", 2'000);
  auto id = one.admin().describe_topic("t").value().id;
  CAF_REQUIRE(one.eventually([&] { return has_segment(one.node(1), "disk2", id); }));
  one.node(1).process.crash();
  for (const auto& [path, content] : backup)
    disk.plant_file(path, content);
  CAF_CHECK(one.launch(1).find("disk2 is newer than the metadata log in data") != std::string::npos);
  CAF_CHECK(has_segment(one.node(1), "disk2", id));
  CAF_REQUIRE(disk.remove_all("disk2") && disk.remove_all("disk3"));
  one.restart(1);
}
