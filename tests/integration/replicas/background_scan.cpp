// The scanner, the partitions, the readers and the flushers of three nodes together. No consumer reads the damage.
#define CAF_SUITE background_scan
#include "actors/storage/log_scanner.hpp"
#include "runtime/storage/directory_check.hpp"
#include "tests/integration/replicas/replica_workshop.hpp"

#include <set>

#include <spdlog/spdlog.h>

#include "caf/test/dsl.hpp" // last: its macros have everyday names

using namespace troupe;
using namespace std::chrono_literals;

namespace {

/// Three segments of 1 MiB, each several times what one repair response holds.
struct scanned : replica_workshop {
  explicit scanned(const std::vector<int>& replicas = {1, 2, 3}, std::vector<metadata::config_entry> configs = {})
      : replica_workshop{3} {
    spdlog::set_level(spdlog::level::off);
    retention_check_interval_ms = 200;
    store_in_segments(true);
    configs.push_back({"segment.bytes", "1048576"});
    configs.push_back({"retention.ms", "-1"});
    make_topic(replicas, std::move(configs));
    for (int i = 0; i < 28; ++i)
      add();
    pass(1s);
  }

  void add(const std::string& key = {}) {
    auto& value = all.emplace_back(100'000, static_cast<char>('a' + all.size() % 26));
    CAF_REQUIRE(put(key.empty() ? std::to_string(all.size()) : key, value) >= 0);
  }

  void start_scan(int id, storage::scan_options options = {3'600'000, 8 << 20}) {
    log_scanner_settings settings;
    settings.options = options;
    settings.clock = neighbours_of(id).clock;
    settings.state = saved;
    settings.save = [](const storage::scan_state&) { return true; };
    settings.corruption = corruption(id);
    settings.partitions = std::make_shared<metrics::partition_table>();
    lend(id,
         caf::actor_cast<caf::strong_actor_ptr>(spawn_log_scanner(system(), settings, neighbours_of(id).partitions)));
  }

  void restart(int id) {
    crash(id);
    start(id);
  }

  std::vector<std::string> segments(int id) {
    std::set<std::string> files;
    CAF_REQUIRE(storage::dump_segments(
        disk(id), "data", std::nullopt, [&](const storage::stored_batch& b) { files.insert("data/" + b.file); },
        [](const storage::finding&) {}));
    return {files.begin(), files.end()};
  }

  /// Without the padding.
  std::string content(int id, const std::string& file) {
    auto text = disk(id).content(file).value_or("");
    return text.erase(text.find_last_not_of('\0') + 1);
  }

  bool repairs(int id, std::uint64_t count) {
    return pass_until([&] { return corruption(id)->repaired.value() >= count && corruption(id)->size() == 0; });
  }
  bool completes_pass(int id) {
    return pass_until([&] { return corruption(id)->scan_completed_at_ms.value() > 0; });
  }
  std::uint64_t found(int id) { return corruption(id)->found.value(); }

  std::vector<std::string> all;
  std::shared_ptr<storage::scan_state> saved = std::make_shared<storage::scan_state>();
};

std::string index_of(const std::string& segment) { return segment.substr(0, segment.size() - 3) + "index"; }

} // namespace

CAF_TEST(flipped bits and unreadable sectors are repaired on a leader and on a follower) {
  for (int id : {1, 2}) {
    scanned w;
    auto files = w.segments(id);
    CAF_REQUIRE_EQUAL(files.size(), 3u);
    w.disk(id).flip_bit(files[0], 350'000, 1);
    w.disk(id).make_unreadable(files[1], 90'000, 600'000);
    w.disk(id).make_unreadable(files[2], w.content(id, files[2]).size() - 1, 1);
    w.start_scan(id);
    CAF_CHECK(w.repairs(id, 3));
    CAF_CHECK_EQUAL(w.found(id), 3u);
    CAF_CHECK(w.segments(id) == files);
    for (auto& file : files)
      CAF_CHECK(w.content(id, file) == w.content(3, file));
  }
}

CAF_TEST(each missing segment is restored with its index while the node runs or after a start) {
  for (std::size_t which = 0; which < 6; ++which) {
    scanned w;
    auto file = w.segments(2)[which % 3];
    w.disk(2).lose_file(file);
    w.disk(2).lose_file(index_of(file));
    if (which >= 3)
      w.restart(2);
    w.saved->started_at = w.neighbours_of(2).clock->wall(); // no pass is due
    w.start_scan(2);
    CAF_CHECK(w.repairs(2, 1));
    CAF_CHECK(w.content(2, file) == w.content(3, file));
    CAF_CHECK(w.pass_until([&] { return w.disk(2).content(index_of(file)).has_value(); }));
    w.add();
    CAF_CHECK(w.pass_until([&] { return w.counters(2).unflushed_bytes.value() == 0; }));
    CAF_CHECK_EQUAL(w.found(2), 1u);
  }
}

CAF_TEST(a read finds a missing or short segment when the scan is off) {
  for (auto is_missing : {true, false}) {
    scanned w;
    for (int id : {1, 2, 3})
      w.restart(id);
    CAF_REQUIRE(w.pass_until([&] { return w.isr() == "1 2 3" && w.leader() > 0 && w.latest() == "28"; }));
    auto file = w.segments(w.leader())[1];
    if (is_missing)
      w.disk(w.leader()).lose_file(file);
    else
      w.disk(w.leader()).plant_file(file, w.content(w.leader(), file).substr(0, 250'000));
    CAF_CHECK(w.pass_until([&] { return w.read_all() == w.all; }, 5s));
  }
}

CAF_TEST(a first segment is restored from the log start when the replicas serve nothing before it) {
  scanned w;
  CAF_REQUIRE_EQUAL(w.delete_before(3), 3);
  w.add();
  w.pass(1s);
  auto file = w.segments(2)[0];
  w.disk(2).lose_file(file);
  w.start_scan(2);
  CAF_CHECK(w.repairs(2, 1));
  CAF_CHECK(w.content(2, file).substr(310'000) == w.content(3, file).substr(310'000));
}

CAF_TEST(a damaged or unreadable index is rebuilt) {
  scanned w;
  auto files = w.segments(1);
  w.disk(1).flip_bit(index_of(files[0]), 40, 0);
  w.disk(1).make_unreadable(index_of(files[1]), 0, 1);
  w.start_scan(1, {2'000, 8 << 20});
  w.pass(8s);
  CAF_CHECK_EQUAL(w.corruption(1)->rebuilt_indexes.value(), 2u);
  CAF_CHECK_EQUAL(w.found(1), 0u);
}

CAF_TEST(damage without a healthy copy is kept and reported until a replica returns) {
  scanned w;
  auto file = w.segments(1)[0];
  w.crash(3);
  for (int id : {1, 2})
    w.disk(id).flip_bit(file, 150'000, 0);
  auto damaged = w.content(1, file);
  w.start_scan(1);
  CAF_REQUIRE(w.completes_pass(1));
  w.pass(5s);
  CAF_CHECK(w.content(1, file) == damaged);
  auto messages = w.corruption(1)->messages();
  CAF_REQUIRE_EQUAL(messages.size(), 1u);
  CAF_CHECK(messages[0].starts_with("t/0 is corrupt from offset 1 to 1 and not repaired: " + file));
  w.start(3);
  CAF_CHECK(w.repairs(1, 1));
  CAF_CHECK_EQUAL(w.found(1), 1u);
  CAF_CHECK(w.content(1, file) == w.content(3, file));
}

CAF_TEST(a single replica takes writes without its last segment and remembers the damage) {
  scanned w{{1}};
  w.disk(1).lose_file(w.segments(1).back());
  w.restart(1);
  CAF_REQUIRE(w.pass_until([&] { return w.leader() == 1 && w.latest() == "28"; }));
  w.add();
  CAF_CHECK(w.pass_until([&] { return w.counters(1).unflushed_bytes.value() == 0; }));
  w.disk(1).flip_bit(w.segments(1)[0], 150'000, 0);
  w.start_scan(1);
  CAF_REQUIRE(w.pass_until([&] { return w.saved->completed_at != no_timestamp; }));
  w.restart(1);
  w.start_scan(1);
  CAF_CHECK(w.pass_until([&] { return w.found(1) == 2; }));
  CAF_CHECK_EQUAL(w.corruption(1)->replicas().begin()->second.ranges, 2u);
  CAF_REQUIRE_EQUAL(w.delete_before(29), 29);
  CAF_CHECK(w.pass_until([&] { return w.corruption(1)->size() == 0; }));
}

CAF_TEST(the scan keeps its rate and finishes on a node that is killed every three seconds) {
  scanned w;
  w.disk(2).flip_bit(w.segments(2)[2], 750'000, 0);
  auto restarts = 0;
  for (; restarts < 30 && w.corruption(2)->repaired.value() == 0; ++restarts) {
    w.restart(2);
    w.start_scan(2, {3'600'000, 512 << 10});
    w.pass(3s);
    CAF_CHECK_LESS(w.corruption(2)->scan_read_bytes.value(), (2u * 512 + 400) << 10);
  }
  CAF_CHECK_GREATER(restarts, 2);
  CAF_CHECK_LESS(restarts, 30);
}

CAF_TEST(retention and compaction and truncation under the scan raise no alarm) {
  scanned w{{1, 2, 3},
            {{"cleanup.policy", "compact,delete"},
             {"retention.bytes", "2500000"},
             {"min.cleanable.dirty.ratio", "0.01"},
             {"min.insync.replicas", "1"}}};
  for (int id : {1, 2, 3})
    w.start_scan(id, {1, 1 << 30});
  w.pass(1s);
  for (int i = 0; i < 45; ++i) {
    w.add(i % 3 == 0 ? "same" : "");
    w.pass(10ms);
  }
  w.cut_off(1);
  for (int i = 0; i < 15; ++i)
    w.send(1, std::string(300'000, 'x'), 1);
  w.pass(50ms);
  w.fence(1);
  w.add();
  w.mend(1);
  w.unfence(1);
  CAF_CHECK(w.pass_until([&] { return w.isr() == "1 2 3"; }));
  for (int id : {1, 2, 3}) {
    CAF_CHECK_GREATER(w.counters(id).log_start.value(), 0);
    CAF_CHECK_GREATER(w.corruption(id)->scan_read_bytes.value(), 20u << 20);
    CAF_CHECK_EQUAL(w.found(id) + w.corruption(id)->rebuilt_indexes.value(), 0u);
  }
}
