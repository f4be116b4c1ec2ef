// An output inherits the time of its input, unless that time would lose it.
#define CAF_SUITE output_times
#include "caf/test/unit_test.hpp"

#include "actors/operations/actor/actor_replay.hpp"
#include "actors/worker/any_thread/actor_directory.hpp"
#include "actors/worker/handler/output_rules.hpp"
#include "tests/integration/event_time/backlog_cluster.hpp"
#include "tests/integration/worker/echo_service.hpp"

using namespace troupe;
using namespace troupe::test::backlog;

namespace {

/// Reports each record when it enters, and again when it has come back 30 times.
std::string rounds_script(const std::string& next) {
  return R"(
function handle(record)
  local hops = record.value.hops or 0
  if hops % 30 == 0 then troupe.send("out", "all", {}) end
  if hops < 30 then troupe.send(")"
         + next + R"(", record.key, {hops = hops + 1}) end
end)";
}

lines counts_of_windows(backlog_cluster& cluster) {
  lines counts;
  for (const auto& value : cluster.values("sums"))
    counts.push_back(nlohmann::json::parse(value).at("count").dump());
  return counts;
}

} // namespace

CAF_TEST(a record keeps its time round a cycle and its window waits for it) {
  for (const std::string next : {"in", "mid"}) {
    backlog_cluster cluster;
    cluster.define(script_actor("saga", {"in"}, {next, "out"}, rounds_script(next)));
    cluster.define(script_actor("partner", {"mid"}, {"in"}, passing_script("in")));
    cluster.define(windows_actor());
    cluster.advance(3s);
    for (const auto minutes : {40, 30, 20})
      cluster.add("k", minutes * minute_ms);
    cluster.flush();
    cluster.advance(30s);
    CAF_CHECK_EQUAL(counts_of_windows(cluster), (lines{"2", "2"}));
    CAF_CHECK_EQUAL(cluster.counted(), 6);
  }
}

CAF_TEST(windows close behind a cycle that is never empty) {
  backlog_cluster cluster;
  auto saga = script_actor("saga", {"in"}, {"in", "out"}, rounds_script("in"));
  saga.commit_interval_ms = 50; // so each record goes round for 1.5 s
  cluster.define(saga);
  auto windows = windows_actor();
  windows.options = {{"window", "1s"}, {"grace", "0s"}, {"idle", "0s"}};
  cluster.define(windows);
  cluster.advance(3s);
  for (int number = 0; number < 100; ++number) {
    cluster.writer.send("in", {.key = "k", .value = "{}"});
    cluster.advance(200ms);
  }
  CAF_CHECK_GREATER_OR_EQUAL(cluster.values("sums").size(), 12U);
  cluster.advance(5s);
  CAF_CHECK_EQUAL(cluster.counted(), 200);
}

