// Records that end the process. Fatal signals need real processes: see tests/system/actors.
#define CAF_SUITE crashes
#include "caf/test/unit_test.hpp"

#include "tests/integration/worker/shop.hpp"

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/admin_client/group_commits.hpp"

#include <troupe/actor_handler.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

/// Never responds to "kill", and notes its instance, so that the test can kill the node during the call.
caf::behavior deadly(caf::event_based_actor* self, std::vector<std::int32_t>* dying) {
  auto pending = std::make_shared<caf::response_promise>();
  return {[=](const message& input, context& context) {
    *pending = self->make_response_promise();
    counting{}(input, context);
    if (input.value() == "kill")
      dying->push_back(context.instance());
    else
      pending->deliver(true);
  }};
}

struct deadly_shop : shop {
  deadly_shop(std::vector<std::int32_t>& noted, std::string nodes, int partitions = 1)
      : shop({actor_handler(deadly, &noted), std::move(nodes), partitions}), dying(noted) {
    actor.guarantee = actor_guarantee::exactly_once;
    actor.max_attempts = 2;
  }

  /// Kills and restarts the node of each call that does not return. Returns the number of kills.
  int kill_until(const std::function<bool()>& done) {
    for (int kills = 0; kills < 12; ++kills) {
      CAF_REQUIRE(run_until([&] { return !dying.empty() || done(); }));
      if (dying.empty())
        return kills;
      advance(2s); // the others would have had their turn by now
      auto node = places().at(static_cast<std::size_t>(dying.front()));
      most_at_once = std::max(most_at_once, std::exchange(dying, {}).size());
      kill(node);
      advance(2s);
      most_at_once = std::max(most_at_once, dying.size() + 1);
      start(node);
    }
    return -1;
  }

  bool has_failed() const { return !instances("a").empty() && instances("a")[0].state == instance_state::failed; }

  std::vector<std::int32_t>& dying;
  std::size_t most_at_once = 0;
};

void plant(shop& cluster, std::int32_t partition, const std::string& words) {
  CAF_REQUIRE(store_group_commits(cluster.admin, "a",
                                  {{{"in", partition_id{partition}}, {offset{0}, no_leader_epoch, words}}}));
}

} // namespace

CAF_TEST(a record that ends the process without a signal becomes a dead letter) {
  std::vector<std::int32_t> dying;
  deadly_shop cluster{dying, "{count = 1}"};
  cluster.actor.commit_interval_ms = 30'000;
  cluster.write("in", {{"x", ""}, {"x", ""}, {"x", "kill"}, {"x", ""}});
  cluster.place([](auto& actor) { actor.dead_letter_topic = "dead"; });
  CAF_CHECK_EQUAL(
      cluster.kill_until([&] { return !cluster.instances("a").empty() && cluster.instances("a")[0].dead_letters > 0; }),
      3);
  CAF_REQUIRE(cluster.commits(4));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"x=1", "x=2", "x=3"}));
  CAF_CHECK_EQUAL(cluster.contents("dead"), lines{"x=kill"});
  CAF_CHECK(cluster.records("dead").at(0).header("troupe.attempts") == "2");
}

CAF_TEST(without a dead letter topic the instance fails until the record is skipped) {
  std::vector<std::int32_t> dying;
  deadly_shop cluster{dying, "{count = 1}"};
  cluster.write("in", {{"x", ""}, {"x", "kill"}, {"x", ""}});
  cluster.place();
  CAF_CHECK_EQUAL(cluster.kill_until([&] { return cluster.has_failed(); }), 3);
  cluster.power_cut("n1");
  cluster.start("n1");
  CAF_CHECK_EQUAL(cluster.kill_until([&] { return cluster.has_failed(); }), 0);
  CAF_CHECK(cluster.reports("in-0 offset 1: the process ended 2 times"));
  auto records = admin_requests::records_to_skip(cluster.admin, "a", {}).value();
  CAF_CHECK((records == std::vector<worker::record_id>{{"in", 0, 1}}));
  CAF_REQUIRE(admin_requests::skip_records(cluster.admin, "a", records));
  CAF_REQUIRE(cluster.commits(3));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"x=1", "x=2"}));
  cluster.advance(500ms);
  CAF_CHECK(admin_requests::records_to_skip(cluster.admin, "a", {}).error() == errc::not_found);
  CAF_CHECK(admin_requests::records_to_skip(cluster.admin, "a", {.offset = 1}).error() == errc::invalid_argument);
}

