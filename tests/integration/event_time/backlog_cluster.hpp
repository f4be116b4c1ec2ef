// A cluster in virtual time that takes old records, and the actors of the tests of backlogs.
#pragma once

#include "actors/application/actor_wait.hpp"
#include "actors/application/actor_windows.hpp"
#include "caf/test/unit_test.hpp"
#include "runtime/worker/placement/homes.hpp"
#include "tests/integration/worker/script_definition.hpp"

#include <troupe/json_codec.hpp>
#include <troupe/test_cluster.hpp>

namespace troupe::test::backlog {

using namespace std::chrono_literals;
using test::script_actor;

using lines = std::vector<std::string>;

constexpr std::int64_t minute_ms = 60'000;
constexpr std::int64_t hour_ms = 60 * minute_ms;

constexpr auto silence_script = R"(
function handle(record, state)
  if state.silent then troupe.send("out", "all", record.key .. " back") end
  state.silent = nil
  troupe.schedule_at("silent", record.timestamp + 10 * 60000)
end
function expired(timer, state) state.silent = true troupe.send("out", "all", timer.key .. " silent") end)";

inline std::string passing_script(const std::string& topic) {
  return "function handle(record) troupe.send('" + topic + "', record.key, record.value) end";
}

/// Of an actor with two instances.
inline lines keys_of_instance(std::int32_t instance, std::size_t count) {
  lines keys;
  for (int number = 0; keys.size() < count; ++number)
    if (worker::home_of(encoded(number), 2) == instance)
      keys.push_back(encoded(number));
  return keys;
}

inline actor_definition with_letters(actor_definition actor) {
  actor.dead_letter_topic = "dead";
  return actor;
}

/// Counts the records of `out`.
inline actor_definition windows_actor() {
  return {.name = "windows",
          .type = "aggregate",
          .inputs = {"out"},
          .outputs = {"sums"},
          .options = {{"window", "1min"}, {"idle", "0s"}}};
}

struct backlog_options {
  std::string node{}; ///< lines of a topology
  std::string in{};   ///< further keys of these two topics
  std::string out{};
};

class backlog_cluster : public testing::test_cluster {
public:
  explicit backlog_cluster(const backlog_options& options = {})
      : test_cluster({.topology = "allow_scripts = true\ngroup_initial_rebalance_delay_ms = 0\n" + options.node
                                  + "\ntopic = [{name = 'in'" + options.in + "}, {name = 'out'" + options.out
                                  + "}, {name = 'mid'}, {name = 'dead'}, {name = 'sums'}, {name = 'clock'}]"}) {
    start_ms = wall_ms();
  }

  std::int64_t wall_ms() {
    write("clock", {{"", ""}});
    return records("clock").back().timestamp();
  }

  void add(const std::string& key, std::int64_t age_ms, std::int32_t partition = 0) {
    writer.send("in", {.key = key, .value = "{}", .timestamp = start_ms - age_ms, .partition = partition});
  }
  void flush() { CAF_REQUIRE(writer.flush()); }
  void settle() {
    flush();
    const auto waited = application_support::await_actors(admin, {}, 30'000);
    CAF_CHECK_EQUAL(waited ? "" : waited.error().detail, "");
    advance(1s); // for the status
  }

  lines values(const std::string& topic) {
    lines found;
    for (const auto& one : records(topic))
      found.emplace_back(one.value());
    return found;
  }
  std::vector<std::int64_t> ages_ms(const std::string& topic) {
    std::vector<std::int64_t> found;
    for (const auto& one : records(topic))
      found.push_back(std::max<std::int64_t>(start_ms - one.timestamp(), 0));
    return found;
  }
  int counted() {
    CAF_REQUIRE(application_support::close_windows(admin, "windows"));
    settle();
    int count = 0;
    for (const auto& value : values("sums"))
      count += nlohmann::json::parse(value).at("count").get<int>();
    return count;
  }

  std::int64_t start_ms = 0;
  admin_client admin{client()};
  producer writer{client()};
};

} // namespace troupe::test::backlog
