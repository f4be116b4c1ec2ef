// The timers of a backlog give the results of live records, within their memory.
#define CAF_SUITE backlogs
#include "caf/test/unit_test.hpp"

#include "tests/integration/event_time/backlog_cluster.hpp"

using namespace troupe;
using namespace troupe::test::backlog;

CAF_TEST(the timers of all keys fire in their order among the records) {
  backlog_cluster cluster;
  cluster.add("a", 31 * minute_ms);
  cluster.add("b", 30 * minute_ms);
  cluster.add("a", 2 * minute_ms);
  cluster.add("b", minute_ms);
  cluster.flush();
  cluster.define(script_actor("silence", {"in"}, {"out"}, silence_script));
  cluster.settle();
  CAF_CHECK_EQUAL(cluster.values("out"), (lines{"a silent", "b silent", "a back", "b back"}));
}

CAF_TEST(ten hours of backlog need the store of five minutes) {
  constexpr std::int64_t count = 3'000;
  for (const std::int32_t partitions : {1, 3}) {
    backlog_cluster cluster{{.in = ", partitions = " + encoded(partitions)}};
    for (std::int64_t number = 0; number < count; ++number)
      cluster.add("e" + encoded(number), 11 * hour_ms - number * 10 * hour_ms / count,
                  static_cast<std::int32_t>(number % partitions));
    cluster.flush();
    auto unique = script_actor("unique", {"in"}, {"out"}, R"(
function handle(record, state)
  state.seen = true
  troupe.schedule_at("forget", record.timestamp + 5 * 60000)
  troupe.send("out", record)
end
function expired(timer, state) troupe.delete() end)");
    unique.store = actor_store::memory;
    unique.store_max_bytes = 20'000; // for about 70 keys, and 25 are live
    cluster.define(unique);
    cluster.settle();
    CAF_CHECK_EQUAL(std::ssize(cluster.records("out")), count);
  }
}

CAF_TEST(a timeout does not overtake an answer that lies behind the record of a fast clock) {
  backlog_cluster cluster;
  cluster.add("a", 14 * minute_ms);
  cluster.add("fast", minute_ms);
  cluster.add("a", 5 * minute_ms);
  cluster.flush();
  cluster.define(script_actor("silence", {"in"}, {"out"}, silence_script));
  cluster.settle();
  CAF_CHECK_EQUAL(cluster.values("out"), lines{});
}

CAF_TEST(a timeout does not overtake an answer that lies behind a leap of hours) {
  backlog_cluster cluster;
  cluster.add("a", 10 * hour_ms);
  cluster.add("fast", minute_ms);
  cluster.add("a", 10 * hour_ms - minute_ms);
  cluster.flush();
  cluster.define(script_actor("silence", {"in"}, {"out"}, silence_script));
  cluster.settle();
  CAF_CHECK_EQUAL(cluster.values("out"), lines{"a silent"});
}

