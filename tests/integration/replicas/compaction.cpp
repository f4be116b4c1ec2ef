// Replicas that compact their logs, each by itself.
#define CAF_SUITE replica_compaction
#include "tests/integration/replicas/replica_workshop.hpp"

#include <algorithm>

#include <spdlog/spdlog.h>

#include "caf/test/dsl.hpp" // last: its macros have everyday names

using namespace troupe;
using namespace std::chrono_literals;

namespace {

struct compacted_topic : replica_workshop {
  compacted_topic() : replica_workshop{3} {
    spdlog::set_level(spdlog::level::off);
    log_options.flush_ms = 1;
    for (int id : {1, 2, 3}) {
      crash(id);
      start(id);
    }
    make_topic({1, 2, 3}, {{"cleanup.policy", "compact"},
                           {"min.cleanable.dirty.ratio", "0"},
                           {"segment.ms", "1000"},
                           {"delete.retention.ms", "30000"}});
  }

  /// Some values of five keys; then a while without any.
  void write_some() {
    for (int i = 0; i < 40; ++i) {
      auto key = "key " + std::to_string(i % 5);
      latest[key] = key + " has " + std::to_string(++written);
      CAF_REQUIRE(put(key, latest[key]) >= 0);
      pass(100ms);
    }
    CAF_REQUIRE(put("last", "last") >= 0); // the others are in segments that nobody writes to any more
    pass(20s);
  }

  /// The leader has each key once, but for what is in its last segment.
  void check() {
    std::map<std::string, std::string> found;
    auto all = read_all();
    for (auto& value : all)
      if (value != "last")
        found[value.substr(0, 5)] = value;
    CAF_CHECK(found == latest);
    CAF_CHECK(all.size() <= 25u);
  }

  std::map<std::string, std::string> latest;
  int written = 0;
};

} // namespace

CAF_TEST(whoever leads has the latest value of each key) {
  compacted_topic w;
  for (int round = 0; round < 3; ++round) {
    w.write_some();
    w.check();
    auto before = w.leader();
    w.crash(before);
    w.fence(before);
    CAF_REQUIRE(w.pass_until([&] { return w.leader() > 0 && w.leader() != before; }));
    w.check();
    w.start(before);
    CAF_REQUIRE(w.pass_until([&] { return w.isr() == "1 2 3"; }));
  }
}

CAF_TEST(a replica that begins anew copies a compacted log) {
  compacted_topic w;
  w.write_some();
  w.write_some();
  auto follower = w.leader() == 3 ? 2 : 3;
  w.wipe(follower);
  w.fence(follower);
  w.start(follower);
  CAF_REQUIRE(w.pass_until([&] { return w.isr() == "1 2 3"; }));
  for (int id : {1, 2, 3})
    if (id != follower) {
      w.crash(id);
      w.fence(id);
      w.pass(100ms);
    }
  CAF_CHECK_EQUAL(w.leader(), follower);
  w.check();
}

CAF_TEST(a deleted key does not come back) {
  compacted_topic w;
  auto is_there = [&](const std::string& value) {
    auto values = w.read_all();
    return std::find(values.begin(), values.end(), value) != values.end();
  };
  CAF_REQUIRE(w.put("gone", "not yet") >= 0);
  w.write_some();
  CAF_REQUIRE(w.put("gone", std::nullopt) >= 0);
  w.write_some();
  CAF_CHECK(!is_there("not yet") && is_there(""));
  w.pass(40s);
  w.write_some();
  CAF_CHECK(!is_there("not yet") && !is_there(""));
}

CAF_TEST(a fetch from any replica begins with records) {
  compacted_topic w;
  w.write_some();
  for (int id : {1, 2, 3}) {
    w.fetch_any(id, 0);
    auto first = record::batch_view::parse(w.mail(id).fetched.back().batches.at(0).view()).value();
    CAF_CHECK(first.base_offset() > offset{0} && first.record_count() > 0);
  }
}
