#define CAF_SUITE handlers
#include "caf/test/unit_test.hpp"

#include "tests/integration/worker/shop.hpp"

#include <troupe/actor_handler.hpp>
#include <troupe/blocking.hpp>
#include <troupe/transactional_producer.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

CAF_TEST(stores survive a power cut) {
  shop cluster;
  cluster.place();
  cluster.write("in", {{"x", ""}, {"y", ""}, {"x", ""}});
  CAF_REQUIRE(cluster.commits(3));
  cluster.power_cut("n1");
  cluster.start("n1");
  cluster.write("in", {{"x", ""}});
  CAF_REQUIRE(cluster.commits(4));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"x=1", "y=1", "x=2", "x=3"}));
  CAF_CHECK_EQUAL(cluster.contents("a-changelog"), (lines{"counts/x=2", "counts/y=1", "counts/x=3"}));
}

CAF_TEST(an instance fences its predecessor and ignores its open transaction) {
  shop cluster;
  CAF_REQUIRE(cluster.admin.create_topic(
      {.name = "a-changelog", .configs = {{"cleanup.policy", "compact"}, {"actor.owner", "a/changelog"}}}));
  const auto& access = cluster.client().access();
  auto old =
      client::spawn_transactional_producer(access.system(), access, {.topic_per_message = true}, {"a-0"}).value();
  caf::anon_send(old, client::send_records{0, {client::make_record("counts/x", "100")}, {}, "a-changelog"});
  caf::anon_send(old, client::send_records{1, {client::make_record("aborted", "")}, {}, "in"});
  CAF_REQUIRE(client::ask<client::producer_flushed>(access, old, client::flush_producer{}));
  cluster.write("in", {{"x", ""}});
  cluster.place();
  cluster.advance(2s);
  CAF_CHECK(client::ask<client::transaction_result>(access, old, client::commit_transaction{}).value().is_fatal);
  CAF_CHECK_EQUAL(cluster.contents("out"), lines{"x=1"});
  caf::anon_send_exit(old, caf::exit_reason::user_shutdown);
}

CAF_TEST(an actor waits until its changelog is compacted) {
  shop cluster;
  CAF_REQUIRE(cluster.admin.create_topic({.name = "a-changelog", .configs = {{"cleanup.policy", "compact,delete"}}}));
  cluster.write("in", {{"x", ""}});
  cluster.place();
  CAF_REQUIRE(cluster.reports("topic 'a-changelog' has cleanup.policy=compact,delete"));
  CAF_CHECK(cluster.contents("out").empty());
  CAF_REQUIRE(cluster.admin.alter_configs({.name = "a-changelog"}, {{"cleanup.policy", "compact"}}));
  CAF_CHECK(cluster.commits(1));
}

CAF_TEST(an input whose output is always rejected becomes a dead letter) {
  auto forward = [](const message& input, context& context) {
    auto key = input.value() == "keyless" ? std::nullopt : std::optional{input.key()};
    context.send("out", {.key = key, .value = std::string(input.value() == "huge" ? 2'000 : 0, 'x')});
  };
  for (const std::string way : {"at-least-once", "exactly-once", "consumer"}) {
    shop cluster{{forward}};
    CAF_REQUIRE(
        cluster.admin.alter_configs({.name = "out"}, {{"cleanup.policy", "compact"}, {"max.message.bytes", "1000"}}));
    cluster.write("in", {{"1", ""}, {"2", "keyless"}, {"3", ""}, {"4", "huge"}, {"5", ""}});
    if (way == "exactly-once")
      cluster.actor.guarantee = actor_guarantee::exactly_once;
    if (way == "consumer")
      CAF_CHECK(cluster.client()
                    .consume({.group = "a", .topics = {"in"}, .until_end = true, .dead_letter_topic = "dead"}, forward)
                    .wait(1min));
    else
      cluster.place([](auto& actor) { actor.dead_letter_topic = "dead"; });
    CAF_REQUIRE(cluster.commits(5));
    auto written = [&](const std::string& topic) {
      auto all = cluster.contents(topic);
      std::ranges::sort(all);
      return lines(all.begin(), way == "exactly-once" ? all.end() : std::unique(all.begin(), all.end()));
    };
    CAF_CHECK_EQUAL(written("out"), (lines{"1=", "3=", "5="}));
    CAF_CHECK_EQUAL(written("dead"), (lines{"2=keyless", "4=huge"}));
    CAF_CHECK(cluster.records("dead").at(0).header("troupe.error")->starts_with("cannot write to topic 'out'"));
  }
}

CAF_TEST(an input is not committed until its output is written) {
  shop cluster{{[](const message& input, context& context) { context.send("late", input.forwarded()); }}};
  cluster.place([](auto& actor) { actor.outputs.clear(); });
  cluster.write("in", {{"x", "1"}});
  CAF_CHECK(cluster.reports("cannot write to topic 'late'"));
  CAF_CHECK_EQUAL(cluster.committed(), 0);
  CAF_REQUIRE(cluster.admin.create_topic({.name = "late"}));
  CAF_CHECK(cluster.commits(1));
  CAF_CHECK_EQUAL(cluster.contents("late"), lines{"x=1"});
}

CAF_TEST(a record that throws leaves no trace and blocks its partition until there is a dead letter topic) {
  shop cluster;
  cluster.place([](auto& actor) { actor.max_restarts = 4; });
  cluster.write("in", {{"x", ""}, {"x", "boom"}, {"x", ""}});
  CAF_REQUIRE(cluster.reaches(instance_state::failed));
  auto status = cluster.instances("a").at(0);
  CAF_CHECK_EQUAL(status.restarts, 4u);
  CAF_CHECK_EQUAL(status.last_error, "in-0 offset 1: exploded");
  CAF_CHECK(cluster.commits(1));
  cluster.place([](auto& actor) { actor.dead_letter_topic = "dead"; });
  CAF_REQUIRE(cluster.commits(3));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"x=1", "x=2"}));
  CAF_CHECK_EQUAL(cluster.contents("dead"), lines{"x=boom"});
  auto letter = cluster.records("dead").at(0);
  CAF_CHECK(letter.header("troupe.origin.topic") == "in" && letter.header("troupe.origin.offset") == "1");
  CAF_CHECK(letter.header("troupe.attempts") == "3" && letter.header("troupe.error") == "exploded");
}

