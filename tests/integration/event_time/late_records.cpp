// A late record is a dead letter. Without a dead-letter topic it goes to NAME-failed, which the actor owns.
#define CAF_SUITE late_records
#include "caf/test/unit_test.hpp"

#include "actors/operations/actor/actor_deletion.hpp"
#include "actors/operations/actor/actor_moves.hpp"
#include "actors/operations/actor/actor_replay.hpp"
#include "actors/operations/actor/actor_reset.hpp"
#include "actors/operations/actor/owned_topics.hpp"
#include "tests/integration/event_time/backlog_cluster.hpp"

#include <troupe/test_handler.hpp>
#include <troupe/windows.hpp>

using namespace troupe;
using namespace troupe::test::backlog;

namespace {

/// The actor `windows` has a late record with this value.
class late_cluster : public backlog_cluster {
public:
  static constexpr auto value = R"({"user":"ada","note":"no window needs this"})";

  explicit late_cluster(const std::function<void(late_cluster&, actor_definition&)>& prepare = {})
      : backlog_cluster({.out = ", partitions = 2"}) {
    actor.options["by"] = "user";
    if (prepare)
      prepare(*this, actor);
    define(actor);
    put(10 * minute_ms);
    put(30 * minute_ms);
  }

  /// Into the partition of the instance that has to forward it.
  void put(std::int64_t age_ms) {
    writer.send("out", {.value = value, .timestamp = start_ms - age_ms, .partition = 1 - worker::home_of("ada", 2)});
    flush();
    advance(15s);
  }
  bool has_topic(const std::string& name) { return admin.describe_topic(name).has_value(); }
  std::size_t waiting(const std::string& name = "windows") {
    return operations::count_waiting_letters(admin, admin_requests::find_actor(admin, name).value()).value().letters;
  }

  actor_definition actor = windows_actor();
};

/// Adds each record to two sets of windows, and also passes it on.
struct twice_counted {
  windows<int> minutes{"minutes", tumbling{1min}};
  windows<int> seconds{"seconds", tumbling{1s}};

  void operator()(const message& input, context& in) const {
    for (const auto* counts : {&minutes, &seconds})
      counts->update(input, in, [](int& count) { ++count; });
    in.send("seen", input.key(), input.value());
  }
  void closed(const window& /*done*/, context& /*in*/) const {}
};

} // namespace

CAF_TEST(the first late record creates a topic that the actor owns and arrives there whole) {
  late_cluster cluster;
  CAF_CHECK_EQUAL(cluster.values("windows-failed"), lines{late_cluster::value});
  const auto error = cluster.records("windows-failed").at(0).header("troupe.error").value_or("");
  CAF_CHECK_EQUAL(error, "the record is late: its time is 1200000 ms behind the watermark");
  CAF_CHECK(operations::standing_of(cluster.admin, cluster.actor, metadata::topic_role::failed).value().is_actors());
  CAF_CHECK_EQUAL(cluster.waiting(), 1U);
  CAF_CHECK_EQUAL(cluster.counted(), 1);
}

CAF_TEST(a dead letter topic or the choice to drop needs no further topic) {
  late_cluster kept{[](auto&, auto& actor) { actor.dead_letter_topic = "dead"; }};
  CAF_CHECK_EQUAL(kept.values("dead"), lines{late_cluster::value});
  CAF_CHECK(!kept.has_topic("windows-failed"));
  late_cluster dropped{[](auto&, auto& actor) { actor.late_records = actor_late_records::drop; }};
  CAF_CHECK(!dropped.has_topic("windows-failed"));
  CAF_CHECK_EQUAL(dropped.counted(), 1);
}

CAF_TEST(a topic of that name is adopted only if it has never had a record) {
  late_cluster unwritten{
      [](auto& cluster, auto&) { CAF_REQUIRE(cluster.admin.create_topic({.name = "windows-failed"})); }};
  CAF_CHECK_EQUAL(unwritten.waiting(), 1U);
  late_cluster foreign{[](auto& cluster, auto&) {
    CAF_REQUIRE(cluster.admin.create_topic({.name = "windows-failed"}));
    cluster.write("windows-failed", {{"k", "of a user"}});
  }};
  foreign.advance(15s);
  CAF_CHECK_EQUAL(foreign.values("windows-failed"), lines{"of a user"});
  CAF_CHECK(std::ranges::any_of(foreign.instances("windows"), [](const auto& one) {
    return one.needs_operator && one.last_error.find("troupe actor adopt windows windows-failed") != std::string::npos;
  }));
  CAF_REQUIRE(foreign.admin.delete_topic("windows-failed"));
  foreign.advance(40s);
  CAF_CHECK_EQUAL(foreign.values("windows-failed"), lines{late_cluster::value});
}