CAF_TEST(suspects in several partitions never have two nodes down) {
  std::vector<std::int32_t> dying;
  deadly_shop cluster{dying, "{count = 3}", 3};
  producer writer{cluster.client()};
  for (std::int32_t partition = 0; partition < 3; ++partition) {
    for (const auto* value : {"", "kill", ""})
      writer.send("in", {.key = "x", .value = value, .partition = partition});
    plant(cluster, partition, " suspect=1 crashes=1 signal=6");
  }
  cluster.place([](auto& actor) { actor.dead_letter_topic = "dead"; });
  CAF_CHECK_EQUAL(cluster.kill_until([&] { return cluster.advance(200ms), cluster.committed() == 9; }), 3);
  CAF_CHECK_EQUAL(cluster.most_at_once, 1u);
  CAF_CHECK_EQUAL(cluster.contents("dead"), lines(3, "x=kill"));
}

CAF_TEST(a suspect waits for a node that is down) {
  shop cluster{{.nodes = "{count = 3}"}};
  cluster.write("in", {{"x", ""}, {"x", ""}});
  plant(cluster, 0, " suspect=1 crashes=1 signal=11");
  cluster.stop("n3");
  cluster.place();
  CAF_CHECK(cluster.reports("in-0 offset 1: the handler crashed the process once (signal 11); waiting for node 3"));
  CAF_CHECK(cluster.instances("a").at(0).needs_operator && cluster.commits(1));
  cluster.start("n3");
  CAF_CHECK(cluster.commits(2));
}

CAF_TEST(a node that is killed during a call and stays down blames nothing) {
  for (auto has_caught_up : {true, false}) {
    std::vector<std::int32_t> dying;
    auto once = [&](caf::event_based_actor* self) -> caf::behavior {
      if (dying.empty())
        return deadly(self, &dying);
      return {[](const message& input, context& context) { counting{}(input, context); }};
    };
    shop cluster{{actor_handler_from([&](caf::actor_system& system) { return system.spawn(once); }), "{count = 3}"}};
    if (!has_caught_up)
      cluster.write("in", {{"x", "kill"}, {"x", ""}});
    cluster.place([](auto& actor) { actor.dead_letter_topic = "dead", actor.max_attempts = 1; });
    CAF_REQUIRE(cluster.reaches(instance_state::running));
    if (has_caught_up)
      cluster.write("in", {{"x", "kill"}, {"x", ""}});
    CAF_REQUIRE(cluster.run_until([&] { return !dying.empty(); }));
    cluster.kill(cluster.places().at(0));
    cluster.advance(2s);
    CAF_CHECK(cluster.committed() == 2 && cluster.contents("dead").empty());
    CAF_CHECK(cluster.instances("a").at(0).last_error.empty());
  }
}

CAF_TEST(a record that throws can be skipped into the dead letter topic) {
  shop cluster;
  cluster.write("in", {{"x", ""}, {"x", "boom"}, {"x", ""}});
  cluster.place([](auto& actor) { actor.dead_letter_topic = "dead", actor.max_attempts = 1'000; });
  CAF_REQUIRE(cluster.reports("exploded"));
  CAF_REQUIRE(admin_requests::skip_records(cluster.admin, "a",
                                           admin_requests::records_to_skip(cluster.admin, "a", {}).value()));
  CAF_REQUIRE(cluster.commits(3));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"x=1", "x=2"}));
  CAF_CHECK(cluster.records("dead").at(0).header("troupe.error") == "skipped by `troupe actor skip`");
}

CAF_TEST(a job fails once for a record without attempts and then tries again) {
  for (auto is_consumer : {true, false}) {
    shop cluster;
    cluster.write("in", {{"x", ""}, {"y", ""}});
    plant(cluster, 0, " suspect=1 crashes=3 signal=6");
    auto ignore = [](const message&) {};
    auto start = [&] {
      return is_consumer ? cluster.client().consume({.group = "a", .topics = {"in"}}, ignore)
                         : cluster.client().run(cluster.actor, ignore);
    };
    auto outcome = start().wait(1min);
    CAF_CHECK(!outcome && outcome.error().detail.starts_with("in-0 offset 1: the handler crashed the process 3 times"));
    CAF_CHECK(cluster.committed() == 1
              && admin_requests::records_to_skip(cluster.admin, "a", {}).value().at(0).offset == 1);
    auto again = start();
    CAF_CHECK(cluster.commits(2));
  }
}
