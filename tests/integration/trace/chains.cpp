// A trace follows a record across the actors.
#define CAF_SUITE chains
#include "caf/test/unit_test.hpp"

#include "runtime/base/strings.hpp"
#include "tests/integration/trace/traced_shop.hpp"
#include "tests/support/check_contains.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

/// "DEPTH TOPIC OFFSET" or "DEPTH NOTE" for each step.
std::string outline(const operations::record_trace& trace) {
  return strings::join(trace.steps, " | ", [](const operations::trace_step& step) {
    const auto& record = step.record;
    return std::to_string(step.depth) + ' '
           + (record ? record->position.topic + ' ' + std::to_string(record->position.offset) : step.note);
  });
}

operations::record_trace trace_of(shop& cluster, const std::string& topic, std::int64_t at, std::int64_t span = 1'000) {
  return operations::trace_record(cluster.admin, {.topic = topic, .offset = at, .span = span}).value();
}

std::string refusal(shop& cluster, const operations::trace_request& request) {
  const auto trace = operations::trace_record(cluster.admin, request);
  return trace ? "it has succeeded" : trace.error().detail;
}

/// in -> a -> out -> b -> last
struct pipeline : traced_shop {
  pipeline() {
    CAF_REQUIRE(admin.create_topic({.name = "last", .partitions = 1}));
    place();
    define({.name = "b", .type = "copy", .inputs = {"out"}, .outputs = {"last"}});
  }
};

/// The records that the trace of the middle input fetches, after `count` have waited for the actor.
std::uint64_t cost_with(int count, const std::string& value) {
  traced_shop cluster;
  std::vector<std::pair<std::string, std::string>> backlog;
  for (int i = 0; i < count; ++i)
    backlog.emplace_back(strings::zero_padded(std::to_string(i), 6), value);
  cluster.write("in", backlog);
  cluster.advance(1s);
  cluster.place();
  cluster.await("out", backlog.size());
  const auto trace = trace_of(cluster, "in", count / 2, 100);
  CAF_REQUIRE_EQUAL(trace.steps.size(), 2u);
  CAF_CHECK(trace.steps[1].record.value().key == backlog[backlog.size() / 2].first);
  CAF_CHECK(trace.partly_searched == std::vector<std::string>{"out"});
  return trace.fetched_records;
}

} // namespace

CAF_TEST(each record of a chain leads to all of it) {
  pipeline cluster;
  cluster.send({{.key = "k", .value = "first"}, {.key = "k", .value = "second\n"}});
  const auto middle = cluster.await("out", 2).at(1);
  const auto last = cluster.await("last", 2).at(1);
  const auto chain = "0 in 1 | 1 out " + std::to_string(middle.offset()) + " | 2 last " + std::to_string(last.offset());
  CAF_CHECK_EQUAL(outline(trace_of(cluster, "in", 1)), chain);
  CAF_CHECK_EQUAL(outline(trace_of(cluster, "out", middle.offset())), chain);
  const auto trace = trace_of(cluster, "last", last.offset());
  CAF_CHECK_EQUAL(outline(trace), chain);
  CAF_CHECK(trace.steps[2].is == operations::trace_step::role::start && trace.partly_searched.empty());
  CHECK_CONTAINS(step_text(trace.steps[2]), "Z  by b version 1  key k  second\\n");
}

