#define CAF_SUITE event_order
#include "caf/test/unit_test.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "actors/application/actor_windows.hpp"
#include "actors/operations/actor/actor_moves.hpp"
#include "runtime/worker/placement/homes.hpp"
#include "tests/integration/worker/meter.hpp"
#include "tests/support/check_contains.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

constexpr std::int64_t noon_ms = 1'600'000'020'000;
constexpr std::int64_t month_s = std::int64_t{30} * 86'400;

struct per_minute {
  windows<int> minutes{"minutes", tumbling{1min}, {.grace = 5s}};

  void start(context& in) const {
    if (in.option("is_source"))
      in.report_progress(0);
    if (in.option("is_at_end"))
      in.every(100ms, [](context& polled) { polled.report_progress(polled.now()); });
  }
  void operator()(const message& input, context& in) const {
    minutes.update(input, in, [](int& count) { ++count; });
  }
  static void closed(const window& done, context& in) {
    in.send("out", done.key(), "{\"count\":" + std::string{done.value()} + "}");
  }
};

struct counter : shop {
  explicit counter(bool is_builtin, int partitions = 1) : shop({.handler = per_minute{}, .partitions = partitions}) {
    if (is_builtin) {
      actor.type = "aggregate";
      actor.options = {{"window", "1min"}, {"idle", "0s"}};
    }
  }

