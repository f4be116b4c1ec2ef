// Records that pass through several actors: their delay, their order and their timestamps.
#define CAF_SUITE chains
#include "caf/test/unit_test.hpp"

#include "actors/application/actor_wait.hpp"
#include "actors/operations/topic_changes.hpp"
#include "tests/integration/worker/shop.hpp"

#include <filesystem>
#include <fstream>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

struct chain : shop {
  explicit chain(const std::string& settings = {}, int partitions = 1)
      : shop({.partitions = partitions, .settings = "allow_scripts = true\n" + settings}) {
    for (const auto* topic : {"first", "second"})
      CAF_REQUIRE(admin.create_topic({topic, partitions}));
  }

  void add(const std::string& name, const std::string& type, lines inputs, const std::string& output,
           metadata::actor_configs options = {}) {
    define({.name = name,
            .type = type,
            .inputs = std::move(inputs),
            .outputs = {output},
            .guarantee = actor_guarantee::exactly_once,
            .options = std::move(options)});
  }

  void change(const std::string& name, const std::function<void(actor_definition&)>& how) {
    auto changed = definition(name);
    how(changed);
    define(changed);
    advance(3s);
  }

  std::int64_t stable_end(const std::string& topic) {
    std::int64_t sum = 0;
    for (auto ends = admin.list_offsets(topic, admin_client::latest).value(); auto [partition, end] : ends)
      sum += end.value();
    return sum;
  }

  /// Until the next record is committed to "out".
  std::chrono::milliseconds delay_of(const std::string& topic, const std::string& key = "k") {
    const auto before = records("out").size();
    write(topic, {{key, "1"}});
    const auto began = now();
    CAF_REQUIRE(run_until([&] { return records("out").size() > before; }));
    return now() - began;
  }
};

struct log_folder {
  ~log_folder() { std::filesystem::remove_all(path); }
  void append(std::int64_t time_ms) const {
    std::ofstream{path + "/a.log", std::ios::app} << "{\"at\":" << time_ms << "}\n";
  }

  std::string name = (std::filesystem::temp_directory_path() / "troupe-chains-XXXXXX").string();
  const std::string path = ::mkdtemp(name.data());
};

const metadata::actor_configs counting_minutes{{"time", "at"}, {"window", "1min"}, {"grace", "0s"}, {"idle", "0s"}};
constexpr std::int64_t past_ms = 1'600'000'020'000;

} // namespace

CAF_TEST(a lone record waits for a commit interval only if one is set) {
  chain cluster;
  cluster.add("one", "copy", {"in"}, "first");
  cluster.add("two", "copy", {"first"}, "second");
  cluster.add("three", "copy", {"second"}, "out");
  cluster.delay_of("in");
  for (const auto pause : {0s, 1s, 600s}) {
    cluster.advance(pause);
    CAF_CHECK_LESS(cluster.delay_of("in").count(), 100);
  }
  cluster.change("two", [](auto& actor) { actor.states_default_commit_interval = true; });
  CAF_CHECK_GREATER_OR_EQUAL(cluster.delay_of("in").count(), 100);
}