CAF_TEST(a key and a time choose the last record up to then) {
  traced_shop cluster{obedient_type(), 3};
  for (const auto time_ms : {1'000, 3'000, 2'000, 5'000})
    cluster.send({{.key = "ada", .value = "x", .timestamp = time_ms}});
  for (const auto partition : {0, 1, 2})
    cluster.send({{.key = "stray" + std::to_string(partition), .value = "x", .partition = 1}});
  auto time_of = [&](const std::string& key, std::optional<std::int64_t> time_ms) {
    const auto trace = operations::trace_record(cluster.admin, {.topic = "in", .key = key, .time_ms = time_ms});
    return trace.value().steps.at(0).record.value().position.timestamp_ms;
  };
  CAF_CHECK_EQUAL(time_of("ada", {}), 5'000);
  CAF_CHECK_EQUAL(time_of("ada", 2'500), 2'000);
  CAF_CHECK_EQUAL(time_of("ada", 1'000), 1'000);
  for (const auto* key : {"stray0", "stray1", "stray2"})
    CAF_CHECK(time_of(key, {}) > 5'000);
  CHECK_CONTAINS(refusal(cluster, {.topic = "in", .key = "ada", .time_ms = 999}), "has no record with key 'ada'");
  CHECK_CONTAINS(refusal(cluster, {.topic = "in", .offset = 0}), "has 3 partitions");
  CHECK_CONTAINS(refusal(cluster, {.topic = "in", .partition = 1, .offset = 99}), "ends before it");
}

CAF_TEST(it stops at a cause that is gone or replaced) {
  traced_shop cluster;
  cluster.place();
  cluster.send({{.key = "k", .value = "x"}});
  cluster.await("out", 1);
  cluster.place([](auto& actor) { actor.paused = true; });
  CAF_REQUIRE(cluster.admin.delete_records("in", {{partition_id{0}, offset{1}}}));
  CHECK_CONTAINS(outline(trace_of(cluster, "out", 0)), "stopped: retention or a deletion has removed it");
  CAF_REQUIRE(cluster.admin.delete_topic("in"));
  CAF_REQUIRE(cluster.admin.create_topic({.name = "in", .partitions = 1}));
  cluster.send({{.key = "k", .value = "unrelated"}});
  CHECK_CONTAINS(outline(trace_of(cluster, "out", 0)), "stopped: another record has this offset");
  CAF_CHECK_EQUAL(outline(trace_of(cluster, "in", 0)), "0 in 0 | 1 input of a (tested), with no output found");
}

CAF_TEST(a window leads to its key and its records and back) {
  traced_shop cluster;
  cluster.place();
  cluster.send({{.key = "ada", .value = "window", .timestamp = 11'000},
                {.key = "bob", .value = "window", .timestamp = 11'500},
                {.key = "ada", .value = "window", .timestamp = 12'000},
                {.key = "ada", .value = "window", .timestamp = 20'000}});
  cluster.await("out", 2);
  CAF_CHECK_EQUAL(outline(trace_of(cluster, "out", 0)),
                  "0 in 0 | 0 in 2 | 1 window from 1970-01-01T00:00:10.000Z until 1970-01-01T00:00:20.000Z of key ada"
                  " | 2 out 0");
  CAF_CHECK_EQUAL(outline(trace_of(cluster, "in", 2)), "0 in 2 | 1 out 0");
}

CAF_TEST(a dead letter is an effect) {
  traced_shop cluster;
  cluster.place();
  cluster.send({{.key = "k", .value = "boom"}});
  cluster.await("dead", 1);
  CAF_CHECK_EQUAL(outline(trace_of(cluster, "in", 0)), "0 in 0 | 1 dead 0");
}

CAF_TEST(a forged cycle and a flood of effects end with a note) {
  traced_shop cluster{[](const message&, context& in) {
    for (int i = 0; i < 250; ++i)
      in.send("out", "k", "v");
  }};
  cluster.place();
  cluster.send({{.value = "x", .headers = {{cause_header, "a 1 record in 0 0 7"}}, .timestamp = 7}});
  cluster.await("out", 250);
  const auto trace = trace_of(cluster, "in", 0);
  CHECK_CONTAINS(trace.steps.front().note, "it is named as its own cause");
  CHECK_CONTAINS(trace.steps.back().note, "50 more");
  CAF_CHECK_EQUAL(trace.steps.size(), operations::trace_records_max + 3);
}

CAF_TEST(effects deep in a backlog are found without reading the topic) {
  for (const auto* value : {"x", "timer"})
    CAF_CHECK_LESS(cost_with(60'000, value), 30'000u);
}
