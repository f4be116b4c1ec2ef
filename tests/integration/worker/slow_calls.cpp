// prepare() and retry_later in virtual time. tests/system/actors has the calls that really overlap.
#define CAF_SUITE slow_calls
#include "caf/test/unit_test.hpp"

#include "tests/integration/worker/shop.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

/// Asks a service for each record's length. The value "wait" needs the service to be up.
struct measuring {
  static constexpr int concurrency = 4;

  std::unique_ptr<std::size_t> prepare(const message& input) const {
    if (input.value() == "boom")
      throw std::runtime_error{"exploded"};
    if (input.value() == "wait" && !*is_up)
      throw retry_later{"503"};
    return std::make_unique<std::size_t>(input.value().size());
  }
  void operator()(const message& input, std::unique_ptr<std::size_t> length, context& context) const {
    context.send("out", input.key(), *length);
  }

  const bool* is_up;
};

/// Written before prepare() had a meaning.
struct has_unrelated_prepare {
  void prepare(const message&) { throw std::logic_error{"not a hook"}; }
  void operator()(const message& input, context& context) const { counting{}(input, context); }
};

} // namespace

CAF_TEST(a failure of prepare is an attempt and a retry is none) {
  for (auto mode : {metadata::actor_mode::stream, metadata::actor_mode::queue}) {
    auto is_up = false;
    shop cluster{{measuring{&is_up}}};
    cluster.actor.mode = mode;
    cluster.place([](auto& actor) { actor.dead_letter_topic = "dead", actor.max_attempts = 3; });
    CAF_REQUIRE(cluster.reaches(instance_state::running));
    cluster.write("in", {{"a", "x"}, {"b", "wait"}, {"c", "xx"}});
    CAF_REQUIRE(cluster.reports("in-0 offset 1: retrying later: 503"));
    cluster.advance(40s); // beyond handler_timeout_ms and the lock of a queue's record
    CAF_CHECK_EQUAL(cluster.contents("out"), lines{"a=1"});
    CAF_CHECK(cluster.instances("a").at(0).restarts == 0);
    is_up = true;
    cluster.write("in", {{"d", "boom"}});
    CAF_REQUIRE(cluster.run_until([&] { return !cluster.records("dead").empty(); }));
    CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"a=1", "b=4", "c=2"}));
    CAF_CHECK_EQUAL(cluster.contents("dead"), lines{"d=boom"});
  }
}

CAF_TEST(a retry discards its call and commits the records before it) {
  auto refusals = 1'000;
  shop cluster{{[&](const message& input, context& context) {
    counting{}(input, context);
    if (input.value() == "wait" && refusals-- > 0)
      throw retry_later{"429", 1s};
  }}};
  cluster.write("in", {{"x", ""}, {"x", "wait"}, {"x", ""}});
  cluster.place([](auto& actor) { actor.restart = metadata::actor_restart::never; });
  CAF_REQUIRE(cluster.commits(1));
  cluster.advance(3s);
  CAF_CHECK_GREATER_OR_EQUAL(refusals, 995);
  refusals = 0;
  CAF_REQUIRE(cluster.commits(3));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"x=1", "x=2", "x=3"}));
}

CAF_TEST(prepare is a hook only beside concurrency) {
  shop cluster{{has_unrelated_prepare{}}};
  cluster.write("in", {{"x", ""}});
  cluster.place();
  CAF_REQUIRE(cluster.commits(1));
  CAF_CHECK_EQUAL(cluster.contents("out"), lines{"x=1"});
}
