// An output names its cause.
#define CAF_SUITE causes
#include "caf/test/unit_test.hpp"

#include "actors/operations/actor/actor_replay.hpp"
#include "tests/integration/trace/traced_shop.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using worker::cause_kind;

namespace {

bool names(const message& output, cause_kind kind, const message& input) {
  return cause_in(output).reason == worker::cause_reason{.kind = kind, .record = position_of(input)};
}

struct by_value {
  static new_key key_of(const message& input) { return {std::string{input.value()}}; }
  void operator()(const message& input, context& in) const { in.send("out", input.key(), input.value()); }
};

} // namespace

CAF_TEST(an output has one cause and the version that has sent it) {
  traced_shop cluster;
  cluster.place();
  cluster.send({{.key = "k", .value = "x", .headers = {{cause_header, "other 9"}, {"own", "kept"}}}});
  const auto first = cluster.await("out", 1).at(0);
  const auto time = std::to_string(cluster.records("in").at(0).timestamp());
  CAF_CHECK_EQUAL(std::string{first.header(cause_header).value()}, "a 1 record in 0 0 " + time);
  CAF_CHECK(first.headers().size() == 2 && first.header("own") == "kept");
  CAF_CHECK_EQUAL(first.forwarded().headers.size(), 1u);

  cluster.place([](auto& actor) { actor.options["changed"] = "yes"; });
  cluster.advance(5s);
  cluster.send({{.key = "k", .value = "y"}});
  CAF_CHECK_EQUAL(cause_in(cluster.await("out", 2).at(1)).version, 2);
}

CAF_TEST(without causes an output has none but is still marked as a repeat) {
  traced_shop cluster;
  cluster.place([](auto& actor) { actor.causes = metadata::actor_causes::omitted; });
  cluster.send({{.key = "k", .value = "x", .headers = {{cause_header, "other 9"}}},
                {.key = "k", .value = "call", .headers = {{repeat_header, "7"}}}});
  const auto outputs = cluster.await("out", 2);
  CAF_CHECK(outputs[0].headers().empty());
  CAF_CHECK(outputs[1].headers().size() == 1 && outputs[1].header(repeat_header) == "7");
}

CAF_TEST(timers and calls name the record that has made them) {
  for (const auto& [value, kind] : {std::pair{"timer", cause_kind::timer},
                                    {"twice", cause_kind::timer},
                                    {"after", cause_kind::timer},
                                    {"call", cause_kind::call}}) {
    traced_shop cluster;
    cluster.place();
    cluster.send({{.key = "other", .value = "window"}, {.key = "k", .value = value}});
    CAF_CHECK(names(cluster.await("out", 1).at(0), kind, cluster.records("in").at(1)));
  }
}

CAF_TEST(a timer keeps the cause that has set it last through a crash) {
  traced_shop cluster;
  cluster.place();
  cluster.send({{.key = "k", .value = "timer"}, {.key = "k", .value = "timer"}});
  CAF_REQUIRE(cluster.commits(2));
  cluster.kill("n1");
  cluster.start("n1");
  cluster.advance(20s);
  CAF_CHECK(names(cluster.await("out", 1).at(0), cause_kind::timer, cluster.records("in").at(1)));
}

CAF_TEST(a timer is a repeat only if it was due before the repair) {
  traced_shop cluster;
  cluster.place();
  cluster.send({{.key = "clock", .value = "window"}});
  const auto now_ms = cluster.records("in").at(0).timestamp();
  const auto repair = std::to_string(now_ms);
  cluster.send({{.key = "old", .value = "past timer", .headers = {{repeat_header, repair}}, .timestamp = now_ms - 1},
                {.key = "new", .value = "timer", .headers = {{repeat_header, repair}}}});
  const auto outputs = cluster.await("out", 2);
  CAF_CHECK(outputs[0].key() == "old" && outputs[0].header(repeat_header) == repair);
  CAF_CHECK(outputs[1].key() == "new" && !outputs[1].header(repeat_header));
}

CAF_TEST(a window names its range and a digest of its key) {
  for (const auto& [value, start_ms, end_ms] : {std::tuple{"window", 10'000, 20'000}, {"session", 11'000, 12'001}}) {
    traced_shop cluster;
    cluster.place();
    cluster.send({{.key = "ada", .value = value, .timestamp = 11'000},
                  {.key = "ada", .value = value, .timestamp = 12'000},
                  {.key = "bob", .value = value, .timestamp = 60'000}});
    const auto window = cause_in(cluster.await("out", 1).at(0)).reason.window;
    CAF_CHECK((window == worker::window_range{start_ms, end_ms, worker::key_digest("ada")}));
  }
}

CAF_TEST(a dead letter and the output of its replay name the record that has failed) {
  traced_shop cluster;
  cluster.place();
  cluster.send({{.key = "k", .value = "x"}, {.key = "k", .value = "boom", .headers = {{cause_header, "other 9"}}}});
  const auto failed = cluster.records("in").at(1);
  const auto letter = cluster.await("dead", 1).at(0);
  CAF_CHECK(names(letter, cause_kind::record, failed));
  CAF_CHECK_EQUAL(std::ranges::count(letter.headers(), cause_header, &message_header::key), 1);

  CAF_REQUIRE(operations::replay_dead_letters(cluster.admin, "a"));
  CAF_CHECK(names(cluster.await("dead", 2).at(1), cause_kind::record, failed));
  cluster.place([](auto& actor) { actor.options["fixed"] = "yes"; });
  cluster.advance(5s);
  CAF_REQUIRE(operations::replay_dead_letters(cluster.admin, "a"));
  CAF_CHECK(names(cluster.await("out", 2).at(1), cause_kind::record, failed));
}

CAF_TEST(a repartitioned record is named by its place in the input) {
  traced_shop cluster{by_value{}, 3};
  cluster.place();
  for (int i = 0; i < 9; ++i)
    cluster.send({{.value = std::to_string(i), .partition = i % 3}});
  const auto inputs = cluster.records("in");
  for (const auto& output : cluster.await("out", 9))
    CAF_CHECK(names(output, cause_kind::record,
                    *std::ranges::find(inputs, output.value(), [](const message& one) { return one.value(); })));
}

CAF_TEST(an output that fits only without its cause is written without it) {
  traced_shop cluster;
  CAF_REQUIRE(cluster.admin.alter_configs({.name = "out"}, {{"max.message.bytes", "1000"}}).value().ok());
  cluster.place();
  cluster.send({{.key = "k", .value = std::string(920, 'x')}});
  CAF_CHECK(cluster.await("out", 1).at(0).headers().empty());
}
