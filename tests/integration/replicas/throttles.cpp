#define CAF_SUITE throttles
#include "tests/integration/replicas/replica_workshop.hpp"

#include <spdlog/spdlog.h>

#include "caf/test/dsl.hpp" // last: its macros have everyday names

using namespace troupe;
using namespace std::chrono_literals;

// Copies that have a rate, and those that wait for room on their way.

namespace {

struct workshop : replica_workshop {
  explicit workshop(int nodes) : replica_workshop(nodes) { spdlog::set_level(spdlog::level::off); }

  void make_topic(std::vector<int> replicas) {
    if (throttled.empty())
      replica_workshop::make_topic(std::move(replicas));
    else
      replica_workshop::make_topic(std::move(replicas), {{throttled, "*"}});
  }

  std::string throttled; ///< an option that new topics have, for all of their replicas
};

/// Node 1 has 80 records of 50,000 bytes, and nobody else.
void fill(workshop& w) {
  w.make_topic({1});
  for (int i = 0; i < 80; ++i)
    w.write(std::string(50'000, 'x'));
}

/// Then node 2 is to have them as well: the time until it has.
std::int64_t ms_to_copy(workshop& w) {
  fill(w);
  w.pass(1s); // to segments
  std::int64_t took_ms = 0;
  w.reassign({1, 2});
  CAF_CHECK(w.pass_until([&] { return ++took_ms, w.isr() == "1 2"; }, 60s));
  return took_ms;
}

} // namespace

CAF_TEST(a throttled replica is copied at the rate) {
  for (auto* side : {"leader", "follower"}) {
    workshop w{2};
    w.set_broker_option(side == std::string{"leader"} ? 1 : 2, side + std::string{".replication.throttled.rate"},
                        "400000");
    w.throttled = side + std::string{".replication.throttled.replicas"};
    auto took_ms = ms_to_copy(w);
    // Four million bytes; the last megabyte, at the most, is paid for by nobody who waits.
    CAF_CHECK(took_ms > 7'000);
    CAF_CHECK(took_ms < 11'000);
    // In sync, nobody waits.
    std::int64_t begun = w.now_ms();
    for (int i = 0; i < 20; ++i)
      CAF_CHECK(w.write(std::string(50'000, 'y')) >= 0);
    CAF_CHECK(w.now_ms() - begun < 1'000);
  }
}

CAF_TEST(a follower knows what it lacks while it is copied) {
  workshop w{2};
  w.set_broker_option(1, "leader.replication.throttled.rate", "400000");
  w.throttled = "leader.replication.throttled.replicas";
  fill(w);
  w.reassign({1, 2});
  auto& known = w.counters(2);
  CAF_REQUIRE(w.pass_until([&] { return known.log_end.value() > 0; }));
  CAF_CHECK(known.log_end.value() < 80);
  CAF_CHECK_EQUAL(known.leader_high_watermark.value(), 80);
  CAF_CHECK(w.pass_until([&] { return known.log_end.value() == 80; }));
}

CAF_TEST(a replica that no list names is not throttled) {
  workshop w{2};
  w.set_broker_option(1, "leader.replication.throttled.rate", "400000");
  CAF_CHECK(ms_to_copy(w) < 1'000);
}

CAF_TEST(a replica that is behind waits for room on the way to its node) {
  workshop w{2};
  w.make_topic({1});
  w.write("0");
  auto others = w.catching_up->take(node_id{2}, 64 * limits::mib);
  w.reassign({1, 2});
  w.pass(10s);
  CAF_CHECK_EQUAL(w.isr(), "1");
  others = nullptr;
  CAF_CHECK(w.pass_until([&] { return w.isr() == "1 2"; }, 1s));
  CAF_CHECK_EQUAL(w.catching_up->on_its_way(node_id{2}), 0); // all was given back
}

CAF_TEST(a replica catches up beside others that refill the window at once) {
  workshop w{2};
  fill(w);
  auto others = w.catching_up->take(node_id{2}, 64 * limits::mib);
  w.reassign({1, 2});
  for (int round = 0; round < 20; ++round) {
    w.pass(50ms);
    others = nullptr;
    others = w.catching_up->take(node_id{2}, 64 * limits::mib);
  }
  CAF_CHECK_EQUAL(w.isr(), "1 2");
}

CAF_TEST(replicas that throttle themselves and others do not wait for each other) {
  workshop w{2};
  w.set_broker_option(2, "follower.replication.throttled.rate", "400000");
  w.throttled = "follower.replication.throttled.replicas";
  auto others = w.catching_up->take(node_id{2}, 64 * limits::mib);
  CAF_CHECK(ms_to_copy(w) > 7'000); // it gets there, at its rate
  CAF_CHECK_EQUAL(w.catching_up->on_its_way(node_id{2}), static_cast<std::int64_t>(64 * limits::mib));
}

CAF_TEST(who is no replica any more takes no room on the way to its node) {
  workshop w{2};
  fill(w);
  w.reassign({1, 2});
  CAF_REQUIRE(w.pass_until([&] { return w.catching_up->on_its_way(node_id{2}) > 0; }, 1s));
  w.reassign({1});
  w.pass(1s);
  CAF_CHECK_EQUAL(w.isr(), "1");
  CAF_CHECK_EQUAL(w.catching_up->on_its_way(node_id{2}), 0);
}

CAF_TEST(without the throttle the copy goes on at once) {
  workshop w{2};
  w.set_broker_option(1, "leader.replication.throttled.rate", "1000");
  w.throttled = "leader.replication.throttled.replicas";
  fill(w);
  w.reassign({1, 2});
  w.pass(10s);
  CAF_CHECK_EQUAL(w.isr(), "1");
  w.set_option("leader.replication.throttled.replicas", "");
  CAF_CHECK(w.pass_until([&] { return w.isr() == "1 2"; }, 1s));
}

CAF_TEST(a large response waits for the allowance of the follower and returns it) {
  replica_workshop w{2};
  w.make_topic({1, 2}, {{"max.message.bytes", "8000000"}});
  CAF_REQUIRE_EQUAL(w.write("small"), 0);
  auto others = w.catching_up->open_charge(node_id{2});
  auto allowance = others->allowance;
  auto whole = allowance->exchange(0);
  others->spent_bytes = whole;
  CAF_REQUIRE_EQUAL(w.write(std::string(replication::records_max_bytes, 'x'), 1), 1);
  w.pass(std::chrono::milliseconds{500});
  CAF_CHECK_EQUAL(w.counters(2).log_end.value(), 1);
  others.reset();
  CAF_CHECK(w.pass_until([&] { return w.counters(2).log_end.value() == 2 && *allowance == whole; }));
}