CAF_TEST(a timeout does not overtake an answer that another instance has written far behind) {
  backlog_cluster cluster{{.in = ", partitions = 2"}};
  auto parser = script_actor("parser", {"in"}, {"mid"}, passing_script("mid"));
  parser.paused = true;
  cluster.define(parser);
  const std::string large(600'000, 'x'); // so that no fetch has both of the others
  cluster.writer.send("mid", {.key = "a", .value = "", .timestamp = cluster.start_ms - 14 * minute_ms});
  for (int count = 0; count < 5; ++count)
    cluster.writer.send("mid", {.key = "b", .value = large, .timestamp = cluster.start_ms - minute_ms});
  cluster.writer.send("mid", {.key = "a", .value = "", .timestamp = cluster.start_ms - 5 * minute_ms});
  cluster.flush();
  cluster.define(script_actor("silence", {"mid"}, {"out"}, silence_script));
  cluster.advance(5s);
  CAF_CHECK_EQUAL(cluster.instances("silence").at(0).handled, 7U);
  CAF_CHECK_EQUAL(cluster.values("out"), lines{});
}

CAF_TEST(with wait_for_upstream a timer keeps its place although it is only just overdue) {
  backlog_cluster cluster;
  const auto began = cluster.now();
  auto advance_to = [&](std::chrono::milliseconds time) { cluster.advance(began + time - cluster.now()); };
  auto parser = script_actor("parser", {"in"}, {"mid"}, passing_script("mid"));
  auto silence = script_actor("silence", {"mid"}, {"out"}, silence_script);
  silence.wait_for_upstream = true;
  cluster.add("b", 30 * minute_ms);
  cluster.add("a", 10 * minute_ms - 10'000);
  cluster.flush();
  cluster.define(parser);
  cluster.define(silence);
  advance_to(8s);
  parser.paused = true;
  cluster.define(parser);
  advance_to(9s);
  cluster.add("c", -9'000); // it holds up the round that would fire the timer of "a"
  cluster.flush();
  advance_to(10'200ms);
  cluster.add("b", -10'200);
  cluster.flush();
  parser.paused = false;
  cluster.define(parser);
  cluster.settle();
  CAF_CHECK_EQUAL(cluster.values("out"), (lines{"b silent", "a silent", "b back"}));
}

CAF_TEST(a timeout does not overtake the first forwarded answer after a pause) {
  backlog_cluster cluster{{.in = ", partitions = 2"}};
  const auto keys = keys_of_instance(0, 3);
  auto silence = script_actor("silence", {"in"}, {"out"}, silence_script);
  cluster.define(silence);
  cluster.add(keys[0], hour_ms); // it leaves state, and no timer
  cluster.settle();
  silence.paused = true;
  cluster.define(silence);
  cluster.advance(5s);
  cluster.add(keys[1], 14 * minute_ms);
  cluster.add(keys[2], minute_ms);
  cluster.add(keys[1], 5 * minute_ms, 1);
  cluster.flush();
  silence.paused = false;
  cluster.define(silence);
  cluster.settle();
  CAF_CHECK_EQUAL(cluster.values("out"), lines{keys[0] + " silent"});
}

CAF_TEST(a timeout does not overtake the first forwarded answer of a running actor) {
  backlog_cluster cluster{{.in = ", partitions = 2"}};
  cluster.define(script_actor("silence", {"in"}, {"out"}, silence_script));
  const auto keys = keys_of_instance(0, 3);
  cluster.add(keys[0], 0);
  cluster.settle();
  cluster.add(keys[1], 5 * minute_ms, 1);
  cluster.add(keys[1], 14 * minute_ms);
  cluster.add(keys[2], minute_ms);
  cluster.settle();
  CAF_CHECK_EQUAL(cluster.values("out"), lines{});
}

CAF_TEST(an earlier round does not let a timeout overtake an answer that is imported with its order) {
  for (const auto waits_for_upstream : {false, true}) {
    backlog_cluster cluster;
    auto silence = script_actor("silence", {"in"}, {"out"}, silence_script);
    silence.wait_for_upstream = waits_for_upstream;
    cluster.define(silence);
    cluster.add("first", hour_ms); // its timer needs a round
    cluster.settle();
    cluster.add("a", 14 * minute_ms);
    cluster.add("b", minute_ms);
    cluster.add("a", 5 * minute_ms);
    cluster.settle();
    CAF_CHECK_EQUAL(cluster.values("out"), lines{"first silent"});
  }
}

CAF_TEST(imports that never pause do not keep a timer from firing) {
  backlog_cluster cluster{{.in = ", partitions = 2"}};
  cluster.define(script_actor("a", {"in"}, {"out"}, R"(
function handle(record, state)
  if record.key == "0" then troupe.schedule("live", 1000) else troupe.schedule_at("old", record.timestamp + 1) end
end
function expired(timer, state) if timer.name == "live" then troupe.send("out", "all", "fired") end end)"));
  for (int number = 0; number < 400; ++number) {
    cluster.add(encoded(number), hour_ms - 10 * number);
    cluster.flush();
    cluster.advance(10ms);
  }
  CAF_CHECK_EQUAL(cluster.values("out"), lines{"fired"});
}

CAF_TEST(a timeout does not overtake an answer that lies several fetches behind) {
  for (const std::int32_t partitions : {1, 2}) {
    backlog_cluster cluster{{.in = ", partitions = " + encoded(partitions)}};
    const std::string order(100'000, 'x');
    constexpr int count = 80;
    for (int number = 0; number < count; ++number)
      cluster.writer.send("in", {.key = encoded(number),
                                 .value = order,
                                 .timestamp = cluster.start_ms - (100 - number) * minute_ms,
                                 .partition = 0});
    for (int number = 1; number < count; ++number)
      cluster.add(encoded(number), (99 - number) * minute_ms);
    cluster.flush();
    cluster.define(script_actor("shop", {"in"}, {"out"}, R"(
function handle(record, state)
  if type(record.value) == "string" then troupe.schedule_at("unpaid", record.timestamp + 10 * 60000)
  else troupe.unschedule("unpaid") end
end
function expired(timer, state) troupe.send("out", "all", timer.key) end)"));
    cluster.settle();
    CAF_CHECK_EQUAL(cluster.values("out"), lines{"0"});
  }
}

CAF_TEST(by default no record overtakes one that an earlier actor has yet to pass on) {
  for (const auto is_turned_off : {false, true}) {
    backlog_cluster cluster;
    auto parser = script_actor("parser", {"dead"}, {"mid"}, passing_script("mid"));
    parser.paused = true;
    cluster.define(parser);
    auto shop = script_actor("shop", {"in", "mid"}, {"out"},
                             "function handle(record, state) troupe.send('out', '', record.value) end");
    if (is_turned_off)
      shop.wait_for_upstream = false;
    cluster.define(shop);
    cluster.write("dead", {{"o1", "order"}});
    cluster.advance(1s);
    cluster.write("in", {{"o1", "payment"}});
    cluster.advance(5s);
    parser.paused = false;
    cluster.define(parser);
    cluster.settle();
    CAF_CHECK_EQUAL(cluster.values("out"), (is_turned_off ? lines{"payment", "order"} : lines{"order", "payment"}));
  }
}

CAF_TEST(wait_for_upstream does not wait for the records in a delay) {
  backlog_cluster cluster;
  cluster.define(
      {.name = "remind", .type = "delay", .inputs = {"in"}, .outputs = {"mid"}, .options = {{"after", "20s"}}});
  auto shop = script_actor("shop", {"in", "mid"}, {"out"},
                           "function handle(record, state) troupe.send('out', '', record.topic) end");
  shop.wait_for_upstream = true;
  cluster.define(shop);
  cluster.advance(3s);
  cluster.write("in", {{"o1", "tea"}});
  cluster.advance(2s);
  CAF_CHECK_EQUAL(cluster.values("out"), lines{"in"});
  cluster.advance(20s);
  CAF_CHECK_EQUAL(cluster.values("out"), (lines{"in", "mid"}));
}
