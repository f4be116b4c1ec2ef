#define CAF_SUITE catching_up
#include "caf/test/unit_test.hpp"

#include "actors/application/actor_wait.hpp"
#include "tests/integration/worker/meter.hpp"
#include "tests/support/check_contains.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

std::string wait_error(shop& cluster, const lines& names = {}) {
  const auto done = application_support::await_actors(cluster.admin, names, 20'000);
  return done ? "" : done.error().detail;
}

} // namespace

CAF_TEST(the wait covers earlier stages and calls and idle windows) {
  metering cluster{2};
  cluster.define({.name = "parser", .type = "copy", .inputs = {"dead"}, .outputs = {"in"}});
  cluster.place();
  cluster.write("dead", {{"k", "result"}});
  CAF_CHECK_EQUAL(application_support::await_actors(cluster.admin, {"a"}, 20'000).value(), (lines{"parser", "a"}));
  CAF_CHECK_EQUAL(cluster.contents("out"), lines{"k=result"});
  cluster.advance(std::chrono::milliseconds{15'000 - cluster.wall_ms() % 10'000});
  cluster.write("dead", {{"k", "window"}});
  CAF_CHECK_EQUAL(wait_error(cluster), "");
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"k=result", "k=1"}));
  cluster.write("dead", {{"k", "hang"}});
  CAF_CHECK_EQUAL(wait_error(cluster), "actor 'a' has not caught up: it has open calls");
}

CAF_TEST(the wait follows a cycle) {
  shop cluster{{.handler = [](const message& input, context& in) {
    in.send(input.value<int>() < 8 ? "in" : "out", input.key(), input.value<int>() + 1);
  }}};
  cluster.actor.guarantee = actor_guarantee::exactly_once;
  cluster.place([](auto& actor) { actor.outputs.emplace_back("in"); });
  cluster.write("in", {{"k", "0"}});
  CAF_CHECK_EQUAL(wait_error(cluster), "");
  CAF_CHECK_EQUAL(cluster.contents("out"), lines{"k=9"});
}

CAF_TEST(the wait covers a queue) {
  shop cluster{{.handler = [](const message& input, context& in) { in.send("out", input.key(), "done"); }}};
  cluster.write("in", {{"k", ""}});
  cluster.place([](auto& actor) { actor.mode = metadata::actor_mode::queue; });
  CAF_CHECK_EQUAL(wait_error(cluster), "");
  CAF_CHECK_EQUAL(cluster.contents("out"), lines{"k=done"});
}

CAF_TEST(the wait fails early for an actor that cannot continue) {
  shop cluster;
  cluster.place();
  cluster.write("in", {{"k", "boom"}});
  const auto began = cluster.now();
  CHECK_CONTAINS(wait_error(cluster), "exploded");
  cluster.place([](auto& actor) { actor.paused = true; });
  CHECK_CONTAINS(wait_error(cluster), "it is paused");
  CHECK_CONTAINS(wait_error(cluster, {"typo"}), "typo");
  CAF_CHECK(cluster.now() - began < 10s);
}
