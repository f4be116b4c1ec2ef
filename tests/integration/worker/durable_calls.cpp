#define CAF_SUITE durable_calls
#include "caf/test/unit_test.hpp"

#include "actors/application/actor_moves.hpp"
#include "actors/application/actor_replay.hpp"
#include "tests/integration/worker/shop.hpp"
#include "tests/support/check_contains.hpp"

#include <troupe/actor_handler.hpp>
#include <troupe/entity_request.hpp>
#include <troupe/json_codec.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

/// Calls the task with each value, and sends each result.
struct dialer {
  int calls = 0;

  int operator()(const message& input, context& in) {
    if (input.header(call_header)) {
      if (input.value() == "poison" && !in.option("fixed"))
        throw std::runtime_error{"exploded"};
      in.send("out", input.key(), input.value());
      return ++calls;
    }
    in.call(in.option("task").value_or("echo"), input.value(), {.deadline = 30s});
    in.schedule_named("reminder", 5s);
    if (input.value() == "undone")
      throw std::runtime_error{"undone"};
    if (input.value() == "last")
      in.delete_entity();
    return ++calls;
  }
  void expired(const timer& /*due*/) { ++calls; }
};
TROUPE_JSON(dialer, calls)

struct dialing {
  explicit dialing(metadata::actor_store store = metadata::actor_store::memory) {
    cluster.actor.store = store;
    cluster.place([](auto& actor) { actor.dead_letter_topic = "dead"; });
  }

  handler_type program() {
    auto echo = [this](const std::string& word, const attempt& current) {
      attempts[word].push_back(current.id());
      if (word == "refuse")
        throw call_refused{"no"};
      if (word.starts_with("down"))
        throw retry_later{"503", 10s};
      return word == "large" ? std::string(900'000, 'x') : word;
    };
    return application{}.add_task("echo", echo).add_entity<dialer>("dialer").types().at("dialer");
  }

  lines outputs(std::size_t count) {
    cluster.run_until([&] { return cluster.advance(200ms), cluster.records("out").size() >= count; });
    auto all = cluster.contents("out");
    std::ranges::sort(all);
    return all;
  }

  std::map<std::string, lines> attempts;
  shop cluster{{program()}};
};

struct old_step {};
struct new_step {};
struct old_steps {
  using messages = troupe::messages<old_step>;
  void operator()(const old_step& /*step*/) const {}
};
struct new_steps : old_steps {
  using messages = troupe::messages<old_step, new_step>;
  using old_steps::operator();
  std::string operator()(const new_step& /*step*/) const { return "done"; }
};

caf::behavior asking_source(caf::event_based_actor* self) {
  return {[self](const started& start, context& in) {
            request(self, actor_calls{in}, entity_ref<dialer>{"a"}["ada"], "hello").then([self, start](int calls) {
              self->request(start.turns, caf::infinite, calls).then([self, start] { self->send(start.turns, 99); });
            });
          },
          [self](int number, context& in) {
            auto promise = self->make_response_promise();
            self->request(caf::actor{self}, caf::infinite, caf::ok_atom_v).then([&in, number, promise]() mutable {
              in.send("out", "source", number);
              promise.deliver(caf::unit);
            });
            return promise;
          },
          [](caf::ok_atom) {}};
}

} // namespace

CAF_TEST(each call ends with one message) {
  for (const auto store : {metadata::actor_store::memory, metadata::actor_store::disk}) {
    dialing run{store};
    run.cluster.write("in",
                      {{"a", "fine"}, {"b", "refuse"}, {"c", "large"}, {"d", "down"}, {"e", "undone"}, {"f", "last"}});
    run.outputs(3);
    run.cluster.advance(1s);
    CAF_CHECK(run.cluster.instances("a").at(0).open_calls == 1);
    CAF_CHECK_EQUAL(run.cluster.instances("a").at(0).call_error, "task echo, attempt 1: 503");
    CAF_REQUIRE(command::rename_actor(run.cluster.admin, "a", "b"));
    CAF_CHECK_EQUAL(run.outputs(4), (lines{"a=fine", "b=failed echo no",
                                           "c=unknown echo the result of 900000 bytes exceeds the limit of 900000",
                                           "d=unknown echo the deadline has passed; the last error was: 503"}));
    CAF_CHECK_EQUAL(run.attempts["down"], lines(3, run.attempts["down"].at(0)));
    CAF_CHECK(run.attempts["undone"].empty() && run.attempts["last"].size() == 1);
    CAF_CHECK(!run.cluster.client().get(entity_ref<dialer>{"b"}["f"]).value());
  }
}

