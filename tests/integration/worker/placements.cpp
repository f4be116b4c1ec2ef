#define CAF_SUITE placements
#include "caf/test/unit_test.hpp"

#include "tests/integration/worker/shop.hpp"

#include "actors/supervision/tree.hpp"

#include <troupe/cluster_access.hpp>

#include <caf/scheduler/test_coordinator.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

constexpr auto three = "{count = 3}";

bool is_spread_over(shop& cluster, const lines& nodes) {
  return cluster.run_until([&] { return std::ranges::is_permutation(cluster.places(), nodes); })
         && cluster.reaches(instance_state::running, nodes.size());
}

} // namespace

CAF_TEST(instances resume within a second whichever node is killed) {
  int started = 0;
  shop cluster{{handler_type::from([&] { return ++started, counting{}; }), three, 3}};
  cluster.place();
  for (const auto& victim : cluster.nodes()) {
    CAF_REQUIRE(is_spread_over(cluster, cluster.nodes()));
    cluster.advance(1s);
    started = 0;
    cluster.kill(victim);
    CAF_CHECK(cluster.run_until([&] { return started > 0; }, 1s));
    CAF_REQUIRE(cluster.reaches(instance_state::running, 3));
    CAF_CHECK_EQUAL(started, 1); // the others keep running
    cluster.start(victim);
  }
}

CAF_TEST(instances follow their leaders and new partitions) {
  shop cluster{{.nodes = three, .partitions = 3}};
  cluster.place([](auto& actor) { actor.placement = actor_placement::with_leader; });
  auto is_with_leaders = [&] {
    cluster.advance(200ms);
    lines leaders;
    for (auto topic = cluster.admin.describe_topic("in").value(); const auto& partition : topic.partitions)
      leaders.push_back("n" + std::to_string(partition.leader));
    return cluster.places() == leaders;
  };
  CAF_CHECK(cluster.run_until(is_with_leaders));
  CAF_REQUIRE(cluster.admin.create_partitions({{"in", 5}}));
  CAF_CHECK(cluster.run_until(is_with_leaders) && cluster.reaches(instance_state::running, 5));
  cluster.stop("n2");
  CAF_CHECK(cluster.run_until(is_with_leaders));
  cluster.place([](auto& actor) { actor.placement = actor_placement::singleton; });
  CAF_CHECK(cluster.reports("has the state of 5 instances, but the actor has 1"));
}

CAF_TEST(a singleton on worker nodes reads all partitions and hands over without duplicates) {
  shop cluster{{.nodes = "{count = 1}, {count = 2, roles = 'worker'}", .partitions = 3}};
  cluster.place([](auto& actor) {
    actor.placement = actor_placement::singleton;
    actor.nodes = {"n2", "n3"};
    actor.commit_interval_ms = 5'000;
  });
  producer writer{cluster.client()};
  for (std::int32_t partition = 0; partition < 3; ++partition) {
    writer.send("in", {.key = "x", .partition = partition});
    CAF_REQUIRE(cluster.run_until([&] { return std::ssize(cluster.records("out")) > partition; }));
    CAF_REQUIRE(cluster.reaches(instance_state::running));
    auto owner = cluster.places().at(0);
    CAF_CHECK_NOT_EQUAL(owner, "n1");
    cluster.stop(owner);
    cluster.start(owner);
  }
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"x=1", "x=2", "x=3"}));
}

CAF_TEST(a paused actor handles nothing and its offsets can be reset) {
  shop cluster;
  cluster.place();
  cluster.write("in", {{"x", ""}});
  CAF_REQUIRE(cluster.commits(1));
  cluster.place([](auto& actor) { actor.paused = true; });
  CAF_REQUIRE(cluster.reaches(instance_state::paused));
  cluster.write("in", {{"skipped", ""}, {"x", ""}});
  cluster.advance(1s);
  CAF_CHECK(cluster.admin.commit_offsets("a", {{"in", {{partition_id{0}, offset{2}}}}}));
  cluster.place([](auto& actor) { actor.paused = false; });
  CAF_REQUIRE(cluster.commits(3));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"x=1", "x=2"}));
}

