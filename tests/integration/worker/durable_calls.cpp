#define CAF_SUITE durable_calls
#include "caf/test/unit_test.hpp"

#include "actors/application/open_calls.hpp"
#include "actors/operations/actor/actor_moves.hpp"
#include "actors/operations/actor/actor_replay.hpp"
#include "actors/supervision/supervisor.hpp"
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
    in.call(in.option("task").value_or("echo"), input.value(),
            {.deadline = in.option("ordered") ? 600s : 30s, .is_ordered = in.option("ordered").has_value()});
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

  handler_type program(const std::string& task = "echo") {
    auto echo = [this](const std::string& word, const attempt& current) {
      attempts[word].push_back(current.id());
      started.push_back(word);
      current.sleep_for(word == "hang" ? 1h : word.starts_with("slow") ? 1s : 0s);
      if (word.ends_with("flaky") && current.number() < 3)
        throw std::runtime_error{"500"};
      if (word == "refuse")
        throw call_refused{"no"};
      if (word.starts_with("down"))
        throw retry_later{"503", 10s};
      return word == "large" ? std::string(900'000, 'x') : word;
    };
    return application{}.add_task(task, echo, {.timeout = 4s}).add_entity<dialer>("dialer").types().at("dialer");
  }

  lines outputs(std::size_t count) {
    cluster.run_until([&] { return cluster.advance(200ms), cluster.records("out").size() >= count; });
    auto all = cluster.contents("out");
    std::ranges::sort(all);
    return all;
  }

  std::map<std::string, lines> attempts;
  lines started;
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

/// Uses its context in a continuation without a response promise, in the way that the record names. The call of "open"
/// lasts a second.
caf::behavior late_user(caf::event_based_actor* self) {
  return {[self](const message& input, context& in) {
    auto use = [&in, copy = in, &store = in.store<int, int>("s"), how = input.value<std::string>()]() mutable {
      if (how == "copy")
        copy.send("out", "late", 1);
      else if (how == "reference")
        in.send("out", "late", 1);
      else
        store.put(1, 1);
    };
    if (input.value() != "open")
      return supervision::run_after(self, 100ms, use);
    supervision::run_after(self, 1s, [done = self->make_response_promise()]() mutable { done.deliver(caf::unit); });
  }};
}

caf::behavior asking_handler(caf::event_based_actor* self) {
  return {[self](const message& input, context& in) {
    in.send("out", input.key(), "before");
    request(self, actor_calls{in}, entity_ref<dialer>{"a"}["ada"], input.value()).then([&in](int /*calls*/) {
      if (in.key() == "throws")
        throw std::runtime_error{"in the continuation"};
      in.send("out", in.key(), "after");
    });
  }};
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
    CAF_REQUIRE(operations::rename_actor(run.cluster.admin, "a", "b"));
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
  CAF_CHECK(operations::count_waiting_letters(run.cluster.admin, run.cluster.actor).value().letters == 2);
  CAF_CHECK(operations::replay_dead_letters(run.cluster.admin, "a").value().asks == 1);
  CAF_CHECK_EQUAL(run.outputs(1), lines{"a=poison"});
  CAF_CHECK(run.attempts["poison"].size() == 1);
  CAF_CHECK(operations::count_waiting_letters(run.cluster.admin, run.cluster.actor).value().letters == 0);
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
  const auto overloaded = cluster.client().ask("a", "asked", 1).error();
  CHECK_CONTAINS(overloaded.detail, "too many open calls");
  CAF_CHECK(overloaded == errc::busy);
  cluster.write("in", {{"told", "1"}});
  CAF_REQUIRE(cluster.reports("retrying later: the instance has too many open calls"));
  CAF_REQUIRE(cluster.commits(4));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"first=called", "told=called"}));
}

CAF_TEST(the backlog of a failing key does not keep out other keys) {
  auto fill = [](const message& input, context& in) {
    if (input.header(call_header))
      return in.send("out", input.key(), input.value());
    in.call("measure", std::string(input.value<std::size_t>(), 'x'), {.is_ordered = true});
  };
  auto is_fixed = false;
  auto measure = [&](const std::string& text, const attempt&) {
    return is_fixed || !text.empty() ? text.size() : throw std::runtime_error{"500"};
  };
  shop cluster{{application{}.add_task("measure", measure).add("fill", fill).types().at("fill")}};
  cluster.actor.store = metadata::actor_store::disk;
  cluster.place();
  cluster.write("in", {{"hot", "0"}});
  cluster.write("in", {90, {"hot", "800000"}});
  cluster.write("in", {{"ada", "1"}});
  cluster.advance(10s);
  CAF_CHECK_EQUAL(cluster.contents("out"), lines{"ada=1"});
  is_fixed = true;
  cluster.advance(30s);
  CAF_CHECK(std::ranges::count(cluster.contents("out"), "hot=800000") == 90);
}

