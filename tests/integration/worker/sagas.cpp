#define CAF_SUITE sagas
#include "caf/test/unit_test.hpp"

#include "actors/operations/actor/actor_moves.hpp"
#include "actors/operations/actor/actor_replay.hpp"
#include "actors/operations/actor/actor_reset.hpp"
#include "runtime/worker/placement/homes.hpp"
#include "tests/integration/worker/bank.hpp"
#include "tests/integration/worker/shop.hpp"
#include "tests/support/captured_log.hpp"
#include "tests/support/check_contains.hpp"

#include <troupe/test_handler.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

using bank::deposit;
using bank::start;
using balance_map = std::map<std::string, std::int64_t>;

testing::test_handler one_transfer() {
  return testing::test_handler::entity<bank::transfer>({.outputs = {"accounts"}});
}

/// "type key value" for each record.
lines shown(const std::vector<message>& records) {
  lines all;
  for (const auto& one : records)
    all.push_back(std::string{one.header(type_header).value_or("-")} + " " + one.key<std::string>() + " "
                  + one.value<std::string>());
  return all;
}

/// The value "wait" defers the reply, and any other is that reply.
struct mailbox {
  static constexpr auto idempotency_retention = 1min;

  void operator()(const message& input, context& in) const {
    auto& callers = in.store<std::string, pending_reply>("callers");
    if (input.value() == "wait")
      callers.put(input.key(), in.reply_later());
    else
      in.reply(in.reply(callers.get(input.key()).value(), input.value()));
  }
};

} // namespace

CAF_TEST(a transfer runs without a cluster) {
  auto transfer = one_transfer();
  CAF_CHECK(!transfer.ask("t", start{"ada", "bob", 5}));
  transfer.tell("t", bank::debited{});
  CAF_CHECK_EQUAL(shown(transfer.sent("accounts")), (lines{R"(debit ada {"amount":5})", R"(credit bob {"amount":5})"}));
  transfer.advance(1h);
  CAF_CHECK(transfer.replies().empty());
  transfer.tell("t", bank::credited{});
  CAF_CHECK_EQUAL(transfer.replies(), lines{"done"});
  CAF_CHECK(!transfer.get("t"));
}

CAF_TEST(a debit that comes after the timeout is refunded) {
  auto transfer = one_transfer();
  transfer.ask("t", start{"ada", "bob", 5});
  transfer.advance(29s);
  CAF_CHECK(transfer.replies().empty());
  transfer.advance(1s);
  CAF_CHECK_EQUAL(transfer.replies(), lines{"timed out"});
  transfer.tell("t", bank::debited{});
  CAF_CHECK_EQUAL(shown(transfer.sent("accounts")),
                  (lines{R"(debit ada {"amount":5})", R"(deposit ada {"amount":5})"}));
}

CAF_TEST(a retry waits with the first request) {
  auto transfer = one_transfer();
  const ask_options once{.idempotency_key = "once"};
  for (int attempt = 0; attempt < 2; ++attempt)
    CAF_CHECK(!transfer.ask("t", start{"ada", "bob", 5}, once));
  transfer.tell("t", bank::refused{});
  CAF_CHECK_EQUAL(transfer.replies(), lines(2, "insufficient funds"));
  CAF_CHECK(transfer.ask("t", start{"ada", "bob", 5}, once) == "insufficient funds");
  CAF_CHECK_EQUAL(transfer.sent("accounts").size(), 1U);
  transfer.advance(24h);
  CAF_CHECK(!transfer.ask("t", start{"ada", "bob", 6}, once));
}

CAF_TEST(a reply that nobody awaits is logged) {
  testing::test_handler box{mailbox{}};
  box.ask("k", "wait");
  CAF_CHECK(box.ask("k", "first") == "true");
  const captured_log log;
  CAF_CHECK(box.ask("k", "second") == "false");
  CAF_CHECK_EQUAL(log.count("actor tested: instance 0 at tested-0 offset 2: no caller awaits this reply"), 1U);
  box.ask("k", "wait");
  box.advance(1min);
  CAF_CHECK(box.ask("k", "late") == "false");
  CAF_CHECK_EQUAL(box.replies(), lines{"first"});
}

CAF_TEST(a deferred reply reaches the topic of a Kafka client) {
  testing::test_handler box{mailbox{}, {.outputs = {"replies"}, .replies = {"replies"}}};
  box.handle("tested", {"k", "wait", {{"reply-to", "replies"}, {"correlation", "7"}, {"null", std::nullopt}}});
  box.tell("k", "here");
  const auto replies = box.sent("replies");
  CAF_REQUIRE_EQUAL(shown(replies), lines{"- k here"});
  CAF_CHECK(replies[0].header("correlation") == "7" && replies[0].forwarded().headers.size() == 2
            && !replies[0].header("null"));
}