CAF_TEST(the topic is created again after a deletion) {
  late_cluster cluster;
  CAF_REQUIRE(cluster.admin.delete_topic("windows-failed"));
  cluster.advance(1s);
  cluster.put(40 * minute_ms);
  CAF_CHECK_EQUAL(cluster.waiting(), 1U);
}

CAF_TEST(a replayed letter whose window has closed stays a letter and a reset counts it) {
  late_cluster cluster;
  CAF_REQUIRE(operations::replay_dead_letters(cluster.admin, "windows"));
  cluster.settle();
  CAF_CHECK_EQUAL(cluster.values("windows-failed").size(), 2U);
  CAF_CHECK_EQUAL(cluster.waiting(), 1U);
  const auto plan = operations::plan_actor_reset(
      cluster.admin, "windows", admin_requests::start_point{admin_requests::start_point::kind::beginning});
  CAF_REQUIRE(plan && operations::reset_actor(cluster.admin, *plan));
  cluster.settle();
  CAF_CHECK_EQUAL(cluster.values("windows-failed").size(), 2U);
  CAF_CHECK_EQUAL(cluster.waiting(), 0U);
  CAF_CHECK_EQUAL(cluster.counted(), 2);
}

CAF_TEST(the letters follow a rename and end with the state) {
  late_cluster cluster;
  CAF_REQUIRE(operations::replay_dead_letters(cluster.admin, "windows", {.skips = true}));
  cluster.put(40 * minute_ms);
  CAF_REQUIRE(operations::rename_actor(cluster.admin, "windows", "counts", false));
  cluster.put(50 * minute_ms);
  CAF_CHECK_EQUAL(cluster.values("counts-failed").size(), 2U);
  CAF_CHECK_EQUAL(cluster.waiting("counts"), 2U);
  CAF_REQUIRE(operations::replay_dead_letters(cluster.admin, "counts"));
  cluster.settle();
  CAF_CHECK_EQUAL(cluster.values("counts-failed").size(), 4U);
  const auto plan = operations::plan_actor_deletion(cluster.admin, "counts", true);
  CAF_REQUIRE(plan && operations::run_actor_deletion(cluster.admin, *plan));
  cluster.advance(1s);
  CAF_CHECK(!cluster.has_topic("counts-failed"));
}

CAF_TEST(a job keeps its late records through a restart) {
  backlog_cluster cluster;
  CAF_REQUIRE(cluster.admin.create_topic({.name = "seen"}));
  cluster.add("k", 10 * minute_ms);
  for (const std::size_t letters : {1U, 2U}) {
    auto job = cluster.client().run({.name = "a", .inputs = {"in"}, .outputs = {"seen"}}, twice_counted{});
    cluster.advance(15s);
    cluster.add("k", 30 * minute_ms);
    cluster.advance(5s);
    CAF_CHECK_EQUAL(cluster.values("a-failed").size(), letters);
    CAF_CHECK_EQUAL(cluster.values("seen").size(), 1 + letters);
    job.stop();
    cluster.advance(5s);
  }
}

CAF_TEST(a record gets one letter and its replay repeats no other effect) {
  testing::test_handler handler{twice_counted{}, {.name = "a", .inputs = {"in"}, .outputs = {"seen"}}};
  handler.handle("in", {.key = "k", .value = "punctual", .timestamp = 10 * minute_ms});
  handler.handle("in", {.key = "k", .value = "late", .timestamp = minute_ms});
  CAF_CHECK_EQUAL(handler.sent("seen").size(), 2U);
  const auto letters = handler.sent("a-failed");
  CAF_REQUIRE_EQUAL(letters.size(), 1U);
  auto replayed = letters.front().forwarded();
  replayed.timestamp = minute_ms;
  replayed.headers.push_back({"troupe.replay", "a in 1"});
  handler.handle("in", replayed);
  CAF_CHECK_EQUAL(handler.sent("seen").size(), 0U);
  CAF_CHECK_EQUAL(handler.sent("a-failed").size(), 1U);
}
