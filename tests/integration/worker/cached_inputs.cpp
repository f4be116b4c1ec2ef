// Whole nodes with write.caching, and an actor that reads and writes cached topics.
#define CAF_SUITE cached_inputs
#include "caf/test/unit_test.hpp"

#include "tests/integration/worker/shop.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

/// Nothing is synced unless something asks for it.
shop_options cached(int nodes) {
  return {.nodes = "{count = " + std::to_string(nodes) + "}",
          .settings = "write_caching = true\nlog_flush_interval_ms = 3600000"};
}

void restart_all(shop& cluster, void (testing::test_cluster::*end)(std::string_view)) {
  for (const auto& node : cluster.nodes())
    (cluster.*end)(node);
  for (const auto& node : cluster.nodes())
    cluster.start(node);
  cluster.advance(15s);
}

/// False if the power cut happened to spare the records.
bool goes_on_after_loss(int nodes, bool refills, std::uint64_t seed) {
  auto options = cached(nodes);
  options.seed = seed;
  shop cluster{options};
  cluster.write("in", {{"kept", ""}});
  restart_all(cluster, &shop::stop);
  cluster.place([](auto& actor) { actor.guarantee = actor_guarantee::exactly_once; });
  cluster.write("in", {{"lost", ""}, {"lost", ""}});
  CAF_REQUIRE(cluster.commits(3));
  cluster.place([refills](auto& actor) { actor.paused = refills; });
  cluster.advance(1s);
  restart_all(cluster, &shop::power_cut);
  if (cluster.contents("in") != lines{"kept="})
    return false;
  cluster.write("in", {{"new", ""}, {"new", ""}, {"new", ""}});
  cluster.place([](auto& actor) { actor.paused = false; });
  CAF_REQUIRE(cluster.commits(4));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"kept=1", "lost=1", "lost=2", "new=1", "new=2", "new=3"}));
  return true;
}

} // namespace

CAF_TEST(stopping or killing all nodes loses nothing) {
  for (int nodes : {1, 3})
    for (auto end : {&shop::stop, &shop::kill}) {
      shop cluster{cached(nodes)};
      cluster.write("in", {{"a", "1"}, {"b", "2"}});
      restart_all(cluster, end);
      CAF_CHECK_EQUAL(cluster.contents("in"), (lines{"a=1", "b=2"}));
    }
}

CAF_TEST(one power cut after another loses nothing) {
  shop cluster{cached(3)};
  lines written;
  for (const auto& node : cluster.nodes()) {
    cluster.write("in", {{node, ""}});
    written.push_back(node + "=");
    cluster.power_cut(node);
    cluster.start(node);
    cluster.advance(15s);
  }
  CAF_CHECK_EQUAL(cluster.contents("in"), written);
}

CAF_TEST(an actor goes on after all replicas lost the end of its input) {
  for (int nodes : {1, 3})
    for (auto refills : {false, true})
      for (std::uint64_t seed = 1; !goes_on_after_loss(nodes, refills, seed); ++seed)
        CAF_REQUIRE_LESS(seed, 50u);
}