CAF_TEST(a deferred reply does not reach an output that is not named for replies) {
  testing::test_handler box{mailbox{}, {.outputs = {"ledger"}}};
  box.handle("tested", {"k", "wait", {{"reply-to", "ledger"}}});
  box.tell("k", "here");
  CAF_CHECK(box.sent("ledger").empty());
}

CAF_TEST(each caller has its own idempotency keys and repeats what had no caller) {
  shop cluster{{counting{}}};
  cluster.place();
  producer outside{cluster.client()};
  std::int64_t written = 0;
  auto count_after = [&](std::string_view caller, std::string_view id, std::string_view value) {
    outgoing_message record{"k", value, {{idempotency_header, id}}};
    if (!caller.empty())
      record.headers.push_back({caller_header, caller});
    outside.send("in", record);
    CAF_REQUIRE(outside.flush() && cluster.commits(++written));
    return cluster.client().get<int>("a", "k").value().value_or(0);
  };
  CAF_CHECK_EQUAL(count_after("User:alice", "1", "x"), 1);
  CAF_CHECK_EQUAL(count_after("User:bob", "1", "x"), 2);
  CAF_CHECK_EQUAL(count_after("User:alice", "1", "x"), 2);
  CAF_CHECK_EQUAL(count_after("", "2", "x"), 3); // as 0.9.0 has stored it
  CAF_CHECK_EQUAL(count_after("User:alice", "2", "x"), 3);
  CAF_CHECK_EQUAL(count_after("User:bob", "2", "y"), 4);
}

CAF_TEST(a key has one timer for each name) {
  struct alarms {
    void operator()(const message& input, context& in) const {
      in.schedule(input.key(), 3s);
      in.schedule_named("first", 1s);
      in.schedule_named("cancelled", 1s);
      in.schedule_named("second", event_time{1});
      in.schedule_named("second", 2s);
      in.unschedule_named("cancelled");
    }
    static void expired(const timer& due, context& in) { in.send("out", in.key(), due.name()); }
  };
  testing::test_handler clock{alarms{}};
  clock.tell("k", "");
  clock.advance(3s);
  CAF_CHECK_EQUAL(shown(clock.sent("out")), (lines{"- k first", "- k second", "- k "}));
}

CAF_TEST(a saga is awaited at once and keeps its trace) {
  bank_cluster cluster{3};
  CAF_CHECK_EQUAL(cluster.ask("accounts", "ada", deposit{100}), "100");
  CAF_CHECK_EQUAL(cluster.ask("accounts", "bob", deposit{0}), "0");
  CAF_CHECK_EQUAL(cluster.ask("transfers", "t", start{"ada", "eve", 30}), "no such account");
  for (const auto* name : {"accounts", "transfers"}) {
    auto slow = cluster.definition(name);
    slow.commit_interval_ms = 5'000;
    cluster.define(slow);
  }
  cluster.advance(20s);
  const auto before = cluster.now();
  CAF_CHECK(cluster.client().ask("transfers", "t", start{"ada", "bob", 30}, {.traceparent = "00-a-b-01"}) == "done");
  CAF_CHECK(cluster.now() - before < 1s);
  CAF_CHECK(cluster.balances() == (balance_map{{"ada", 70}, {"bob", 30}}));
  auto traced = [&](const std::string& topic) {
    return std::ranges::count_if(cluster.records(topic),
                                 [](const auto& one) { return one.header(traceparent_header) == "00-a-b-01"; });
  };
  CAF_CHECK_EQUAL(traced("accounts") + traced("transfers"), 5);
}

CAF_TEST(bad messages get an error and block nothing) {
  bank_cluster cluster;
  CAF_CHECK_EQUAL(cluster.ask("accounts", "ada", deposit{5}, "once"), "5");
  CHECK_CONTAINS(cluster.ask("accounts", "ada", deposit{6}, "once"),
                 "the idempotency key 'once' was used with another value");
  CAF_REQUIRE(cluster.client().tell("accounts", "ada", deposit{7}, {.idempotency_key = "once"}));
  CHECK_CONTAINS(cluster.ask("accounts", "ada", deposit{1}, std::string(256, 'k')), "at most 255 bytes");
  CHECK_CONTAINS(cluster.ask("accounts", "ada", start{}),
                 "'start' as a type of message: the actor takes deposit, debit, credit");
  CHECK_CONTAINS(cluster.ask("accounts", "ada", "{}"), "it names no type");
  CHECK_CONTAINS(cluster.ask("accounts", "ada", bank::debit{1}), "no actor has told this record");
  CAF_CHECK_EQUAL(cluster.ask("accounts", "bob", deposit{6}, "once"), "6");
  CAF_CHECK_EQUAL(cluster.ask("accounts", "ada", deposit{5}, "once"), "5");
  CAF_CHECK_EQUAL(cluster.records("dead").size(), 5U);
  const auto typo = cluster.client().get("accounts", "ada", {.store = "stat"});
  CAF_CHECK(!typo && typo.error().detail == "actor 'accounts' has no store 'stat'; it has state");
}

