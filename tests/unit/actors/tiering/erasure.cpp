// Follows docs/erasing.md, and then searches every file and object.
#define CAF_SUITE erasure
#include "caf/test/unit_test.hpp"

#include "runtime/storage/directories/set_aside.hpp"
#include "tests/unit/actors/whole_nodes.hpp"

using namespace troupe;
using namespace std::chrono_literals;

namespace {

struct searched_cluster : test::whole_nodes {
  explicit searched_cluster(int nodes)
      : whole_nodes(
          nodes, "object_store = 'file:///objects'\nremote_upload_interval_ms = 10000\nremote_deletion_delay_ms = 0\n"),
        count(nodes) {
    start();
  }

  void put(const std::string& topic, std::string_view key, std::optional<std::string_view> value) {
    producer writer{client()};
    writer.send(topic, {.key = key, .value = value});
    CAF_REQUIRE(writer.flush());
  }

  static std::string files_with(const test::simulated_file_system& disk, const std::string& path,
                                std::string_view word) {
    auto found = disk.content(path).value_or("").find(word) == std::string::npos ? "" : path + ' ';
    for (const auto& name : disk.list(path).value_or(std::vector<std::string>{}))
      found += files_with(disk, path + '/' + name, word);
    return found;
  }

  std::string places_with(std::string_view word) {
    std::string found;
    for (int id = 1; id <= count; ++id)
      found += files_with(node(id).disk, "data", word);
    for (const auto& [key, content] : runtime.store.bucket().objects())
      found += content.view().find(word) == std::string_view::npos ? "" : key + ' ';
    return found;
  }

  int count;
};

} // namespace

CAF_TEST(deleted records and keys leave a quiet node and its store within the stated time) {
  searched_cluster one{1};
  one.runtime.advance(80s); // past the erasure that follows a start
  one.create("cached", {{1}}, {{"write.caching", "true"}});
  one.create("tiered", {{1}}, {{"remote.storage.enable", "true"}});
  one.create("table", {{1}}, {{"cleanup.policy", "compact"}});
  one.create("other", {{1}});
  one.write("other", 3);
  one.put("table", "bob", "still a customer");
  for (const auto* topic : {"cached", "tiered", "table"})
    one.put(topic, "alice", "the address of alice");
  one.runtime.advance(20s);
  const auto before = one.places_with("alice");
  for (const auto* place : {"data/journal/", "data/spool/", "data/topics/", ".data "})
    CAF_CHECK(before.find(place) != std::string::npos);

  for (const auto* topic : {"cached", "tiered"})
    CAF_REQUIRE(one.admin().delete_records(topic, {{partition_id{0}, offset{1}}}));
  CAF_REQUIRE(one.admin().alter_configs({.name = "table"},
                                        {{"max.compaction.lag.ms", "60000"}, {"delete.retention.ms", "60000"}}));
  one.put("table", "alice", std::nullopt);
  one.runtime.advance(11min);
  CAF_CHECK_EQUAL(one.places_with("alice"), "");
  one.restart(1);
  CAF_CHECK(one.has_all_records("other") && !one.places_with("still a customer").empty());
}

CAF_TEST(a deleted topic leaves all nodes and what is set aside has its name and gives way to writes) {
  searched_cluster three{3};
  three.create("people", {{1, 2, 3}});
  three.put("people", "alice", "her address");
  three.node(3).process.crash();
  three.runtime.advance(10s);
  CAF_REQUIRE(three.admin().delete_topic("people"));
  three.restart(3);
  three.runtime.advance(30s);
  auto& disk = three.node(3).disk;
  const auto kept = storage::list_aside(disk, "data").value();
  CAF_REQUIRE_EQUAL(kept.size(), 1u);
  CAF_CHECK(kept[0].reason.starts_with("people ("));
  CAF_CHECK(three.places_with("alice").starts_with(kept[0].path));
  disk.set_free_bytes("data", static_cast<std::uint64_t>(three.node(3).options.journal_file_bytes) * 7 / 4);
  three.runtime.advance(1s);
  CAF_CHECK_EQUAL(three.places_with("alice"), "");
}

CAF_TEST(a quiet table keeps its tombstone for a replica that is down and then erases it everywhere) {
  searched_cluster three{3};
  three.create("table", {{1, 2, 3}},
               {{"cleanup.policy", "compact"}, {"max.compaction.lag.ms", "5000"}, {"delete.retention.ms", "5000"}});
  auto has = [&](int id, std::string_view word) {
    return !searched_cluster::files_with(three.node(id).disk, "data/topics", word).empty();
  };
  three.put("table", "bob", "still a customer");
  three.put("table", "alice", "her address");
  three.runtime.advance(20s);
  three.node(3).process.crash();
  three.runtime.advance(10s);
  three.put("table", "alice", std::nullopt);
  three.runtime.advance(60s);
  CAF_CHECK(!has(1, "her address") && has(1, "alice") && has(3, "her address"));
  three.restart(3);
  three.runtime.advance(60s);
  for (int id : {1, 2, 3})
    CAF_CHECK(!has(id, "alice") && has(id, "still a customer"));
}
