#define CAF_SUITE full_disks
#include "caf/test/unit_test.hpp"

#include "tests/support/captured_log.hpp"
#include "tests/unit/actors/whole_nodes.hpp"

using namespace troupe;

namespace {

struct filling : test::whole_nodes {
  static constexpr int records = 16;

  explicit filling(int nodes, const std::string& settings = "")
      : whole_nodes(nodes, "journal_files = 2\n" + settings), count(nodes) {
    start();
  }

  /// Whether all of so many records of 500 KB are acknowledged.
  bool write_large(const std::string& topic, int number = records) {
    producer writer{client(), {.delivery_timeout_ms = 6'000, .request_timeout_ms = 3'000}};
    for (int i = 0; i < number; ++i)
      writer.send(topic, "key", std::string(500'000, 'v'));
    return writer.flush().has_value();
  }

  /// Another program takes the last byte of the disks, and then records fill the journals.
  void fill(const std::vector<int>& full, const std::string& topic) {
    runtime.advance(std::chrono::seconds{1});
    for (auto id : full)
      node(id).disk.set_capacity(node(id).disk.used_bytes());
    test::captured_log log;
    for (int i = 0; i < 20 && log.count("the journal is full") == 0; ++i)
      write_large(topic);
    CAF_REQUIRE(log.count("the journal is full") > 0);
  }

  void restart_all() {
    for (int id = 1; id <= count; ++id)
      node(id).process.crash();
    start();
  }

  /// Whether the node's segments of that topic come to hold less than a record.
  bool frees(int id, const std::string& topic) {
    auto folder = "data/topics/" + ids.at(topic) + "/0";
    return eventually([&] {
      std::size_t size_bytes = 0;
      for (const auto& name : node(id).disk.list(folder).value_or(std::vector<std::string>{}))
        if (auto file = node(id).disk.open(folder + "/" + name, {}))
          size_bytes += (*file)->size().value_or(0);
      return size_bytes < 500'000;
    });
  }

  bool all_free(const std::string& topic) { return frees(1, topic) && frees(2, topic) && frees(3, topic); }

  void create_written(const std::string& topic, const std::vector<int>& replicas,
                      const std::map<std::string, std::string>& configs = {}) {
    create(topic, {replicas}, configs);
    ids[topic] = admin().describe_topic(topic).value().id.to_string();
    CAF_REQUIRE(write_large(topic, 4));
  }

  /// The new log start offset, or -1.
  std::int64_t delete_all_records(const std::string& topic) {
    auto deleted = admin().delete_records(topic, {{partition_id{0}, no_offset}});
    return deleted && deleted->at(0).ok() ? deleted->at(0).first_offset.value() : -1;
  }

  int count;
  std::map<std::string, std::string> ids;
};

} // namespace

CAF_TEST(a full broker removes a replica whose batches wait for its journal) {
  for (auto restarts : {false, true}) {
    filling two{2};
    two.create_written("t", {1, 2}, {{"min.insync.replicas", "1"}});
    two.fill({2}, "t");
    if (restarts) {
      test::captured_log log;
      two.restart(2);
      two.write_large("t");
      CAF_REQUIRE(two.eventually([&] { return log.count("the journal is full") > 0; }));
    }
    test::captured_log log;
    CAF_REQUIRE(two.admin().reassign({{{"t", 0}, {1}}}));
    CAF_CHECK(two.frees(2, "t"));
    CAF_CHECK_EQUAL(log.count("this broker is no longer a replica"), 1u);
    CAF_CHECK(two.eventually([&] { return log.count("the journal has free space again") == 1; }));

    CAF_MESSAGE("what is left is a valid empty log");
    two.node(2).disk.set_capacity(UINT64_MAX);
    two.node(2).process.crash();
    two.runtime.advance(std::chrono::seconds{1});
    test::captured_log later;
    two.restart(2);
    CAF_REQUIRE(two.delete_all_records("t") > 0);
    CAF_REQUIRE(two.admin().reassign({{{"t", 0}, {1, 2}}}));
    CAF_CHECK(two.eventually([&] { return two.partition(1, "t").isr_nodes.size() == 2; }));
    CAF_CHECK_EQUAL(later.count("[error]") + later.count("[critical]"), 0u);
  }
}

CAF_TEST(a cluster whose disks are all full frees space in every way) {
  for (auto restarts : {false, true}) {
    filling three{3};
    three.create_written("deleted", {1, 2, 3});
    three.create_written("expired", {2, 3, 1});
    three.create_written("moved", {3, 1, 2});
    three.create_written("trimmed", {3, 2, 1});
    three.runtime.advance(std::chrono::seconds{40}); // until all is in segments
    three.fill({1, 2, 3}, "trimmed");
    if (restarts)
      three.restart_all();
    three.runtime.advance(std::chrono::seconds{40}); // until followers count as lagging
    test::captured_log log;
    CAF_CHECK_GREATER_OR_EQUAL(three.delete_all_records("trimmed"), 4);
    CAF_CHECK(three.all_free("trimmed"));
    CAF_CHECK(three.admin().alter_configs({admin_client::resource_type::topic, "expired"}, {{"retention.ms", "1"}}));
    CAF_CHECK(three.all_free("expired"));
    CAF_CHECK(three.admin().reassign({{{"moved", 0}, {1, 2}}}));
    CAF_CHECK(three.frees(3, "moved"));
    CAF_CHECK(three.admin().delete_topic("deleted"));
    CAF_CHECK(three.all_free("deleted"));
    CAF_CHECK(log.count("partition expired-0: deleted offsets 0 to 3: retention") > 0);
    CAF_CHECK_EQUAL(log.count(": DeleteRecords"), 1u);
  }
}

CAF_TEST(a node that starts on a full disk evicts uploaded segments) {
  filling one{1, "object_store = 'file:///objects'\nremote_upload_interval_ms = 1000\n"};
  one.create_written("tiered", {1}, {{"remote.storage.enable", "true"}});
  one.runtime.advance(std::chrono::seconds{40});
  one.node(1).process.crash();
  one.node(1).disk.set_capacity(one.node(1).disk.used_bytes());
  test::captured_log log;
  one.restart(1);
  CAF_CHECK(one.frees(1, "tiered"));
  CAF_CHECK(one.eventually([&] { return log.count("deleted offsets 0 to 3: they remain in the object store") == 1; }));
}

CAF_TEST(a filling disk evicts as much as it lacks at once whatever the size of the segments) {
  for (auto segment_bytes : {limits::mib, 4 * limits::mib, 16 * limits::mib}) {
    filling one{1, "object_store = 'file:///objects'\nremote_upload_interval_ms = 1000\n"};
    one.create_written("tiered", {1},
                       {{"remote.storage.enable", "true"}, {"segment.bytes", std::to_string(segment_bytes)}});
    for (int i = 0; i < 12; ++i)
      CAF_REQUIRE(one.write_large("tiered"));
    one.runtime.advance(std::chrono::seconds{40});
    auto& disk = one.node(1).disk;
    const auto capacity = disk.used_bytes();
    disk.set_capacity(capacity);
    one.runtime.advance(std::chrono::seconds{7}); // housekeeping comes every five seconds
    CAF_CHECK_GREATER(capacity - disk.used_bytes(), capacity / 10);
    one.runtime.advance(std::chrono::seconds{60});
    CAF_CHECK_LESS(capacity - disk.used_bytes(), capacity / 5 + segment_bytes);
  }
}
