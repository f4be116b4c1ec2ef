// One bad record, timer or ask costs one call, also in a backlog.
#define CAF_SUITE backlog_failures
#include "caf/test/unit_test.hpp"

#include "actors/operations/actor/actor_replay.hpp"
#include "tests/integration/event_time/backlog_cluster.hpp"

#include <filesystem>
#include <fstream>

using namespace troupe;
using namespace troupe::test::backlog;

CAF_TEST(a refused output costs one call and leaves the handler in place) {
  constexpr std::size_t count = 500;
  for (const std::string send : {"troupe.send('out', {key = 'k', timestamp = 1})", "troupe.send('out', nil, 'no key')",
                                 "troupe.send('out', 'k', string.rep('x', 2000))"})
    for (const auto is_in_timer : {false, true}) {
      backlog_cluster cluster{
          {.out = ", message.timestamp.before.max.ms = '1h', cleanup.policy = 'compact', max.message.bytes = 1000"}};
      for (std::size_t number = 0; number < count; ++number)
        cluster.add(encoded(number), 0);
      const auto text = is_in_timer ? "function handle(record, state) troupe.schedule('t', 1) end function expired() "
                                    : "function handle(record) ";
      cluster.define(with_letters(script_actor("a", {"in"}, {"out"}, text + send + " end")));
      cluster.settle();
      const auto letters = cluster.records("dead");
      CAF_REQUIRE_EQUAL(letters.size(), count);
      CAF_CHECK(letters.back().header("troupe.error")->starts_with("cannot write to topic 'out'"));
      CAF_CHECK_EQUAL(cluster.instances("a").at(0).restarts, 0U);
    }
}

CAF_TEST(a line of a file that its topic refuses costs one dead letter) {
  std::string folder = std::filesystem::temp_directory_path() / "troupe-backlogs-XXXXXX";
  CAF_REQUIRE(::mkdtemp(folder.data()) != nullptr);
  const std::string largest(925, 'x'); // its batch has 1,000 bytes
  std::ofstream{folder + "/a.log"} << "first\n" << largest << "y\n" << largest << "\nlast\n";
  backlog_cluster cluster{{.node = "file_directories = ['" + folder + "']", .out = ", max.message.bytes = 1000"}};
  cluster.define(with_letters({.name = "a",
                               .type = "file_source",
                               .outputs = {"out", "mid"},
                               .guarantee = actor_guarantee::exactly_once,
                               .options = {{"path", "a.log"}}}));
  cluster.advance(10s);
  CAF_CHECK_EQUAL(cluster.values("out"), (lines{"first", largest, "last"}));
  CAF_CHECK_EQUAL(cluster.values("mid").size(), 4U);
  CAF_CHECK_EQUAL(cluster.values("dead"), lines{largest + "y"});
  CAF_CHECK_EQUAL(cluster.instances("a").at(0).restarts, 0U);
  auto waiting_letters = [&] {
    return operations::count_waiting_letters(cluster.admin, cluster.definition("a")).value().letters;
  };
  CAF_CHECK_EQUAL(waiting_letters(), 1U); // for `troupe status`
  const auto report = operations::replay_dead_letters(cluster.admin, "a").value();
  CAF_CHECK_EQUAL(report.orphans, 1U);
  CAF_CHECK(report.records.empty());
  CAF_CHECK_EQUAL(waiting_letters(), 0U);
  std::filesystem::remove_all(folder);
}

