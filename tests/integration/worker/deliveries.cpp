#define CAF_SUITE deliveries
#include "caf/test/unit_test.hpp"

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/operations/actor/actor_moves.hpp"
#include "actors/operations/actor/actor_replay.hpp"
#include "actors/operations/actor/actor_reset.hpp"
#include "tests/integration/worker/meter.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

void send_each_kind(metering& cluster, const std::string& key) {
  cluster.write("in", {{key, "window"}, {key, "event"}, {key, "timer"}, {key, "result"}, {key, "record"}});
}

void make_letters(metering& cluster, const std::string& trouble) {
  cluster.actor.dead_letter_topic = "dead";
  cluster.actor.max_attempts = 1;
  cluster.set_trouble(trouble);
  send_each_kind(cluster, "bad");
  cluster.advance(20s);
  CAF_REQUIRE(operations::count_waiting_letters(cluster.admin, cluster.actor).value().letters == 5);
}

void rename_to(metering& cluster, const lines& names) {
  for (const auto& name : names)
    CAF_REQUIRE(operations::rename_actor(cluster.admin, std::exchange(cluster.actor.name, name), name));
}

} // namespace

CAF_TEST(every kind of letter is replayed once across renames) {
  for (const auto* trouble : {"throws", "is rejected"}) {
    metering cluster{2};
    make_letters(cluster, trouble);
    CAF_REQUIRE(operations::replay_dead_letters(cluster.admin, "a")); // they fail again
    CAF_REQUIRE(cluster.run_until([&] { return cluster.advance(1s), cluster.records("dead").size() == 10; }));
    cluster.place([](auto& actor) { actor.paused = true; });
    rename_to(cluster, {"b", "c"});
    CAF_REQUIRE(operations::replay_dead_letters(cluster.admin, "c"));
    rename_to(cluster, {"d", "e"});
    cluster.actor.paused = false;
    cluster.set_trouble("none");
    CAF_CHECK(operations::replay_dead_letters(cluster.admin, "e").value().records.empty());
    CAF_CHECK_EQUAL(cluster.deliveries("bad"), 5);
    auto sent = cluster.contents("out");
    std::ranges::sort(sent);
    CAF_CHECK_EQUAL(sent, (lines{"bad=1", "bad=event", "bad=record", "bad=result", "bad=timer"}));
  }
}

CAF_TEST(a replay writes nothing to the input and so also works for a compacted one) {
  metering cluster;
  make_letters(cluster, "throws");
  cluster.set_trouble("none");
  CAF_REQUIRE(cluster.admin.alter_configs({.name = "in"}, {{"cleanup.policy", "compact"}}));
  const auto ends = cluster.admin.list_offsets("in", admin_client::latest).value();
  CAF_CHECK_EQUAL(operations::replay_dead_letters(cluster.admin, "a").value().records["in"], 5U);
  cluster.advance(15s);
  CAF_CHECK(cluster.admin.list_offsets("in", admin_client::latest).value() == ends);
  CAF_CHECK_EQUAL(cluster.deliveries("bad"), 5);
}

CAF_TEST(nothing revives a deleted entity) {
  metering cluster;
  make_letters(cluster, "throws");
  cluster.set_trouble("none");
  cluster.write(
      "in",
      {{"ada", "window"}, {"ada", "event"}, {"ada", "timer"}, {"ada", "delete"}, {"bad", "delete"}, {"bob", "window"}});
  CAF_REQUIRE(operations::replay_dead_letters(cluster.admin, "a"));
  cluster.advance(15s);
  CAF_CHECK_EQUAL(cluster.contents("out"), lines{"bob=1"});
}

CAF_TEST(every kind can be skipped) {
  for (const auto* trouble : {"throws", "waits"}) {
    metering cluster;
    cluster.set_trouble(trouble);
    send_each_kind(cluster, "bad");
    send_each_kind(cluster, "good");
    auto failing = [&] { return admin_requests::records_to_skip(cluster.admin, "a", {}); };
    for (int i = 0; i < 5; ++i) {
      CAF_REQUIRE(cluster.run_until([&] { return cluster.advance(2s), failing().has_value(); }));
      CAF_REQUIRE(admin_requests::skip_records(cluster.admin, "a", failing().value()));
    }
    cluster.advance(15s);
    CAF_CHECK(!failing());
    CAF_CHECK_EQUAL(cluster.deliveries("good"), 5);
    CAF_CHECK_EQUAL(cluster.deliveries("bad"), 0);
  }
}

CAF_TEST(a result that waits holds up only its key) {
  for (const auto store : {metadata::actor_store::memory, metadata::actor_store::disk}) {
    metering cluster;
    cluster.actor.store = store;
    cluster.actor.options["until"] = std::to_string(cluster.wall_ms() + 6'000);
    cluster.set_trouble("waits");
    for (const auto* key : {"bad", "good"})
      cluster.write("in", {{key, "result"}, {key, "result2"}, {key, "timer"}});
    cluster.advance(3s);
    CAF_CHECK(cluster.instances("a").at(0).waiting_keys == 1);
    CAF_CHECK_EQUAL(cluster.instances("a").at(0).last_error, "a result of key 'bad': retrying later: not yet");
    cluster.advance(10s);
    CAF_CHECK_EQUAL(cluster.contents("out"),
                    (lines{"good=result", "good=result2", "good=timer", "bad=result", "bad=result2", "bad=timer"}));
    const auto status = cluster.instances("a").at(0);
    CAF_CHECK(status.waiting_keys == 0 && status.restarts == 0 && !status.blocked_at);
  }
}

CAF_TEST(a failed ask has no effect after a rename and resets) {
  metering cluster;
  cluster.actor.dead_letter_topic = "dead";
  for (const std::string trouble : {"throws", "none", "throws"}) {
    cluster.set_trouble(trouble);
    for (int i = 0; i < 2; ++i)
      CAF_CHECK(cluster.client().ask("a", "bad", "record").has_value() == (trouble == "none"));
  }
  CAF_CHECK(operations::replay_dead_letters(cluster.admin, "a").value().asks == 4);
  CAF_CHECK(operations::count_waiting_letters(cluster.admin, cluster.actor).value().letters == 0);
  rename_to(cluster, {"b"});
  for (const std::string trouble : {"throws", "none"}) { // an ask that fails only in a rebuild still counts
    cluster.set_trouble(trouble);
    const admin_requests::start_point beginning{admin_requests::start_point::kind::beginning};
    CAF_REQUIRE(
        operations::reset_actor(cluster.admin, operations::plan_actor_reset(cluster.admin, "b", beginning).value()));
    cluster.advance(2s);
    CAF_CHECK_EQUAL(cluster.deliveries("bad"), trouble == "none" ? 2 : 0);
  }
}
