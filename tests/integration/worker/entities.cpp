#define CAF_SUITE entities
#include "caf/test/unit_test.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "runtime/topology/actor_status.hpp"
#include "tests/integration/worker/account.hpp"
#include "tests/integration/worker/shop.hpp"

#include <troupe/blocking.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

struct bank : shop {
  explicit bank(const std::string& nodes = "{count = 1}")
      : shop({application{}.add_entity<account>("account").types().at("account"), nodes, 3}) {
    place();
  }

  /// The reply, or the error.
  std::string ask(const std::string& key, const std::string& value, std::chrono::milliseconds timeout = 20s) {
    auto reply = client().ask("a", key, value, {timeout});
    return reply ? *reply : reply.error().detail;
  }
};

bool has_text(const std::string& text, std::string_view part) { return text.find(part) != std::string::npos; }

} // namespace

CAF_TEST(an entity is asked and read on any node) {
  bank cluster{"{count = 3}"};
  const auto& client = cluster.client();
  for (const auto* key : {"ada", "bob", "cy", "dee"}) {
    CAF_CHECK(client.ask<int>("a", key, 100).value() == 100);
    CAF_CHECK_EQUAL(cluster.ask(key, "-101"), "refused");
    CAF_CHECK(client.get<account>("a", key).value().value().balance == 100);
  }
  CAF_CHECK_EQUAL(cluster.ask("bob", "-100"), "0");
  CAF_CHECK(!client.get<account>("a", "bob").value());
  CAF_REQUIRE(client.tell("a", "cy", 1));
  CAF_CHECK_EQUAL(cluster.ask("cy", "1"), "102");
  using entries = std::vector<std::pair<std::string, int>>;
  CAF_CHECK((client.scan<std::string, int>("a").value() == entries{{"ada", 100}, {"cy", 102}, {"dee", 100}}));
  CAF_CHECK((client.scan<std::string, int>("a", "b", {}, {.limit = 1}).value() == entries{{"cy", 102}}));
}