CAF_TEST(a source whose dead letter is refused too names the cause once) {
  std::string folder = std::filesystem::temp_directory_path() / "troupe-backlogs-XXXXXX";
  CAF_REQUIRE(::mkdtemp(folder.data()) != nullptr);
  std::ofstream{folder + "/a.log"} << std::string(2'000, 'x') << '\n';
  backlog_cluster cluster{{.node = "file_directories = ['" + folder + "']",
                           .in = ", max.message.bytes = 1000",
                           .out = ", max.message.bytes = 1000"}};
  actor_definition source{.name = "a", .type = "file_source", .outputs = {"out"}, .options = {{"path", "a.log"}}};
  source.dead_letter_topic = "in";
  cluster.define(source);
  cluster.advance(5s);
  const auto error = cluster.instances("a").at(0).last_error;
  CAF_CHECK(error.starts_with("cannot write to topic 'in': size limit exceeded: "));
  CAF_CHECK_EQUAL(error.find("size limit exceeded"), error.rfind("size limit exceeded"));
  CAF_CHECK(error.ends_with(" bytes where 1000 are allowed"));
  std::filesystem::remove_all(folder);
}

CAF_TEST(a timer that keeps failing does not block the backlog of other keys) {
  backlog_cluster cluster;
  cluster.add("bad", hour_ms);
  for (int number = 0; number < 10; ++number)
    cluster.add(encoded(number), minute_ms);
  cluster.flush();
  cluster.define(script_actor("a", {"in"}, {"out"}, R"(
function handle(record, state)
  if record.key == "bad" then troupe.schedule_at("t", record.timestamp + 1000) end
  troupe.send("out", record)
end
function expired(timer, state) error("boom") end)"));
  cluster.advance(20s);
  CAF_CHECK_EQUAL(cluster.records("out").size(), 11U);
}

CAF_TEST(timers that fail in a backlog take no longer than those that succeed) {
  constexpr std::int64_t count = 3'000;
  auto time_for = [](const std::string& action, const std::string& topic) {
    backlog_cluster cluster;
    for (std::int64_t number = 0; number < count; ++number)
      cluster.add(encoded(number), 10 * hour_ms - number * 2'000);
    cluster.flush();
    const auto began = cluster.now();
    cluster.define(with_letters(script_actor("a", {"in"}, {"out"}, R"(
function handle(record, state) troupe.schedule_at("t", record.timestamp + 1000) end
function expired(timer, state) )" + action + " end")));
    cluster.settle();
    CAF_CHECK_EQUAL(std::ssize(cluster.records(topic)), std::int64_t{count});
    CAF_CHECK_EQUAL(cluster.instances("a").at(0).restarts, 0U);
    return (cluster.now() - began).count();
  };
  CAF_CHECK_LESS_OR_EQUAL(time_for("error('boom')", "dead"), 2 * time_for("troupe.send('out', timer.key, '')", "out"));
}

CAF_TEST(asks that fail take no longer than those that succeed) {
  constexpr int count = 400;
  auto time_for = [](int failing_percent, bool has_letters) {
    backlog_cluster cluster;
    const auto actor = script_actor("a", {"in"}, {}, R"(
function handle(record, state)
  state.count = (state.count or 0) + 1
  return assert(record.value == "good", "bad ask") and state.count
end)");
    cluster.define(has_letters ? with_letters(actor) : actor);
    CAF_REQUIRE(cluster.client().ask("a", "first", "good"));
    const auto began = cluster.now();
    int answered = 0;
    int failed = 0;
    for (int number = 0; number < count; ++number)
      cluster.client().ask("a", "k", number * failing_percent % 100 < failing_percent ? "bad" : "good",
                           [&](const result<std::string>& reply) {
                             ++answered;
                             failed += !reply && reply.error().detail.find("bad ask") != std::string::npos ? 1 : 0;
                           });
    CAF_REQUIRE(cluster.run_until([&] { return answered == count; }));
    const auto took = cluster.now() - began;
    cluster.advance(1s);
    CAF_CHECK_EQUAL(failed, count * failing_percent / 100);
    CAF_CHECK_EQUAL(cluster.client().ask<int>("a", "k", "good").value(), count - failed + 1);
    CAF_CHECK_EQUAL(std::ssize(cluster.records("dead")), has_letters ? failed : 0);
    CAF_CHECK_EQUAL(cluster.instances("a").at(0).restarts, 0U);
    return took.count();
  };
  const auto usual_ms = time_for(0, false);
  for (const int failing_percent : {5, 50})
    for (const auto has_letters : {false, true})
      CAF_CHECK_LESS_OR_EQUAL(time_for(failing_percent, has_letters), 2 * usual_ms);
}

CAF_TEST(delivered replies take no room of the state and have a bound of their own) {
  backlog_cluster cluster;
  auto pages = script_actor("pages", {"in"}, {},
                            "function handle(record, state) state.seen = true return ('x'):rep(890000) end");
  pages.store = actor_store::memory;
  pages.store_max_bytes = 100'000;
  cluster.define(pages);
  for (int number = 0; number < 45; ++number)
    CAF_REQUIRE_EQUAL(cluster.client().ask("pages", encoded(number), "").value_or("").size(), 890'000U);
  cluster.advance(1s);
  CAF_CHECK_LESS(cluster.instances("pages").at(0).store_bytes, 33U << 20);
  CAF_CHECK_GREATER(cluster.instances("pages").at(0).store_bytes, 30U << 20); // a lost response can be read again
}