CAF_TEST(one turn of a cycle changes the time of no other record) {
  backlog_cluster cluster;
  cluster.define(windows_actor());
  cluster.define(script_actor("a", {"in"}, {"in", "out"}, R"(
function handle(record) troupe.send(record.key == "retry" and "in" or "out", "k", {}) end)"));
  const std::vector ages_ms{minute_ms, 10 * minute_ms, 30 * minute_ms};
  for (const auto age_ms : ages_ms) {
    cluster.add(age_ms == minute_ms ? "retry" : "k", age_ms);
    cluster.settle();
  }
  CAF_CHECK_EQUAL(cluster.ages_ms("out"), ages_ms);
}

CAF_TEST(a delay counts from the arrival unless it is told where the time is) {
  for (const auto has_time_option : {false, true}) {
    backlog_cluster cluster;
    actor_definition delay{
        .name = "a", .type = "delay", .inputs = {"in"}, .outputs = {"out"}, .options = {{"after", "20s"}}};
    if (has_time_option)
      delay.options["time_header"] = "at"; // for a record without it, the timestamp applies
    cluster.define(delay);
    cluster.add("k", hour_ms);
    cluster.advance(15s);
    CAF_CHECK_EQUAL(cluster.values("out").size(), has_time_option ? 1U : 0U);
    cluster.advance(10s);
    CAF_CHECK_EQUAL(cluster.values("out").size(), 1U);
  }
}

CAF_TEST(windows count what has gone round a cycle and what is imported after it) {
  backlog_cluster cluster;
  cluster.define(script_actor("saga", {"in"}, {"in", "out"}, R"(
function handle(record, state)
  local hops = record.value.hops or 0
  if hops % 4 == 0 then troupe.send("out", "all", {}) end
  if hops < 4 then troupe.tell("saga", record.key, {hops = hops + 1}) end
end)"));
  cluster.define(windows_actor());
  for (std::int64_t minutes = 40; minutes > 20; --minutes) {
    cluster.add("t" + encoded(minutes), minutes * minute_ms);
    if (minutes == 31)
      cluster.settle();
  }
  cluster.settle();
  CAF_CHECK_EQUAL(cluster.ages_ms("out").at(1), 39 * minute_ms);
  CAF_CHECK_EQUAL(cluster.counted(), 40);
}

CAF_TEST(windows count what is imported after a saga has restarted) {
  backlog_cluster cluster;
  auto saga = script_actor("saga", {"in"}, {"in", "out"}, R"(
function handle(record, state)
  troupe.send("out", "all", {})
  if not record.value.back then troupe.tell("saga", record.key, {back = true}) end
end)");
  cluster.define(windows_actor());
  cluster.define(saga);
  cluster.add("first", 40 * minute_ms);
  cluster.settle();
  for (const auto is_paused : {true, false}) {
    saga.paused = is_paused;
    cluster.define(saga);
    cluster.advance(5s);
  }
  cluster.add("second", 30 * minute_ms);
  cluster.settle();
  CAF_CHECK_EQUAL(cluster.counted(), 4);
}

CAF_TEST(LogAppendTime gives a whole record the time of the clock) {
  for (const std::string type : {"lua", "copy"}) {
    backlog_cluster cluster{{.out = ", message.timestamp.type = 'LogAppendTime'"}};
    auto actor = script_actor("a", {"in"}, {"out"}, "function handle(record) troupe.send('out', record) end");
    actor.type = type;
    if (type == "copy")
      actor.options.clear();
    cluster.define(actor);
    cluster.add("k", hour_ms);
    cluster.settle();
    CAF_CHECK_EQUAL(cluster.ages_ms("out"), std::vector<std::int64_t>{0});
  }
}

CAF_TEST(a cycle keeps its times whether or not windows follow) {
  for (const auto has_windows : {false, true}) {
    backlog_cluster cluster;
    auto saga = script_actor("saga", {"in"}, {"in", "out"}, R"(
function handle(record, state) troupe.send(record.value == "back" and "out" or "in", record.key, "back") end)");
    if (has_windows)
      cluster.define(windows_actor());
    cluster.define(saga);
    cluster.add("t", hour_ms);
    cluster.settle();
    CAF_CHECK_EQUAL(cluster.ages_ms("out"), std::vector{hour_ms});
  }
}

CAF_TEST(windows count what is imported after a time that was refused) {
  backlog_cluster cluster{{.out = ", message.timestamp.before.max.ms = '1h'"}};
  cluster.define(windows_actor());
  cluster.define(script_actor("a", {"in"}, {"out"}, passing_script("out")));
  for (const auto age_ms : {2 * hour_ms, 30 * minute_ms}) {
    cluster.add("k", age_ms);
    cluster.settle();
  }
  CAF_CHECK_EQUAL(cluster.ages_ms("out").at(1), 30 * minute_ms);
  CAF_CHECK_EQUAL(cluster.counted(), 2);
}

CAF_TEST(windows count a replayed dead letter) {
  for (const auto has_windows : {true, false})
    for (const std::string type : {"lua", "copy", "http"}) {
      const test::echo_service service;
      backlog_cluster cluster{{.node = "allowed_urls = ['" + service.url() + "']"}};
      if (has_windows)
        cluster.define(windows_actor());
      cluster.define(with_letters(script_actor("price", {"in"}, {"out"}, R"(
function handle(record) troupe.send("out", assert(record.key ~= "bad") and record) end)")));
      cluster.add("bad", 30 * minute_ms);
      cluster.add("good", 10 * minute_ms);
      cluster.settle();
      auto fixed = with_letters(script_actor("price", {"in"}, {"out"}, passing_script("out")));
      fixed.type = type;
      if (type != "lua")
        fixed.options.clear();
      if (type == "http")
        fixed.options["url"] = service.url();
      cluster.define(fixed);
      cluster.settle();
      CAF_REQUIRE(operations::replay_dead_letters(cluster.admin, "price"));
      cluster.settle();
      if (has_windows)
        CAF_CHECK_EQUAL(cluster.counted(), 2);
      else
        CAF_CHECK_EQUAL(cluster.ages_ms("out"), (std::vector{10 * minute_ms, 30 * minute_ms}));
    }
}

CAF_TEST(an inherited time that its topic would refuse becomes that of the clock) {
  for (const std::string arguments : {"record", "record.key, record.value"}) {
    backlog_cluster cluster{{.out = ", message.timestamp.before.max.ms = '1h'"}};
    for (const auto age_ms : {2 * hour_ms, hour_ms - 1'000, 30 * minute_ms})
      cluster.add("k", age_ms);
    cluster.define(
        script_actor("a", {"in"}, {"out"}, "function handle(record) troupe.send('out', " + arguments + ") end"));
    cluster.settle();
    CAF_CHECK_EQUAL(cluster.ages_ms("out"), (std::vector<std::int64_t>{0, 0, 30 * minute_ms}));
    CAF_CHECK_EQUAL(cluster.instances("a").at(0).restarts, 0U);
  }
}

CAF_TEST(the response of an http actor on a worker node gets an accepted time) {
  const test::echo_service service;
  backlog_cluster cluster{
      {.node = "allowed_urls = ['" + service.url() + "']\nnode = [{name = 'b'}, {name = 'w', roles = 'worker'}]",
       .out = ", message.timestamp.before.max.ms = '1h'"}};
  for (const auto age_ms : {2 * hour_ms, 30 * minute_ms})
    cluster.add("k", age_ms);
  cluster.define({.name = "a",
                  .type = "http",
                  .inputs = {"in"},
                  .outputs = {"out"},
                  .nodes = {"w"},
                  .options = {{"url", service.url()}}});
  cluster.settle();
  CAF_CHECK_EQUAL(cluster.ages_ms("out"), (std::vector<std::int64_t>{0, 30 * minute_ms}));
}

CAF_TEST(a changelog accepts an entry above the limit of the nodes) {
  backlog_cluster cluster{{.node = "message_max_bytes = 10000"}};
  cluster.define(
      script_actor("a", {"in"}, {}, "function handle(record, state) state.text = ('x'):rep(50000) return 'ok' end"));
  CAF_CHECK_EQUAL(cluster.client().ask("a", "k", "").value_or("failed"), "ok");
}

CAF_TEST(a repartition topic accepts what the inputs have accepted) {
  for (const auto is_of_earlier_release : {false, true}) {
    backlog_cluster cluster{{.node = "log_message_timestamp_before_max_ms = 3600000",
                             .in = ", partitions = 2, message.timestamp.before.max.ms = '1d'"}};
    if (is_of_earlier_release)
      CAF_REQUIRE(cluster.admin.create_topic({.name = "a-repartition", .partitions = 2}));
    for (const std::int32_t partition : {0, 1})
      cluster.add("k", 2 * hour_ms, partition);
    cluster.define(script_actor("a", {"in"}, {"out"},
                                "function handle(record, state) troupe.send('out', '', record.timestamp) end"));
    cluster.settle();
    CAF_CHECK_EQUAL(cluster.values("out"), lines(2, encoded(cluster.start_ms - 2 * hour_ms)));
  }
}

CAF_TEST(the rules of an idle instance keep no former graph of the actors) {
  const auto actors = std::make_shared<worker::actor_directory>();
  actors->set_graph(std::make_shared<worker::actor_graph>());
  const std::weak_ptr former = actors->graph();
  worker::call_settings settings;
  settings.actors = actors;
  worker::output_rules rules;
  rules.follow(settings);
  actors->set_graph(std::make_shared<worker::actor_graph>());
  CAF_CHECK(former.expired());
}