CAF_TEST(a rate is for the whole actor wherever its calls are) {
  for (const auto keys : {1, 30}) {
    auto attempts = 0;
    auto count = [&](const std::string&, const attempt&) { return ++attempts; };
    shop cluster{{application{}.add_task("echo", count, {.rate = 5}).add_entity<dialer>("d").types().at("d")}};
    cluster.place();
    cluster.advance(2s);
    CAF_REQUIRE(operations::rescale_actor(cluster.admin, "a", {.instances = 3}));
    for (int key = 0; key < 120; ++key)
      CAF_REQUIRE(cluster.client().ask("a", std::to_string(key % keys), "fine"));
    attempts = 0;
    cluster.advance(10s);
    CAF_CHECK(attempts >= 49 && attempts <= 51);
  }
}

CAF_TEST(at the limit of idempotency keys only new ones are refused) {
  shop cluster;
  cluster.place([](auto& actor) { actor.store = actor_store::memory, actor.store_max_bytes = 1'024; });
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

CAF_TEST(a failed ask or continuation of a CAF actor fails its own record) {
  dialing run;
  run.cluster.upgrade("n1", application{}.add("tested", run.program()).add("asking", actor_handler(asking_handler)));
  run.cluster.advance(5s);
  CAF_REQUIRE(run.cluster.admin.create_topic({"bills"}));
  run.cluster.define({.name = "b", .type = "asking", .inputs = {"bills"}, .dead_letter_topic = "dead"});
  run.cluster.write("bills", {{"throws", "down"}, {"fails", "undone"}, {"fine", "down"}});
  CAF_CHECK_EQUAL(run.outputs(2), (lines{"fine=after", "fine=before"}));
  for (const auto* letter : {"throws=down", "fails=undone"})
    CAF_CHECK(std::ranges::count(run.cluster.contents("dead"), letter) == 1);
}

CAF_TEST(a context that is used after its call is an error that blames no record) {
  for (const auto& values : std::vector<lines>{{"copy"}, {"store"}, {"reference", "open"}}) {
    shop cluster{{actor_handler(late_user)}};
    for (const auto& value : values)
      cluster.write("in", {{"k", value}});
    cluster.place([](auto& actor) { actor.dead_letter_topic = "dead", actor.max_attempts = 1; });
    CAF_CHECK(cluster.reports("call make_response_promise()") && cluster.commits(std::ssize(values)));
    CAF_CHECK(cluster.contents("out").empty() && cluster.contents("dead").empty());
  }
}

CAF_TEST(a key that hangs delays the others by one timeout at most) {
  dialing run;
  run.cluster.write("in", {100, {"broken", "hang"}});
  CAF_REQUIRE(run.cluster.run_until([&] { return run.started.size() == 16; }));
  for (const auto limit : {4'100ms, 200ms, 200ms}) {
    run.attempts.clear();
    run.cluster.write("in", {{"healthy", "fine"}});
    CAF_CHECK(run.cluster.run_until([&] { return run.attempts.contains("fine"); }, limit));
    run.cluster.advance(2'500ms);
  }
}

CAF_TEST(ordered calls keep their order through retries and a kill and a rescale and a clock step) {
  for (const auto store : {metadata::actor_store::memory, metadata::actor_store::disk}) {
    dialing run{store};
    auto& cluster = run.cluster;
    cluster.place(
        [](auto& actor) { actor.options["ordered"] = "yes", actor.guarantee = actor_guarantee::exactly_once; });
    cluster.advance(2s);
    std::map<char, lines> made;
    auto call_more = [&] {
      for (const auto key : std::string_view{"abcabcabcabcabcabc"}) {
        auto& words = made[key];
        words.push_back(std::string{"slow"} + key + std::to_string(words.size())
                        + (words.size() % 3 == 0 ? "flaky" : ""));
        CAF_REQUIRE(cluster.client().ask("a", std::string{key}, words.back(), {.timeout = 60s}));
      }
    };
    call_more();
    cluster.kill("n1");
    cluster.start("n1");
    cluster.step_clock("n1", -30s);
    call_more();
    CAF_REQUIRE(operations::rescale_actor(cluster.admin, "a", {.instances = 3}));
    call_more();
    run.outputs(54);
    std::map<char, lines> seen;
    for (const auto& word : run.started)
      if (auto& words = seen[word.at(4)]; words.empty() || words.back() != word)
        words.push_back(word);
    std::map<char, lines> results;
    for (const auto& line : cluster.contents("out"))
      results[line.at(0)].push_back(line.substr(2));
    CAF_CHECK_EQUAL(seen, made);
    CAF_CHECK_EQUAL(results, made);
  }
}

CAF_TEST(a planned stop waits for running attempts but not for one that hangs) {
  for (const std::string other : {"fine", "hang"}) {
    dialing run;
    run.cluster.write("in", {{"b", other}});
    run.cluster.write("in", {20, {"a", "slow"}});
    CAF_REQUIRE(run.cluster.run_until([&] { return run.attempts["slow"].size() >= 15; }));
    const auto before = run.cluster.now();
    run.cluster.stop("n1");
    CAF_CHECK(run.cluster.now() - before < (other == "hang" ? 3'500ms : 2s) && run.attempts["slow"].size() <= 16);
    run.cluster.start("n1");
    CAF_CHECK(run.outputs(21).size() == 21 && run.attempts["slow"].size() == 20);
  }
}

CAF_TEST(open calls of a missing task are reported and continue with the fix) {
  dialing run;
  run.cluster.write("in", {{"a", "slow and flaky"}});
  CAF_REQUIRE(run.cluster.run_until([&] { return !run.started.empty(); }));
  run.cluster.upgrade("n1", application{}.add("tested", run.program("renamed")));
  CAF_REQUIRE(run.cluster.reports("this program has no task 'echo'"));
  CAF_CHECK(run.cluster.instances("a").at(0).needs_operator);
  run.cluster.upgrade("n1", application{}.add("tested", run.program()));
  CAF_CHECK_EQUAL(run.outputs(1), lines{"a=slow and flaky"});
}

CAF_TEST(a cancelled call fails once and lets the next ordered one start) {
  for (const auto store : {metadata::actor_store::memory, metadata::actor_store::disk}) {
    dialing run{store};
    auto& admin = run.cluster.admin;
    run.cluster.place([](auto& actor) { actor.options["ordered"] = "yes"; });
    run.cluster.advance(2s);
    run.cluster.write("in", {{"a", "down"}, {"a", "fine"}, {"b", "down"}});
    CAF_REQUIRE(run.cluster.commits(3));
    run.cluster.advance(2s);
    const auto calls = application_support::list_calls(admin, "a", {.key = "a"}).value();
    CAF_REQUIRE_EQUAL(calls.size(), 2U);
    CAF_CHECK(calls[0].row.error == "503" && calls[1].row.failed_attempts == 0);
    CAF_CHECK(application_support::list_calls(admin, "a", {.task = "other"}).value().empty()
              && !application_support::list_calls(admin, "none"));
    for (const auto count : {1U, 0U})
      CAF_CHECK(application_support::cancel_calls(admin, "a", {calls[0]}).value().size() == count);
    CAF_CHECK_EQUAL(run.outputs(2), (lines{"a=fine", "a=unknown echo cancelled by `troupe actor cancel`"}));
    CAF_CHECK(application_support::list_calls(admin, "a").value().size() == 1);
  }
}

CAF_TEST(a handler turns a failed call into a failed ask or a dead letter) {
  auto relay = [](const message& input, context& in) {
    if (!input.header(call_header))
      return void(in.call("refuse", in.reply_later().id));
    if (const auto why = input.value<call_failed>(); !in.fail_reply({why.argument}, why.error))
      in.dead_letter({.value = "again"}, why.error);
  };
  auto refuse = [](const std::string&, const attempt&) { throw call_refused{"404"}; };
  shop cluster{{application{}.add_task("refuse", refuse, {.returns_argument = true}).add("r", relay).types().at("r")}};
  cluster.place();
  CHECK_CONTAINS(cluster.client().ask("a", "k", "").error().detail, "404");
  cluster.write("in", {{"k", ""}});
  CAF_REQUIRE(cluster.reports("needs a dead_letter_topic"));
  cluster.place([](auto& actor) { actor.dead_letter_topic = "dead"; });
  cluster.advance(5s);
  CAF_CHECK(cluster.instances("a").at(0).dead_letters == 1);
  CAF_CHECK(operations::replay_dead_letters(cluster.admin, "a").value().records.at("in") == 1);
  CAF_REQUIRE(cluster.run_until([&] { return cluster.records("dead").size() == 2; }));
  CAF_CHECK(cluster.records("dead").back().header("troupe.error") == "404"); // a record without a key has called
}
