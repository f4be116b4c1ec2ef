#define CAF_SUITE caf_handlers
#include "caf/test/unit_test.hpp"

#include "tests/support/check_contains.hpp"

#include <troupe/actor_handler.hpp>
#include <troupe/test_handler.hpp>

using namespace troupe;
using namespace std::chrono_literals;
using testing::test_handler;

namespace {

/// What `action` throws.
std::string error_of(const std::function<void()>& action) {
  try {
    action();
  } catch (const std::exception& thrown) {
    return thrown.what();
  }
  return "no error";
}

/// Counts by key, and forgets a key a minute after its last record.
caf::behavior counter(caf::event_based_actor* self) {
  return {[self](const message& input, context& in) {
            auto& counts = in.store<std::string, int>("state");
            const auto count = counts.get(input.key()).value_or(0) + 1;
            counts.put(input.key(), count);
            in.schedule(input.key(), 1min);
            in.send("out", input.key(), count);
            if (input.value() == "throw")
              throw std::runtime_error{"on request"};
            if (input.value() == "quit")
              self->quit();
            return count;
          },
          [](const timer& due, context& in) { in.store<std::string, int>("state").erase(due.key()); }};
}

/// Responds after as many seconds as the record says, and never if that is negative.
caf::behavior sleeper(caf::event_based_actor* self) {
  auto finish = std::make_shared<std::function<void()>>();
  return {[self, finish](const message& input, context& in) {
            auto done = self->make_response_promise();
            *finish = [done, &in]() mutable { done.deliver(in.now()); };
            if (input.value<int>() >= 0)
              self->delayed_send(self, std::chrono::seconds{input.value<int>()}, caf::tick_atom_v);
            return done;
          },
          [finish](caf::tick_atom) { std::exchange(*finish, {})(); }};
}

/// A source that sends the time every second.
caf::behavior ticker(caf::event_based_actor* self) {
  auto turns = std::make_shared<caf::actor>();
  return {[self, turns](const started& start, context&) {
            *turns = start.turns;
            self->send(*turns, caf::tick_atom_v);
          },
          [self, turns](caf::tick_atom tick, context& in) {
            in.send("out", "time", in.now());
            self->delayed_send(*turns, 1s, tick);
          }};
}

caf::behavior heartbeat(caf::event_based_actor* self) {
  self->send(self, caf::tick_atom_v);
  return {[self](caf::tick_atom tick) { self->delayed_send(self, 1s, tick); },
          [](const std::string& text) { return text + '!'; }};
}

/// Asks an actor that never ends by itself.
caf::behavior delegator(caf::event_based_actor* self) {
  return {[self, helper = self->spawn(heartbeat)](const message& input, context&) {
    return self->delegate(helper, input.value<std::string>());
  }};
}

caf::behavior lacks_context(caf::event_based_actor*) {
  return {[](const message&) {}};
}

caf::behavior responds_with_a_list(caf::event_based_actor*) {
  return {[](const message&, context&) { return std::vector<std::string>{"a"}; }};
}

caf::behavior uses_context_late(caf::event_based_actor* self) {
  return {[self](const message&, context& in) {
            self->request(caf::actor{self}, caf::infinite, 1).then([in](int) mutable { in.send("out", "k", "v"); });
          },
          [](int number) { return number; }};
}

/// Its helper takes a number, and responds with text. The record says which mistake to make.
caf::behavior misuses_helper(caf::event_based_actor* self) {
  const auto helper = self->spawn([] { return caf::behavior{[](int) { return std::string{"text"}; }}; });
  return {[self, helper](const message& input, context&) {
    auto done = self->make_response_promise();
    const auto finish = [done](int) mutable { done.deliver(caf::unit); };
    if (input.value() == "request")
      self->request(helper, 1s, 1.5).then(finish);
    else if (input.value() == "response")
      self->request(helper, 1s, 1).then(finish);
    else if (input.value() == "passed on")
      self->request(helper, 1s, 1).then(finish, [done](const caf::error& why) mutable { done.deliver(why); });
    else
      done.deliver(caf::unit);
    return done;
  }};
}

caf::behavior lacks_its_settings(caf::event_based_actor*) { throw std::runtime_error{"no settings"}; }

constexpr auto test_start_ms = 1'800'000'000'000;

} // namespace

CAF_TEST(a_caf_actor_has_stores_outputs_replies_and_stored_timers) {
  test_handler tested{actor_handler(counter), {.outputs = {"out"}}};
  tested.tell("ada", "tea");
  CAF_CHECK_EQUAL(tested.ask<int>("ada", "jam").value_or(0), 2);
  CAF_CHECK_EQUAL(tested.sent("out").size(), 2U);
  tested.restart();
  tested.advance(59s);
  CAF_CHECK_EQUAL(tested.get<int>("ada").value_or(0), 2);
  tested.advance(1s);
  CAF_CHECK(tested.stores().empty());
}