CAF_TEST(a reply brings the commit forward and a read does not see uncommitted state) {
  bank cluster;
  cluster.place([](auto& actor) { actor.commit_interval_ms = 20'000; });
  CAF_CHECK_EQUAL(cluster.ask("ada", "1"), "1");
  const auto before = cluster.now();
  CAF_CHECK_EQUAL(cluster.ask("ada", "1"), "2");
  CAF_CHECK(cluster.now() - before < 200ms);
  cluster.write("in", {{"ada", "5"}});
  cluster.advance(500ms);
  CAF_CHECK_EQUAL(cluster.committed(), 2);
  CAF_CHECK(cluster.client().get<int>("a", "ada").value().value() == 7);
  CAF_CHECK_EQUAL(cluster.committed(), 3);
}

CAF_TEST(a failing ask gets the error and does not block its instance) {
  bank cluster;
  CAF_CHECK(has_text(cluster.ask("ada", "ten"), "the handler failed: cannot decode 'ten' as an integer"));
  CAF_CHECK(has_text(cluster.ask("ada", "huge"), "exceeds the limit of 900000"));
  CAF_CHECK_EQUAL(cluster.ask("ada", "1"), "1");
}

CAF_TEST(an ask that a mistake in the definition blocks names it and so does the status) {
  bank cluster;
  CAF_CHECK(has_text(cluster.ask("ada", "gift"), "sends to a topic that is not among its outputs"));
  worker::node_report report{.types = {"tested"}};
  for (const auto& one : cluster.instances("a"))
    report.instances.push_back(one);
  const auto problems = topology::actor_problems({report}, {{"a", cluster.actor}});
  CAF_CHECK(problems.size() == 1 && has_text(problems[0], "keeps failing"));
  CAF_CHECK(has_text(problems.at(0), "topic 'in' is not among the actor's outputs"));
  CAF_CHECK(has_text(problems.at(0), "`troupe actor skip a`"));
}

CAF_TEST(mistakes get clear errors) {
  bank cluster;
  const auto& client = cluster.client();
  CAF_CHECK(client.ask("nobody", "k", "").error().detail == "actor 'nobody': it does not exist");
  CAF_CHECK(client.get("nobody", "k").error() == errc::not_found);
  CAF_CHECK(has_text(client.get("a", "k", {.instance = 3}).error().detail, "there is no instance 3"));
  CAF_CHECK(has_text(client.get("a", "k", {.store = "__troupe.reply"}).error().detail, "reserved"));
  CAF_CHECK(client.ask<int>("a", "k", -1).error() == errc::malformed);
  cluster.place([](auto& actor) { actor.paused = true; });
  cluster.advance(1s);
  CAF_CHECK(has_text(client.get("a", "k").error().detail, "is paused"));
  const auto text = cluster.ask("k", "1", 1s);
  CAF_CHECK(has_text(text, "is paused") && has_text(text, "may still take effect"));
}

CAF_TEST(a read right after a resume waits for the instance) {
  bank cluster;
  cluster.ask("k", "5");
  for (const auto pause : {1'000ms, 1'030ms, 1'070ms}) {
    CAF_REQUIRE(admin_requests::control_actor(cluster.admin, "a", admin_requests::actor_control::pause));
    cluster.advance(pause);
    CAF_REQUIRE(admin_requests::control_actor(cluster.admin, "a", admin_requests::actor_control::resume));
    const auto read = cluster.client().get<int>("a", "k");
    CAF_CHECK(read && *read == 5);
  }
}

CAF_TEST(an entity tells another and a Kafka client asks with a header) {
  bank cluster;
  cluster.place([](auto& actor) {
    actor.outputs = {"in", "out"};
    actor.replies = {"out"};
  });
  CAF_CHECK_EQUAL(cluster.ask("ada", "gift"), "");
  CAF_CHECK(cluster.run_until([&] { return cluster.client().get<int>("a", "friend").value() == 7; }));
  producer outside{cluster.client()};
  outside.send("in", {.key = "bob", .value = "3", .headers = {{"reply-to", "out"}, {"id", "17"}}});
  CAF_REQUIRE(outside.flush() && cluster.commits(3));
  auto replies = cluster.records("out");
  CAF_REQUIRE_EQUAL(replies.size(), 1u);
  CAF_CHECK(replies[0].value() == "3" && replies[0].header("id") == "17" && !replies[0].header("reply-to"));
  outside.send("in", {.key = "bob", .value = "3", .headers = {{"reply-to", "in"}}});
  CAF_REQUIRE(outside.flush() && cluster.commits(4));
  CAF_CHECK(cluster.reports("names topic 'in', which is not among the actor's `replies`"));
  CAF_CHECK_EQUAL(cluster.records("in").size(), 4U);
  CAF_CHECK(cluster.client().get<int>("a", "bob").value() == 6);
}

CAF_TEST(an entity has a timer and a CAF handle) {
  bank cluster;
  auto ada = cluster.client().entity("a", "ada");
  const auto& access = cluster.client().access();
  CAF_CHECK(client::ask<std::string>(access, ada, std::string{"4"}).value() == "4");
  CAF_CHECK(client::ask<std::string>(access, ada, std::string{"close later"}).value() == "");
  CAF_CHECK(client::ask<std::string>(access, ada, caf::get_atom::value).value() == "4");
  cluster.advance(6s);
  CAF_CHECK(client::ask<std::string>(access, ada, caf::get_atom::value).value() == "");
}

CAF_TEST(replies are erased after a while) {
  bank cluster;
  CAF_CHECK_EQUAL(cluster.ask("ada", "-1"), "refused");
  auto store_bytes = [&] {
    std::uint64_t sum = 0;
    for (const auto& one : cluster.instances("a"))
      sum += one.store_bytes;
    return sum;
  };
  CAF_CHECK(cluster.run_until([&] { return store_bytes() > 0; }));
  CAF_CHECK(cluster.run_until([&] { return store_bytes() == 0; }));
}

CAF_TEST(an isolated owner answers no read) {
  bank cluster{"{count = 3}"};
  cluster.place([](auto& actor) {
    actor.nodes = {"n1", "n2"};
    actor.placement = actor_placement::singleton;
    actor.name = "b";
  });
  CAF_REQUIRE(cluster.client().ask("b", "ada", 1));
  CAF_REQUIRE(cluster.run_until([&] { return cluster.instances("b").size() == 1; }));
  cluster.isolate(cluster.instances("b").at(0).node);
  cluster.advance(4s);
  cluster.write("in", {{"ada", "1"}});
  CAF_REQUIRE(cluster.run_until([&] {
    return std::ranges::any_of(cluster.contents("b-changelog"), [](const auto& row) { return row == "state/ada=2"; });
  }));
  for (int i = 0; i < 6; ++i) // a new client each time, so that each broker is asked
    if (auto found = actor_calls{cluster.client().access()}.get<int>("b", "ada", {.timeout = 3s}))
      CAF_CHECK(*found == 2);
}