  void put(const std::vector<std::int64_t>& seconds, const std::string& topic = "in") {
    for (const auto second : seconds)
      writer.send(topic, {.key = "k", .value = "{}", .timestamp = noon_ms + second * 1'000});
    CAF_REQUIRE(writer.flush());
  }

  std::string counts_after(std::chrono::milliseconds time) {
    advance(time);
    std::string all;
    for (const auto& one : records("out"))
      all += nlohmann::json::parse(one.value()).at("count").dump() + " ";
    return all;
  }

  producer writer{client()};
};

/// Counts all keys together, behind a source. The test writes in that source's place.
struct log_counter : counter {
  explicit log_counter(int partitions) : counter(true, partitions) {
    define({.name = "source",
            .type = "tested",
            .outputs = {"in"},
            .options = {{"is_source", "true"}, {"is_at_end", "true"}}});
    actor.options["by"] = "site";
    place();
    CAF_REQUIRE(reaches(instance_state::running, static_cast<std::size_t>(partitions)));
  }

  void append(const std::string& file, const std::vector<std::int64_t>& seconds) {
    for (const auto second : seconds)
      writer.send("in",
                  {.key = file, .value = R"({"site":"a"})", .timestamp = noon_ms + second * 1'000, .partition = 0});
    CAF_REQUIRE(writer.flush());
  }
};

/// Cannot forward the records of partition 0 while `is_blocked`.
struct half_forwarded {
  static inline bool is_blocked = false;

  static new_key key_of(const message& input) {
    if (is_blocked && input.partition() == 0)
      throw retry_later{"blocked"};
    return {std::string{input.key()}};
  }
  void operator()(const message& input, context& in) const { in.send("out", input.key(), input.value()); }
};

/// Cannot get past a record with the value "wait" while `is_blocked`.
struct held_up {
  static inline bool is_blocked = false;

  static new_key key_of(const message& input) { return {std::string{input.key()}}; }
  void operator()(const message& input, context& in) const {
    if (input.value() != "wait")
      in.send("out", input.key(), input.value());
    else if (is_blocked)
      throw retry_later{"blocked"};
  }
};

std::string key_with_homes(const std::map<std::int32_t, std::int32_t>& by_count) {
  for (int key = 100;; ++key)
    if (std::ranges::all_of(by_count,
                            [key](auto one) { return worker::home_of(encoded(key), one.first) == one.second; }))
      return encoded(key);
}

/// Says where each record was.
struct locator {
  static constexpr bool survives_bad_records = true;
  static constexpr bool keeps_keyless_records = true;

  static new_key key_of(const message& /*input*/) { return {"ada"}; }
  static std::optional<std::string> forwarded_value(const message& input) {
    return std::string{input.value().substr(0, 3)};
  }
  void operator()(const message& input, context& in) const {
    in.send("out", input.value<int>(),
            std::string{input.topic()} + "-" + encoded(input.partition()) + "@" + encoded(input.offset()));
  }
};

} // namespace

CAF_TEST(one wrong time costs only its own record) {
  for (const auto is_builtin : {true, false})
    for (const auto ends_batch : {true, false}) {
      counter cluster{is_builtin, 2};
      cluster.place();
      CAF_REQUIRE(cluster.reaches(instance_state::running, 2));
      cluster.put(ends_batch ? std::vector<std::int64_t>{0, 1, 2, month_s}
                             : std::vector<std::int64_t>{0, 1, month_s, 2});
      cluster.advance(ends_batch ? 700ms : 5s);
      cluster.put({3, 70});
      CAF_CHECK_EQUAL(cluster.counts_after(3s), "4 ");
      cluster.put({86'400});
      CAF_CHECK_EQUAL(cluster.counts_after(3s), "4 1 ");
    }
}

CAF_TEST(the last line of a sparse log counts although older lines of another file follow) {
  for (const auto partitions : {1, 2, 3})
    for (const auto* file : {"first", "one line"}) {
      log_counter cluster{partitions};
      cluster.append("first", {0, 1});
      cluster.append(file, {86'400});
      cluster.append("second", {2, 70});
      CAF_CHECK_EQUAL(cluster.counts_after(5s), "3 1 ");
    }
}

CAF_TEST(one wrong time from a source costs only its own record) {
  const std::vector<std::int64_t> seconds{0, 1, month_s, 2, 3};
  for (const std::string keys : {"aaaaa", "aaaba", "aabbb", "abcde"}) {
    log_counter cluster{2};
    for (std::size_t line = 0; line < seconds.size(); ++line)
      cluster.append(keys.substr(line, 1), {seconds[line]});
    CAF_CHECK_EQUAL(cluster.counts_after(5s), "");
    cluster.append("a", {4, 70});
    CAF_CHECK_EQUAL(cluster.counts_after(3s), "5 ");
  }
}

CAF_TEST(a rescale keeps the order of a backlog that is partly forwarded) {
  shop cluster{{.handler = half_forwarded{}, .partitions = 2}};
  half_forwarded::is_blocked = true;
  producer writer{cluster.client()};
  for (int turn = 0; turn < 4; ++turn)
    for (int key = 0; key < 12; ++key)
      writer.send("in",
                  {.key = encoded(key), .value = encoded(turn), .timestamp = noon_ms + turn, .partition = turn % 2});
  CAF_REQUIRE(writer.flush());
  cluster.place();
  CAF_REQUIRE(cluster.commits(24));
  CAF_REQUIRE(operations::rescale_actor(cluster.admin, "a", {3}));
  for (int key = 0; key < 12; ++key)
    cluster.write("in", {{encoded(key), "4"}});
  cluster.advance(2s);
  half_forwarded::is_blocked = false;
  cluster.advance(15s);
  std::map<int, std::string> turns;
  for (const auto& one : cluster.records("out"))
    turns[one.key<int>()] += one.value();
  for (int key = 0; key < 12; ++key)
    CAF_CHECK_EQUAL(turns[key], "01234");
}

// After the first rescale, turn 0 of some keys waits at instance 2, and their turn 1 still at instance 0.
CAF_TEST(further rescales keep the order of records that are still moving) {
  for (const auto last_count : {4, 5}) {
    shop cluster{{.handler = held_up{}, .partitions = 2}};
    held_up::is_blocked = true;
    auto write_turn = [&](int turn) {
      for (int key = 0; key < 60; ++key)
        cluster.write("in", {{encoded(key), encoded(turn)}});
    };
    cluster.write("in", {{key_with_homes({{2, 0}, {3, 2}, {4, 2}, {5, 2}}), "wait"}});
    write_turn(0);
    cluster.write("in", {{key_with_homes({{2, 0}, {3, 0}, {4, 0}, {5, 1}}), "wait"}});
    write_turn(1);
    cluster.place([](auto& actor) { actor.restart_backoff_max_ms = 1'000; });
    CAF_REQUIRE(cluster.commits(122));
    for (int count = 3; count <= last_count; ++count) {
      CAF_REQUIRE(operations::rescale_actor(cluster.admin, "a", {count}));
      cluster.advance(3s);
    }
    write_turn(2);
    held_up::is_blocked = false;
    cluster.advance(10s);
    std::map<int, std::string> turns;
    for (const auto& one : cluster.records("out"))
      turns[one.key<int>()] += one.value();
    for (int key = 0; key < 60; ++key)
      CAF_CHECK_EQUAL(turns[key], "012");
  }
}

CAF_TEST(a changed grace period applies to open windows and opens no closed one) {
  counter cluster{true};
  cluster.place();
  cluster.put({0, 1, 70});
  CAF_CHECK_EQUAL(cluster.counts_after(3s), "2 ");
  cluster.place([](auto& actor) { actor.options["grace"] = "10min"; });
  cluster.advance(2s);
  cluster.put({2, 200});
  cluster.advance(2s);
  cluster.put({71, 72});
  CAF_CHECK_EQUAL(cluster.counts_after(2s), "2 ");
  cluster.place([](auto& actor) { actor.options["grace"] = "1s"; });
  CAF_CHECK_EQUAL(cluster.counts_after(3s), "2 3 ");
}

CAF_TEST(windows close on request once the backlog is handled) {
  counter cluster{true, 3};
  cluster.place([](auto& actor) { actor.paused = true; });
  cluster.put({0, 1, month_s, 2});
  CAF_REQUIRE(application_support::close_windows(cluster.admin, "a", noon_ms + 60'000));
  CAF_CHECK(application_support::is_closing_windows(cluster.admin, "a") == true);
  cluster.place([](auto& actor) { actor.paused = false; });
  CAF_REQUIRE(cluster.run_until([&] { return application_support::is_closing_windows(cluster.admin, "a") == false; }));
  CAF_CHECK_EQUAL(cluster.counts_after(100ms), "3 ");
  cluster.put({60, 61});
  CAF_REQUIRE(application_support::close_windows(cluster.admin, "a"));
  CAF_CHECK_EQUAL(cluster.counts_after(3s), "3 2 1 ");
}

CAF_TEST(windows wait for a paused upstream actor and close within a second of each stage) {
  counter cluster{false};
  actor_definition parser{.name = "parser", .type = "copy", .inputs = {"dead"}, .outputs = {"in"}, .paused = true};
  cluster.define(parser);
  cluster.place();
  cluster.put({1}, "dead");
  cluster.put({0, 70});
  CAF_CHECK_EQUAL(cluster.counts_after(70s), "");
  CAF_CHECK_EQUAL(cluster.instances("a").at(0).waits_for, "actor 'parser'");
  parser.paused = false;
  cluster.define(parser);
  CAF_CHECK_EQUAL(cluster.counts_after(3s), "2 ");
  CAF_CHECK_EQUAL(cluster.instances("a").at(0).waits_for, "");
  cluster.put({130}, "dead");
  CAF_CHECK_EQUAL(cluster.counts_after(1s), "2 1 ");
}

CAF_TEST(idleness does not overtake an open window of an earlier stage) {
  counter cluster{true};
  cluster.define({.name = "first",
                  .type = "aggregate",
                  .inputs = {"dead"},
                  .outputs = {"in"},
                  .options = {{"window", "5s"}, {"idle", "0s"}}});
  cluster.actor.options = {{"window", "10s"}, {"time", "start"}, {"idle", "5s"}};
  cluster.place();
  cluster.put({1, 6, 11}, "dead");
  CAF_CHECK_EQUAL(cluster.counts_after(25s), "");
  CAF_REQUIRE(application_support::close_windows(cluster.admin, "first"));
  CAF_CHECK_EQUAL(cluster.counts_after(20s), "2 1 ");
}

CAF_TEST(an earlier stage whose window spans its own outputs does not hold idleness) {
  struct passing_on : per_minute {
    void operator()(const message& input, context& in) const {
      per_minute::operator()(input, in);
      in.send("dead", {.key = input.key(), .value = input.value(), .timestamp = input.timestamp()});
    }
  };
  shop cluster{{.handler = passing_on{}}};
  cluster.place([](auto& actor) { actor.outputs = {"dead"}; });
  cluster.define({.name = "b",
                  .type = "aggregate",
                  .inputs = {"dead"},
                  .outputs = {"out"},
                  .options = {{"window", "1s"}, {"idle", "5s"}}});
  producer writer{cluster.client()};
  writer.send("in", {.key = "k", .value = "{}", .timestamp = noon_ms + 10'000});
  cluster.advance(10s);
  CAF_CHECK_EQUAL(cluster.contents("out").size(), 1U);
}

CAF_TEST(dropped late records are reported until a restart of the actor) {
  counter cluster{false};
  auto dropped = [&] {
    cluster.advance(2s);
    return cluster.instances("a").at(0).dropped_late_records;
  };
  cluster.place([](auto& actor) { actor.late_records = actor_late_records::drop; });
  cluster.put({0, 70, 1});
  CAF_CHECK_EQUAL(dropped(), 1U);
  CAF_REQUIRE(application_support::close_windows(cluster.admin, "a"));
  CAF_CHECK_EQUAL(dropped(), 1U);
  CAF_REQUIRE(admin_requests::control_actor(cluster.admin, "a", admin_requests::actor_control::restart));
  CAF_CHECK_EQUAL(dropped(), 0U);
}

CAF_TEST(a source that is gone holds windows until it is deleted) {
  counter cluster{false};
  cluster.define({.name = "source", .type = "tested", .outputs = {"in"}, .options = {{"is_source", "true"}}});
  cluster.place();
  cluster.put({0, 70});
  CAF_CHECK_EQUAL(cluster.counts_after(120s), "");
  CAF_REQUIRE(admin_requests::delete_actor(cluster.admin, "source"));
  CAF_CHECK_EQUAL(cluster.counts_after(5s), "1 ");
}

CAF_TEST(actors in a cycle do not wait for each other) {
  counter cluster{false};
  cluster.define({.name = "b",
                  .type = "aggregate",
                  .inputs = {"out"},
                  .outputs = {"in"},
                  .options = {{"window", "1h"}, {"idle", "0s"}}});
  cluster.place();
  for (const auto second : {0, 70, 130, 190}) {
    cluster.put({second});
    cluster.advance(2s);
  }
  CAF_CHECK_EQUAL(cluster.counts_after(1s), "1 1 1 ");
}

CAF_TEST(a backlog with more windows than the stores hold continues on disk) {
  counter cluster{true};
  std::vector<std::int64_t> seconds;
  for (std::int64_t minute = 0; minute <= 200; ++minute)
    seconds.push_back(minute * 60 + 30);
  cluster.put(seconds);
  cluster.place([](auto& actor) { actor.store_max_bytes = 5'000; });
  CAF_CHECK_EQUAL(cluster.counts_after(5s).size(), 2U * 200);
}

CAF_TEST(a forwarded record keeps its position and an ask does not overtake it) {
  shop cluster{{.handler = locator{}, .partitions = 2}};
  cluster.place([](auto& actor) { actor.dead_letter_topic = "dead"; });
  CAF_REQUIRE(cluster.reaches(instance_state::running, 2));
  const auto home = worker::home_of("ada", 2);
  producer writer{cluster.client()};
  writer.send("in", {.value = "1000", .partition = 1 - home});
  CAF_REQUIRE(writer.flush() && cluster.commits(1));
  for (const auto* value : {"bad", "2000"})
    writer.send("in", {.key = "k", .value = value, .partition = 1 - home});
  CAF_REQUIRE(writer.flush());
  cluster.advance(1ms);
  CAF_REQUIRE(cluster.client().ask("a", "ada", "3"));
  cluster.advance(1s);
  const auto other = "=in-" + encoded(1 - home);
  CAF_CHECK_EQUAL(cluster.contents("out"),
                  (lines{"1000" + other + "@0", "200" + other + "@2", "3=in-" + encoded(home) + "@0"}));
  CAF_CHECK_EQUAL(cluster.contents("dead"), lines{"ada=bad"});
  const auto status = cluster.instances("a").at(static_cast<std::size_t>(home));
  CAF_CHECK(status.restarts == 0 && status.dead_letters == 1);
  CHECK_CONTAINS(status.last_error, "1 record went to the dead-letter topic");
}

CAF_TEST(a rejected output of merged inputs is blamed on its own record) {
  shop cluster{{.handler = [](const message& input, context& in) {
    in.send("out", input.key(), std::string(input.key() == "3" ? 1'100'000 : 0, 'x'));
  }}};
  CAF_REQUIRE(cluster.admin.create_topic({"second", 1}));
  producer writer{cluster.client()};
  for (int id = 0; id < 6; ++id)
    writer.send(id % 2 == 0 ? "in" : "second", {.key = encoded(id), .value = "", .timestamp = noon_ms + id});
  CAF_REQUIRE(writer.flush());
  cluster.actor.inputs.emplace_back("second");
  cluster.actor.guarantee = actor_guarantee::exactly_once;
  cluster.place([](auto& actor) { actor.dead_letter_topic = "dead"; });
  CAF_REQUIRE(cluster.commits(3));
  CAF_CHECK_EQUAL(cluster.contents("dead"), lines{"3="});
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"0=", "1=", "2=", "4=", "5="}));
}

CAF_TEST(an instance that is blocked by a record goes on forwarding) {
  for (const auto* trouble : {"waits", "throws"}) {
    metering cluster{2};
    cluster.set_trouble(trouble);
    const auto blocked = worker::home_of("bad", 2);
    std::string key = "k";
    while (worker::home_of(key, 2) == blocked)
      key += "k";
    cluster.write("in", {{"bad", "record"}});
    cluster.advance(2s);
    producer writer{cluster.client()};
    writer.send("in", {.key = key, .value = "record", .partition = blocked});
    cluster.advance(8s);
    CAF_CHECK_EQUAL(cluster.contents("out"), lines{key + "=record"});
    cluster.set_trouble("none");
    cluster.advance(2s);
    CAF_CHECK_EQUAL(cluster.contents("out"), (lines{key + "=record", "bad=record"}));
  }
}