CAF_TEST(an_exception_reaches_the_test_and_discards_the_call) {
  test_handler tested{actor_handler(counter), {.outputs = {"out"}}};
  CAF_CHECK_EQUAL(error_of([&] { tested.tell("ada", "throw"); }), "on request");
  CAF_CHECK(tested.sent("out").empty());
  CAF_CHECK_EQUAL(tested.ask<int>("ada", "tea").value_or(0), 1);
}

CAF_TEST(an_actor_that_quits_is_reported_and_spawned_again) {
  test_handler tested{actor_handler(counter), {.outputs = {"out"}}};
  CHECK_CONTAINS(error_of([&] { tested.tell("ada", "quit"); }), "exited");
  CAF_CHECK_EQUAL(tested.ask<int>("bob", "tea").value_or(0), 1);
}

CAF_TEST(virtual_time_passes_until_a_deferred_response_or_the_timeout) {
  test_handler tested{actor_handler(sleeper), {.handler_timeout_ms = 10'000}};
  CAF_CHECK_EQUAL(tested.ask<std::int64_t>("ada", 7).value_or(0), test_start_ms + 7'000);
  for (const int seconds : {11, -1})
    CHECK_CONTAINS(error_of([&] { tested.tell("ada", seconds); }), "has not responded within handler_timeout_ms");
  CAF_CHECK(tested.ask<std::int64_t>("ada", 0).has_value());
}

CAF_TEST(a_source_takes_its_turns_as_time_advances) {
  test_handler tested{actor_handler(ticker), {.outputs = {"out"}}};
  tested.advance(2500ms);
  std::vector<std::int64_t> times;
  for (const auto& record : tested.sent("out"))
    times.push_back(record.value<std::int64_t>() - test_start_ms);
  CAF_CHECK_EQUAL(times, (std::vector<std::int64_t>{0, 1000, 2000}));
}

CAF_TEST(actors_that_it_spawns_run_too_and_do_not_keep_the_test_from_ending) {
  test_handler tested{actor_handler(delegator)};
  tested.advance(1min);
  CAF_CHECK_EQUAL(tested.ask("ada", "tea").value_or(""), "tea!");
}

CAF_TEST(a_missing_handler_is_named_with_its_parameters) {
  test_handler tested{actor_handler(lacks_context), {.type = "billing"}};
  CHECK_CONTAINS(error_of([&] { tested.tell("ada", 1); }),
                 "the CAF actor 'billing' has no handler for (const troupe::message&, troupe::context&)");
}

CAF_TEST(a_response_that_cannot_be_a_reply_fails_only_an_ask) {
  test_handler tested{actor_handler(responds_with_a_list)};
  CAF_CHECK_EQUAL(error_of([&] { tested.tell("ada", 1); }), "no error");
  CHECK_CONTAINS(error_of([&] { tested.ask("ada", 1); }), "respond with troupe::encoded(value)");
}

CAF_TEST(the_use_of_a_context_after_its_call_fails_the_test) {
  test_handler tested{actor_handler(uses_context_late), {.outputs = {"out"}}};
  CHECK_CONTAINS(error_of([&] { tested.tell("ada", 1); }), "after its call had ended");
  CAF_CHECK(tested.sent("out").empty());
}

CAF_TEST(a_failed_request_to_a_helper_fails_only_its_own_call_and_says_why) {
  test_handler tested{actor_handler(misuses_helper)};
  for (const auto& mistake : {std::pair{"request", "to an actor that has no handler for it"},
                              {"response", "other types than its continuation takes"},
                              {"passed on", "other types than its continuation takes"}}) {
    CHECK_CONTAINS(error_of([&] { tested.tell("ada", std::string{mistake.first}); }), mistake.second);
    CAF_CHECK_EQUAL(error_of([&] { tested.tell("ada", "none"); }), "no error");
  }
}

CAF_TEST(an_exception_before_the_behavior_reaches_the_test) {
  CAF_CHECK_EQUAL(error_of([] { const test_handler tested{actor_handler(lacks_its_settings)}; }), "no settings");
}

CAF_TEST(the_version_of_a_program_is_one_short_printable_line) {
  CAF_CHECK_EQUAL(application{}.set_version("1.4.2 (a1b2c3)").version(), "1.4.2 (a1b2c3)");
  for (const auto& wrong : {std::string{}, std::string{"1\n2"}, std::string(101, '1')})
    CHECK_CONTAINS(error_of([&] { application{}.set_version(wrong); }), "1 to 100 printable");
}
