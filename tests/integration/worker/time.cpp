#define CAF_SUITE time
#include "caf/test/unit_test.hpp"

#include "runtime/worker/time/invariants.hpp"
#include "tests/integration/worker/shop.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

/// The value is a delay in milliseconds, or "cancel".
struct reminder {
  void operator()(const message& input, context& context) const {
    if (input.value() == "cancel")
      context.unschedule(input.key());
    else
      context.schedule(input.key(), std::chrono::milliseconds{input.value<int>()});
  }
  void expired(const timer& due, context& context) const {
    context.send("out", due.key(), context.now() >= due.due() ? "due" : "early");
    if (due.key() == "boom")
      throw std::runtime_error{"exploded"};
  }
};

/// The value is the record's time.
struct views {
  windows<int> counts{"views", tumbling{100ms}, {.grace = 20ms, .idle = 30s, .late = "dead"}};

  event_time time_of(const message& input) const { return {input.value<std::int64_t>()}; }
  void operator()(const message& input, context& context) const {
    counts.update(input, context, [](int& count) { ++count; });
  }
  void closed(const window& done, context& context) const {
    context.send("out", std::string{done.key()} + "@" + std::to_string(done.start()), done.value<int>());
  }
};

void place_exactly_once(shop& cluster) {
  cluster.place([](auto& actor) {
    actor.guarantee = actor_guarantee::exactly_once;
    actor.outputs = {"out", "dead"};
  });
}

} // namespace

CAF_TEST(a stored timer survives a power cut and fires once) {
  shop cluster{{reminder{}}};
  place_exactly_once(cluster);
  cluster.write("in", {{"a", "20000"}, {"b", "5000"}, {"b", "25000"}, {"c", "5000"}, {"c", "cancel"}});
  CAF_REQUIRE(cluster.commits(5));
  CAF_CHECK(
      cluster.run_until([&] { return !cluster.instances("a").empty() && cluster.instances("a")[0].timers == 2; }));
  cluster.power_cut("n1");
  cluster.start("n1");
  cluster.advance(15s);
  CAF_CHECK_EQUAL(cluster.contents("out"), lines{});
  cluster.advance(15s);
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"a=due", "b=due"}));
}

CAF_TEST(a failing timer is retried and becomes a dead letter) {
  shop cluster{{reminder{}}};
  cluster.place([](auto& actor) { actor.dead_letter_topic = "dead"; });
  cluster.write("in", {{"boom", "10"}, {"fine", "20"}});
  CAF_REQUIRE(cluster.run_until([&] { return !cluster.contents("out").empty(); }));
  CAF_CHECK_EQUAL(cluster.contents("out"), lines{"fine=due"});
  auto dead = cluster.records("dead");
  CAF_REQUIRE_EQUAL(dead.size(), 1u);
  CAF_CHECK(dead[0].key() == "boom" && dead[0].header("troupe.attempts") == "3"
            && dead[0].header("troupe.origin.timer"));
}

CAF_TEST(timers and windows need their members) {
  shop cluster{{[](const message& input, context& context) { context.schedule(input.key(), 1s); }}};
  cluster.place([](auto& actor) { actor.dead_letter_topic = "dead"; });
  cluster.write("in", {{"k", ""}});
  CAF_CHECK(cluster.reports("schedule() needs a handler with expired("));
  cluster.advance(2s);
  CAF_CHECK_EQUAL(cluster.contents("dead"), lines{});
  CAF_CHECK_EQUAL(cluster.committed(), 0);
}

CAF_TEST(entries expire and numbers scan in order) {
  shop cluster{{[](const message& input, context& context) {
    auto& seen = context.store<int, int>("seen");
    if (input.value() == "ttl")
      seen.put(input.key<int>(), 0, {.ttl = 5s});
    else if (input.value() == "add")
      seen.update(input.key<int>(), [](int& count) { ++count; });
    else
      seen.scan(-5, 100, [&](int key, int count) { context.send("out", key, count); });
  }}};
  cluster.place();
  cluster.write("in", {{"10", "ttl"}, {"10", "add"}, {"9", "add"}, {"-1", "add"}, {"100", "add"}, {"0", "list"}});
  CAF_REQUIRE(cluster.commits(6));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"-1=1", "9=1", "10=1"}));
  cluster.advance(6s);
  CAF_CHECK(!cluster.client().get<int>("a", 10).value());
  CAF_CHECK(cluster.client().get<int>("a", 9).value() == 1);
}

CAF_TEST(windows close by the watermark and when the input is idle) {
  shop cluster{{views{}}};
  place_exactly_once(cluster);
  cluster.write("in", {{"x", "10"}, {"x", "119"}, {"x", "99"}, {"y", "120"}, {"x", "98"}});
  CAF_REQUIRE(cluster.commits(5));
  cluster.advance(20s);
  CAF_CHECK_EQUAL(cluster.contents("out"), lines{"x@0=2"});
  CAF_CHECK_EQUAL(cluster.contents("dead"), lines{"x=98"});
  auto status = cluster.instances("a").at(0);
  CAF_CHECK(status.late_records == 1 && status.watermark_ms == 120 && status.timers == 2);
  cluster.advance(15s);
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"x@0=2", "x@100=1", "y@100=1"}));
}

CAF_TEST(a time far in the future fails its record and closes no window) {
  shop cluster{{views{}}};
  cluster.place([](auto& actor) { actor.dead_letter_topic = "dead"; });
  cluster.write("in", {{"x", "10"}, {"x", "9000000000000000000"}, {"x", "11"}, {"x", "120"}});
  CAF_REQUIRE(cluster.commits(4));
  CAF_CHECK_EQUAL(cluster.contents("out"), lines{"x@0=2"});
  CAF_CHECK(cluster.records("dead").at(0).header("troupe.error")->find("more than an hour ahead") != std::string::npos);
}

CAF_TEST(a failed check restarts its instance from the last commit and blames no record) {
  static bool is_broken;
  is_broken = true;
  shop cluster{{.handler =
                    [](const message& input, context& in) {
                      counting{}(input, in);
                      CHECK_INSTANCE(!is_broken || input.value() != "second", "the test has broken it");
                    },
                .partitions = 2}};
  cluster.place([](auto& actor) {
    actor.guarantee = actor_guarantee::exactly_once;
    actor.dead_letter_topic = "dead";
  });
  producer writer{cluster.client()};
  writer.send("in", {.key = "ada", .value = "first", .partition = 0});
  writer.send("in", {.key = "ada", .value = "second", .partition = 0});
  CAF_REQUIRE(cluster.reports(
      "an internal check has failed, so the instance restarts from its last commit: the test has broken it"));
  writer.send("in", {.key = "bob", .value = "other", .partition = 1});
  cluster.advance(5s);
  CAF_CHECK_EQUAL(cluster.contents("out"), lines{"bob=1"});
  CAF_CHECK_EQUAL(cluster.instances("a").at(1).restarts, 0U);
  is_broken = false;
  CAF_REQUIRE(cluster.commits(3));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"bob=1", "ada=1", "ada=2"}));
  CAF_CHECK_EQUAL(cluster.contents("dead"), lines{});
}