CAF_TEST(a frozen instance that wakes up commits neither offsets nor state) {
  shop cluster{{.nodes = "{count = 1}, {count = 2, roles = 'worker'}"}};
  cluster.place([](auto& actor) { actor.nodes = {"n2", "n3"}, actor.commit_interval_ms = 2'000; });
  CAF_REQUIRE(cluster.reaches(instance_state::running));
  cluster.write("in", {{"x", ""}});
  CAF_REQUIRE(cluster.run_until([&] { return cluster.records("out").size() == 1; }));
  cluster.freeze(cluster.places().at(0));
  cluster.write("in", {{"x", ""}});
  CAF_REQUIRE(cluster.commits(2));
  cluster.heal();
  cluster.advance(3s);
  CAF_CHECK_EQUAL(cluster.committed(), 2);
  CAF_CHECK_EQUAL(cluster.contents("a-changelog"), lines{"counts/x=2"});
  CAF_CHECK(cluster.reaches(instance_state::running));
}

CAF_TEST(an actor acts as its principal) {
  shop cluster{{.settings = "authorizer_enable = true\nsuper_users = 'User:trusted'"}};
  cluster.write("in", {{"x", ""}});
  cluster.place([](auto& actor) { actor.principal = "User:other"; });
  CAF_CHECK(cluster.reports("topic 'in' does not exist, or is not authorized"));
  cluster.place([](auto& actor) { actor.principal = "User:trusted"; });
  CAF_CHECK(cluster.commits(1));
}

CAF_TEST(killing each kind of actor below the worker causes exactly the declared restarts) {
  namespace tree = supervision::tree;
  shop cluster;
  cluster.place();
  const auto& access = cluster.client().access();
  std::map<std::string_view, caf::actor_addr> latest; // by kind
  const std::map<std::string_view, std::string_view> kinds{{"group_member", tree::actor_membership.name},
                                                           {"consumer", tree::actor_client.name}};
  auto observe = [&] {
    for (auto* job : dynamic_cast<caf::scheduler::test_coordinator&>(access.system().scheduler()).jobs)
      if (auto* actor = dynamic_cast<caf::scheduled_actor*>(job))
        if (auto& known = latest[kinds.contains(actor->name()) ? kinds.at(actor->name()) : actor->name()];
            !known || known.id() < actor->id())
          known = actor->address();
    return false;
  };
  access.run_until(observe, 2s);
  std::int64_t written = 0;
  for (const auto* victim : tree::placed) {
    auto before = latest;
    caf::anon_send_exit(before.at(victim->name), caf::exit_reason::kill);
    access.run_until(observe, 2s);
    const auto* restarted = victim->policy == supervision::restart_policy::escalate ? victim->parent : victim;
    for (const auto* kind : tree::placed) {
      const auto* above = kind;
      while (above && above != restarted)
        above = above->parent;
      CAF_CHECK_EQUAL(latest.at(kind->name) != before.at(kind->name), above != nullptr);
    }
    cluster.write("in", {{"x", ""}});
    CAF_REQUIRE(cluster.commits(++written));
  }
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"x=1", "x=2", "x=3", "x=4", "x=5"}));
}

CAF_TEST(every instance runs after its node is killed and restarted during a move) {
  for (const auto* victim : {"n1", "n2"}) {
    shop cluster{{.nodes = "{count = 3}", .partitions = 6}};
    cluster.place();
    CAF_REQUIRE(cluster.reaches(instance_state::running, 6));
    cluster.kill("n3");
    cluster.advance(5s);
    CAF_REQUIRE(cluster.reaches(instance_state::running, 6));
    cluster.start("n3");
    CAF_REQUIRE(cluster.run_until([&] { return std::ranges::count(cluster.places(), victim) < 3; }));
    cluster.kill(victim);
    cluster.start(victim);
    cluster.advance(15s);
    CAF_CHECK(cluster.reaches(instance_state::running, 6));
  }
}