CAF_TEST(a failed result is replayed without its task and a failed ask is not ) {
  dialing run;
  run.cluster.write("in", {{"a", "poison"}});
  CAF_CHECK(!run.cluster.client().ask("a", "b", "undone"));
  CAF_REQUIRE(run.cluster.run_until([&] { return run.cluster.records("dead").size() == 2; }));
  run.cluster.place([](auto& actor) { actor.options["fixed"] = "yes"; });
  run.cluster.advance(2s);
  CAF_CHECK(command::count_waiting_letters(run.cluster.admin, run.cluster.actor).value() == 1);
  CAF_CHECK(command::replay_dead_letters(run.cluster.admin, "a").value().asks == 1);
  CAF_CHECK_EQUAL(run.outputs(1), lines{"a=poison"});
  CAF_CHECK(run.attempts["poison"].size() == 1);
  CAF_CHECK(command::count_waiting_letters(run.cluster.admin, run.cluster.actor).value() == 0);
}

CAF_TEST(a record with an unknown task waits for the fix) {
  dialing run;
  run.cluster.place([](auto& actor) { actor.options["task"] = "ehco"; });
  run.cluster.write("in", {{"a", "fine"}});
  CAF_REQUIRE(run.cluster.reports("cannot call task 'ehco': the program has no such task"));
  run.cluster.advance(5s);
  run.cluster.place([](auto& actor) { actor.options.clear(); });
  CAF_CHECK_EQUAL(run.outputs(1), lines{"a=fine"});
}

CAF_TEST(with too many open calls an ask is refused and a record waits) {
  auto fill = [](const message& input, context& in) {
    if (input.header(call_header))
      return;
    for (auto left = input.value<int>(); left > 0; --left)
      in.call("wait", std::string(800'000, 'x'), {.deadline = 15s});
    in.send("out", input.key(), "called");
  };
  auto wait = [](const std::string&, const attempt&) { throw retry_later{"503", 1h}; };
  shop cluster{{application{}.add_task("wait", wait).add("fill", fill).types().at("fill")}};
  cluster.place();
  CHECK_CONTAINS(cluster.client().ask("a", "alone", 85).error().detail, "this record alone");
  CAF_REQUIRE(cluster.client().ask("a", "first", 84));
  CHECK_CONTAINS(cluster.client().ask("a", "asked", 1).error().detail, "too many open calls");
  cluster.write("in", {{"told", "1"}});
  CAF_REQUIRE(cluster.reports("retrying later: the instance has too many open calls"));
  CAF_REQUIRE(cluster.commits(4));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"first=called", "told=called"}));
}

CAF_TEST(at the limit of idempotency keys only new ones are refused) {
  shop cluster;
  cluster.place([](auto& actor) { actor.store_max_bytes = 1'024; });
  producer writer{cluster.client()};
  for (int i = 0; i < 20; ++i)
    writer.send(
        "in",
        {.key = "x", .value = "", .headers = {{idempotency_header, std::string(700, static_cast<char>('a' + i))}}});
  CAF_REQUIRE(cluster.commits(20));
  CHECK_CONTAINS(cluster.client().ask("a", "x", "", {.idempotency_key = "new"}).error().detail,
                 "16 times store_max_bytes");
  CAF_CHECK(cluster.client().ask("a", "x", ""));
  CAF_CHECK_EQUAL(cluster.contents("out").back(), "x=21");
}

CAF_TEST(an instance moves to the node that knows a new type of message) {
  shop cluster{{old_steps{}, "{count = 3}", 3}};
  cluster.place([](auto& actor) { actor.dead_letter_topic = "dead"; });
  CHECK_CONTAINS(cluster.client().ask("a", "k", new_step{}).error().detail, "the actor takes old_step");
  const auto newer = application{}.add<new_steps>("tested");
  cluster.upgrade("n1", newer);
  cluster.advance(5s);
  for (int key = 0; key < 9; ++key)
    CAF_CHECK_EQUAL(cluster.client().ask(entity_ref<new_steps>{"a"}[key], new_step{}).value_or("failed"), "done");
  for (const auto* node : {"n2", "n3"}) {
    cluster.upgrade(node, newer);
    cluster.advance(5s);
  }
  CAF_CHECK(cluster.run_until([&] { return std::ranges::is_permutation(cluster.places(), cluster.nodes()); }));
}

CAF_TEST(a CAF source asks an entity and sends its reply) {
  dialing run;
  run.cluster.upgrade("n1", application{}.add("tested", run.program()).add("source", actor_handler(asking_source)));
  run.cluster.advance(5s);
  run.cluster.define({.name = "s", .type = "source", .outputs = {"out"}});
  CAF_CHECK_EQUAL(run.outputs(3), (lines{"ada=hello", "source=1", "source=99"}));
}