CAF_TEST(dead letters are sent back once and only to their actor) {
  auto is_fixed = false;
  shop cluster{{[&](const message& input, context& in) {
    if (input.value() == "bad" && !is_fixed && in.name() == "a")
      throw std::runtime_error{"a bug"};
    in.send("out", in.name(), input.value());
  }}};
  cluster.place([](auto& actor) { actor.dead_letter_topic = "dead"; });
  cluster.define({.name = "other", .type = "tested", .inputs = {"in"}});
  cluster.write("in", {{"k", "bad"}, {"k", "good"}});
  CAF_REQUIRE(cluster.commits(2));
  auto replayed = [&](bool only_checks) {
    return operations::replay_dead_letters(cluster.admin, "a", only_checks).value().records["in"];
  };
  CAF_CHECK_EQUAL(replayed(true), 1U);
  CAF_CHECK_EQUAL(replayed(false), 1U);
  CAF_REQUIRE(cluster.run_until([&] { return cluster.records("dead").size() == 2; }));
  is_fixed = true;
  CAF_CHECK_EQUAL(replayed(false), 1U);
  CAF_CHECK_EQUAL(replayed(false), 0U);
  cluster.advance(2s);
  auto outputs = cluster.contents("out");
  std::ranges::sort(outputs);
  CAF_CHECK_EQUAL(outputs, (lines{"a=bad", "a=good", "other=bad", "other=good"}));
  CAF_CHECK_EQUAL(cluster.contents("in"), (lines{"k=bad", "k=good"}));
}

CAF_TEST(a replayed letter counts once through renames and a reset) {
  auto is_fixed = false;
  shop cluster{{[&](const message& input, context& in) {
    if (!is_fixed)
      throw std::runtime_error{"a bug"};
    counting{}(input, in);
  }}};
  cluster.place([](auto& actor) { actor.dead_letter_topic = "dead"; });
  cluster.write("in", {{"k", ""}});
  CAF_REQUIRE(cluster.commits(1));
  is_fixed = true;
  auto count_after_replay = [&](const std::string& name) {
    CAF_REQUIRE(operations::replay_dead_letters(cluster.admin, name));
    cluster.advance(5s);
    return cluster.client().get<int>(name, "k").value().value_or(0);
  };
  CAF_REQUIRE(operations::rename_actor(cluster.admin, "a", "b"));
  CAF_CHECK_EQUAL(count_after_replay("b"), 1);
  const admin_requests::start_point beginning{admin_requests::start_point::kind::beginning};
  CAF_REQUIRE(
      operations::reset_actor(cluster.admin, operations::plan_actor_reset(cluster.admin, "b", beginning).value()));
  CAF_CHECK_EQUAL(count_after_replay("b"), 1);
  CAF_REQUIRE(cluster.admin.delete_topic("a-changelog"));
  CAF_REQUIRE(operations::rename_actor(cluster.admin, "b", "a"));
  CAF_CHECK_EQUAL(count_after_replay("a"), 1);
  is_fixed = false;
  cluster.write("in", {{"k", ""}});
  CAF_REQUIRE(cluster.run_until([&] { return cluster.records("dead").size() == 2; }));
  is_fixed = true;
  CAF_REQUIRE(
      operations::reset_actor(cluster.admin, operations::plan_actor_reset(cluster.admin, "a", beginning).value()));
  CAF_CHECK_EQUAL(count_after_replay("a"), 2);
}

CAF_TEST(a step waits while its sender is not among the outputs) {
  bank_cluster cluster;
  auto accounts = cluster.definition("accounts");
  accounts.outputs = {};
  cluster.define(accounts);
  CHECK_CONTAINS(cluster.ask("transfers", "t", start{"ada", "bob", 1}), "timed out");
  CHECK_CONTAINS(cluster.instances("accounts").at(worker::home_of("ada", 3)).last_error,
                 "is not among the actor's outputs");
  CAF_CHECK(cluster.records("dead").empty());
}
