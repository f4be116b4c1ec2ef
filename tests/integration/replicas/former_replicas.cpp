#define CAF_SUITE former_replicas
#include "tests/integration/replicas/replica_workshop.hpp"

#include <spdlog/spdlog.h>

#include "caf/test/dsl.hpp" // last: its macros have everyday names

using namespace troupe;
using namespace std::chrono_literals;

namespace {

/// Node 1 leads, node 2 is the replica that is moved away and back.
struct workshop : replica_workshop {
  /// Node 2 brings what it has to segments at once, or keeps it in the journal.
  explicit workshop(bool to_segments, std::uint64_t seed = 1) : replica_workshop(2, seed) {
    spdlog::set_level(std::getenv("LOUD") ? spdlog::level::debug : spdlog::level::off);
    log_options.flush_bytes = to_segments ? 1 : log_options.flush_bytes;
    log_options.flush_ms = 3'600'000;
    crash(2);
    start(2);
  }

  void make_topic_with(int records) {
    make_topic({1, 2}, {{"min.insync.replicas", "1"}});
    for (int i = 0; i < records; ++i)
      CAF_REQUIRE_EQUAL(write(std::to_string(i)), i);
  }

  /// Both are in sync, and know that all is committed.
  bool agree() {
    auto end = counters(leader()).log_end.value();
    return isr() == "1 2" && counters(2).log_end.value() == end && counters(2).high_watermark.value() == end;
  }
};

/// All that node 2 has of the partition, in memory, journal and segments.
bool is_empty(workshop& w) {
  auto& counters = w.counters(2);
  return counters.log_end.value() == counters.log_start.value() && counters.size_bytes.value() == 0
         && counters.unflushed_bytes.value() == 0;
}

/// Bytes in the files that node 2 has of topics.
std::uint64_t segment_bytes(workshop& w) {
  std::uint64_t all = 0;
  auto& disk = w.disk(2);
  auto look = [&](auto& self, const std::string& folder) -> void {
    for (auto& name : disk.list(folder).value_or(std::vector<std::string>{})) {
      auto path = folder + "/" + name;
      if (auto file = disk.open(path, {}); file && name.ends_with(".log"))
        all += (*file)->size().value_or(0);
      else if (!file)
        self(self, path);
    }
  };
  look(look, "data/topics");
  return all;
}

} // namespace

CAF_TEST(what a replica has that is moved away is removed and it begins anew when it is one again) {
  workshop w{true};
  w.make_topic_with(20);
  CAF_REQUIRE(w.pass_until([&] { return w.agree(); }));
  CAF_REQUIRE(w.pass_until([&] { return w.counters(2).unflushed_bytes.value() == 0; }));
  CAF_CHECK(segment_bytes(w) > 0);
  w.reassign({1});
  CAF_CHECK(w.pass_until([&] { return is_empty(w) && segment_bytes(w) == 0; }));
  CAF_CHECK_EQUAL(w.write("20"), 20);
  w.reassign({1, 2});
  CAF_CHECK(w.pass_until([&] { return w.agree(); }));
  CAF_CHECK_EQUAL(w.write("21"), 21);
  // And it has everything, should it be the only one.
  w.crash(1);
  w.fence(1);
  CAF_CHECK_EQUAL(w.leader(), 2);
  CAF_CHECK(w.pass_until([&] { return w.latest() == "22"; }));
  auto values = w.read_all();
  CAF_REQUIRE_EQUAL(values.size(), 22u);
  for (std::size_t i = 0; i < values.size(); ++i)
    CAF_CHECK_EQUAL(values[i], std::to_string(i));
}

CAF_TEST(what lies below the start of a log goes with the rest) {
  workshop w{true};
  w.make_topic_with(20);
  CAF_CHECK_EQUAL(w.delete_before(7), 7);
  CAF_REQUIRE(w.pass_until([&] { return w.agree() && w.counters(2).unflushed_bytes.value() == 0; }));
  CAF_CHECK(segment_bytes(w) > 0);
  w.reassign({1});
  CAF_CHECK(w.pass_until([&] { return is_empty(w) && segment_bytes(w) == 0; }));
  w.crash(2, true);
  w.start(2);
  CAF_CHECK(is_empty(w));
  w.reassign({1, 2});
  CAF_CHECK(w.pass_until([&] { return w.agree(); }));
  CAF_CHECK_EQUAL(w.counters(2).log_start.value(), 7);
}

CAF_TEST(a replica that is moved away and back in the same life counts when it has everything again) {
  workshop w{true};
  w.make_topic_with(10);
  CAF_REQUIRE(w.pass_until([&] { return w.agree(); }));
  w.reassign({1});
  CAF_REQUIRE(w.pass_until([&] { return is_empty(w); }));
  w.cut_off(2);
  w.reassign({1, 2});
  w.pass(3s);
  CAF_CHECK_EQUAL(w.isr(), "1"); // what it once had is nothing
  w.mend(2);
  CAF_CHECK(w.pass_until([&] { return w.agree(); }));
}

CAF_TEST(what a former replica has only in the journal does not come back) {
  workshop w{false};
  w.make_topic_with(5);
  CAF_CHECK(w.pass_until([&] { return w.counters(2).log_end.value() == 5; }));
  CAF_CHECK(w.counters(2).unflushed_bytes.value() > 0);
  w.crash(2);
  w.reassign({1});
  w.start(2); // it hears of it only now
  w.pass(1s);
  CAF_CHECK(is_empty(w));
  w.crash(2, true);
  w.start(2);
  w.pass(1s);
  CAF_CHECK(is_empty(w));
  CAF_CHECK_EQUAL(w.write("5"), 5);
}

CAF_TEST(a former replica is rid of what it has in whatever moment it dies) {
  for (int ms = 0; ms < 40; ++ms) {
    workshop w{ms % 2 == 0, static_cast<std::uint64_t>(ms) + 1};
    w.make_topic_with(10);
    CAF_REQUIRE(w.pass_until([&] { return w.agree(); }));
    w.reassign({1});
    w.pass(std::chrono::milliseconds{ms / 2});
    w.crash(2, true);
    w.start(2);
    w.pass(500ms);
    CAF_REQUIRE(is_empty(w));
    w.reassign({1, 2});
    CAF_REQUIRE(w.pass_until([&] { return w.agree(); }));
  }
}