CAF_TEST(an actor that has long been idle learns at once of a new input or partition) {
  chain cluster;
  cluster.add("one", "copy", {"later"}, "out");
  cluster.advance(10min);
  CAF_REQUIRE(cluster.admin.create_topic({"later", 1}));
  CAF_CHECK_LESS(cluster.delay_of("later").count(), 2'000);
  cluster.advance(10min);
  CAF_REQUIRE(operations::add_partitions(cluster.admin, "later", 2, false));
  CAF_CHECK(cluster.run_until([&] { return cluster.instances("one").size() == 2; }, 1s));
}

CAF_TEST(the instances of an idle actor move as soon as their node dies) {
  shop cluster{{.nodes = "{count = 1}, {count = 2, roles = 'worker'}", .partitions = 3}};
  cluster.place();
  CAF_REQUIRE(cluster.reaches(instance_state::running, 3));
  cluster.advance(10min);
  cluster.kill(cluster.nodes().back());
  CAF_CHECK(cluster.run_until([&] { return cluster.places().size() == 3; }, 1s));
}

CAF_TEST(an idle source commits nothing and a paused one holds the windows after it) {
  const log_folder logs;
  chain cluster{"file_directories = ['" + logs.path + "']"};
  logs.append(past_ms);
  cluster.add("reader", "file_source", {}, "first", {{"path", "a.log"}});
  cluster.add("count", "aggregate", {"first"}, "out", counting_minutes);
  cluster.advance(1min);
  const auto commits = cluster.stable_end("__consumer_offsets");
  cluster.advance(2min);
  CAF_CHECK_EQUAL(cluster.stable_end("__consumer_offsets"), commits);

  cluster.change("reader", [](auto& actor) { actor.paused = true; });
  logs.append(past_ms + 1);
  cluster.write("first", {{"k", "{\"at\":" + encoded(past_ms + 120'000) + "}"}});
  cluster.advance(3min);
  CAF_CHECK(cluster.records("out").empty());
  cluster.change("reader", [](auto& actor) { actor.paused = false; });
  CAF_REQUIRE_EQUAL(cluster.records("out").size(), 1U);
  CAF_CHECK(cluster.records("out").front().value().ends_with("\"count\":2}"));
}

CAF_TEST(the outputs of a handler keep the time of their input only before windows by timestamp) {
  chain cluster;
  cluster.add("a", "tested", {"in"}, "out");
  const auto output_time_ms = [&] {
    producer inputs{cluster.client()};
    inputs.send("in", {.key = "k", .value = "1", .timestamp = past_ms});
    CAF_REQUIRE(inputs.flush());
    cluster.advance(3s);
    return cluster.records("out").back().timestamp();
  };
  cluster.add("count", "aggregate", {"out"}, "first", counting_minutes);
  CAF_CHECK_NOT_EQUAL(output_time_ms(), past_ms);
  cluster.add("minutes", "aggregate", {"out"}, "second", {{"window", "1min"}});
  cluster.advance(3s);
  CAF_CHECK_EQUAL(output_time_ms(), past_ms);
  cluster.change("a", [](auto& actor) { actor.states_default_timestamps = true; });
  CAF_CHECK_NOT_EQUAL(output_time_ms(), past_ms);
}

CAF_TEST(idle instances that share a watermark follow each other at once) {
  chain cluster{"", 3};
  cluster.add("count", "aggregate", {"in"}, "out", counting_minutes);
  for (std::int64_t minute = 0; minute < 6; ++minute) {
    cluster.write("in", {{"key" + encoded(minute), "{\"at\":" + encoded(past_ms + minute * 60'000) + "}"}});
    CAF_CHECK(cluster.run_until([&] { return std::ssize(cluster.records("out")) == minute; }, 1'500ms));
    cluster.advance(63s);
  }
}

CAF_TEST(windows go on after an earlier script has lost its state) {
  chain cluster{"", 2};
  const std::string body = " troupe.send('first', record.key, record.value) end";
  cluster.add("script", "lua", {"in"}, "first",
              {{"script", "function handle(record, state)" + body}, {"keeps_state", "true"}});
  cluster.add("count", "aggregate", {"first"}, "out", counting_minutes);
  cluster.advance(3s);
  cluster.change("script", [](auto& actor) { actor.paused = true; });
  cluster.write("script-repartition", {{"k", "{}"}});
  cluster.change("script", [&](auto& actor) {
    actor.options = {{"script", "function handle(record)" + body}};
    actor.paused = false;
  });
  for (const auto time_ms : {past_ms, past_ms + 60'000})
    cluster.write("in", {{"k", "{\"at\":" + encoded(time_ms) + "}"}});
  CAF_CHECK(application_support::await_actors(cluster.admin, {}, 20'000));
  CAF_CHECK_EQUAL(cluster.records("out").size(), 1U);
}

CAF_TEST(a script passes on the time of its input or timer and no header of forwarding) {
  chain cluster{"", 3};
  const std::string script = R"(
    function handle(record, state)
      troupe.send('out', {key = 'input', value = '', headers = record.headers})
      troupe.schedule_at('', record.timestamp + 7)
    end
    function expired(timer, state) troupe.send('out', 'timer', '') end)";
  cluster.add("script", "lua", {"in"}, "out", {{"script", script}, {"keeps_state", "true"}});
  producer writer{cluster.client()};
  for (std::int32_t partition = 0; partition < 3; ++partition)
    writer.send("in", {.key = "k", .value = "", .timestamp = past_ms, .partition = partition});
  CAF_REQUIRE(cluster.run_until([&] { return cluster.records("out").size() >= 4; }));
  cluster.advance(3s);
  const auto sent = cluster.records("out");
  for (const auto& one : sent)
    CAF_CHECK(one.timestamp() == past_ms + (one.key() == "timer" ? 7 : 0) && one.forwarded().headers.empty());

  cluster.change("script", [](auto& actor) { actor.states_default_timestamps = true; });
  writer.send("in", {.key = "k", .value = "", .timestamp = past_ms});
  CAF_REQUIRE(cluster.run_until([&] { return cluster.records("out").size() == sent.size() + 2; }));
  CAF_CHECK_GREATER(cluster.records("out").back().timestamp(), past_ms + 7);
}

CAF_TEST(with wait_for_upstream a record waits for a paused stage and an ask does not) {
  chain cluster;
  cluster.add("parser", "copy", {"first"}, "second");
  cluster.add("both", "lua", {"second", "in"}, "out",
              {{"script", "function handle(record, state) troupe.send('out', record.key, record.value) end"},
               {"keeps_state", "true"}});
  cluster.change("both", [](auto& actor) { actor.wait_for_upstream = true; });
  cluster.change("parser", [](auto& actor) { actor.paused = true; });
  cluster.write("first", {{"k", "order"}});
  cluster.advance(1s);
  cluster.write("in", {{"k", "payment"}});
  cluster.advance(2min);
  const auto began = cluster.now();
  CAF_CHECK(cluster.client().ask("both", "other", "ask"));
  CAF_CHECK_LESS((cluster.now() - began).count(), 2'000);
  cluster.change("parser", [](auto& actor) { actor.paused = false; });
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"other=ask", "k=order", "k=payment"}));
}

CAF_TEST(with wait_for_upstream a lookup waits for the actor that writes its table) {
  for (const auto& [partitions, keeps_state] : {std::pair{1, "false"}, {3, "false"}, {3, "true"}}) {
    chain cluster{{}, partitions};
    cluster.add("writer", "copy", {"first"}, "second");
    cluster.add("reader", "lua", {"in"}, "out",
                {{"script", "function handle(r) troupe.send('out', r.key, troupe.lookup('second', r.key) or '?') end"},
                 {"keeps_state", keeps_state}});
    cluster.change("reader", [](auto& actor) {
      actor.tables = {"second"};
      actor.wait_for_upstream = true;
    });
    cluster.change("writer", [](auto& actor) { actor.paused = true; });
    cluster.write("first", {{"k", "row"}});
    cluster.advance(1s);
    cluster.write("in", {{"k", "order"}});
    cluster.advance(2min);
    CAF_CHECK_EQUAL(cluster.contents("out"), lines{});
    cluster.change("writer", [](auto& actor) { actor.paused = false; });
    CAF_CHECK_EQUAL(cluster.contents("out"), lines{"k=row"});
  }
}

CAF_TEST(an actor does not wait for a table that is made from its own outputs) {
  chain cluster;
  cluster.add("writer", "copy", {"out"}, "second");
  cluster.add("reader", "lua", {"in"}, "out", {{"script", "function handle(r) troupe.send('out', r) end"}});
  cluster.change("reader", [](auto& actor) {
    actor.tables = {"second"};
    actor.wait_for_upstream = true;
  });
  cluster.change("writer", [](auto& actor) { actor.wait_for_upstream = true; });
  for (int record = 0; record < 3; ++record)
    CAF_CHECK_LESS(cluster.delay_of("in").count(), 2'000);
  CAF_CHECK(cluster.run_until([&] { return cluster.records("second").size() == 3; }));
}

CAF_TEST(an ask does not fire a timer that waits for the upstream) {
  chain cluster;
  cluster.add("parser", "copy", {"first"}, "second");
  cluster.add("silence", "lua", {"second"}, "out",
              {{"script", "function handle(record, state)\n"
                          "  if record.value ~= 'ask' then troupe.schedule_at('silent', record.timestamp + 20000) end\n"
                          "end\n"
                          "function expired(timer, state) troupe.send('out', timer.key, 'silent') end"},
               {"keeps_state", "true"}});
  cluster.change("silence", [](auto& actor) { actor.wait_for_upstream = true; });
  cluster.write("first", {{"k", "reading"}});
  cluster.advance(1s);
  cluster.change("parser", [](auto& actor) { actor.paused = true; });
  for (int reading = 0; reading < 4; ++reading) {
    cluster.advance(10s);
    cluster.write("first", {{"k", "reading"}});
  }
  CAF_CHECK(cluster.client().ask("silence", "k", "ask"));
  cluster.change("parser", [](auto& actor) { actor.paused = false; });
  CAF_CHECK_EQUAL(cluster.contents("out"), lines{});
  cluster.advance(30s);
  CAF_CHECK_EQUAL(cluster.contents("out"), lines{"k=silent"});
}