CAF_TEST(a value that does not decode is a dead letter at once) {
  shop cluster{{[](const message& input, context& context) { context.send("out", "", 2 * input.value<int>()); }}};
  cluster.place([](auto& actor) { actor.dead_letter_topic = "dead", actor.restart = actor_restart::never; });
  cluster.write("in", {{"", "two"}, {"", "2"}});
  CAF_REQUIRE(cluster.commits(2));
  CAF_CHECK_EQUAL(cluster.contents("out"), lines{"=4"});
  CAF_CHECK(cluster.records("dead").at(0).header("troupe.error") == "cannot decode 'two' as an integer");
}

CAF_TEST(mistakes in the definition are reported and lose nothing) {
  shop cluster;
  cluster.write("in", {{"x", ""}, {std::string(5'000, 'k'), ""}});
  cluster.place([](auto& actor) { actor.outputs = {"dead"}; });
  CAF_CHECK(cluster.reports("topic 'out' is not among the actor's outputs"));
  cluster.place([](auto& actor) {
    actor.store = actor_store::memory, actor.outputs = {"out"}, actor.store_max_bytes = 4'096,
    actor.dead_letter_topic = "dead";
  });
  CAF_CHECK(cluster.reports("store 'counts' is full: raise store_max_bytes"));
  cluster.advance(1s);
  CAF_CHECK(cluster.committed() == 1 && cluster.contents("dead").empty());
  cluster.place([](auto& actor) { actor.store_max_bytes = 1 << 20; });
  CAF_CHECK(cluster.commits(2));
  CAF_REQUIRE(cluster.admin.delete_topic("dead"));
  CAF_CHECK(cluster.reports("topic 'dead' does not exist"));
}

namespace {

caf::behavior moody(caf::event_based_actor* self) {
  return {[self](const message& input, context& context) {
    auto promise = self->make_response_promise();
    counting{}(input, context);
    if (input.value() == "quit")
      self->quit();
    else if (input.value() != "hang")
      promise.deliver(42);
  }};
}

} // namespace

CAF_TEST(a CAF actor that quits or never responds is replaced) {
  shop cluster{{actor_handler(moody)}};
  cluster.place([](auto& actor) {
    actor.dead_letter_topic = "dead";
    actor.handler_timeout_ms = 200;
    actor.guarantee = actor_guarantee::exactly_once;
  });
  cluster.write("in", {{"x", ""}, {"x", "hang"}, {"x", ""}, {"x", "quit"}, {"x", ""}});
  CAF_REQUIRE(cluster.commits(5));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"x=1", "x=2", "x=3"}));
  CAF_CHECK_EQUAL(cluster.contents("dead"), (lines{"x=hang", "x=quit"}));
  CAF_CHECK(cluster.records("dead").at(0).header("troupe.error")
            == "the handler did not return within handler_timeout_ms (200)");
}

CAF_TEST(a handler that buffers until flush goes back to the last commit) {
  struct buffering {
    std::string buffer;
    void operator()(const message& input) { buffer += encoded(input.value<int>()); }
    void flush(context& context) { context.send("out", "", std::exchange(buffer, {})); }
  };
  for (auto is_placed : {true, false}) {
    shop cluster{{buffering{}}};
    cluster.write("in", {{"", "1"}, {"", "2"}, {"", "?"}, {"", "3"}, {"", "?"}, {"", "4"}});
    if (is_placed)
      cluster.place([](auto& actor) { actor.dead_letter_topic = "dead"; });
    else
      CAF_CHECK(
          cluster.client()
              .consume({.group = "a", .topics = {"in"}, .until_end = true, .dead_letter_topic = "dead"}, buffering{})
              .wait(1min));
    CAF_REQUIRE(cluster.commits(6));
    CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"=12", "=3", "=4"}));
    CAF_CHECK_EQUAL(cluster.contents("dead").size(), 2u);
  }
}

CAF_TEST(an actor without inputs runs on timers and keeps its store) {
  struct ticking {
    void start(context& first) {
      first.cancel(first.after(1ms, [](context& late) { late.send("out", "cancelled", ""); }));
      first.every(300ms, [began = first.now()](context& now) {
        auto& ticks = now.store<int, int>("ticks");
        ticks.put(static_cast<int>(ticks.size()), 0);
        now.send("out", ticks.size(), now.now() - began);
        if (ticks.size() % *now.option<unsigned>("ticks") == 0)
          now.stop();
      });
    }
  };
  shop cluster;
  for (int run = 0; run < 2; ++run)
    CAF_CHECK(cluster.client().run({.name = "a", .options = {{"ticks", "2"}}}, ticking{}).wait(1min));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"1=300", "2=600", "3=300", "4=600"}));
}

CAF_TEST(a topology with an unknown type fails with its line) {
  std::string error;
  try {
    testing::test_cluster{{.topology = "[[actor]]\nname = 'a'\ntype = 'nope'"}};
  } catch (const std::runtime_error& thrown) {
    error = thrown.what();
  }
  CAF_CHECK(error.starts_with("unknown actor type 'nope' at line 3"));
}
