// A handler that uses each kind of state, for tests against a model.
//
//     a time            counts in a window of its key, and is joined with the table "names"
//     "add" and an id   adds 1 to its key, replies with the sum, and sets a timer with that id
#pragma once

#include <troupe/troupe.hpp>

namespace troupe::test {

struct ledger {
  static constexpr std::int64_t window_ms = 100;
  static constexpr std::int64_t grace_ms = 20;

  windows<int> counts{"counts",
                      tumbling{std::chrono::milliseconds{window_ms}},
                      {.grace = std::chrono::milliseconds{grace_ms}, .late = "dead"}};

  event_time time_of(const message& input) const {
    return {input.value().starts_with("add") ? 0 : input.value<std::int64_t>()};
  }

  void operator()(const message& input, context& context) const {
    const std::string key{input.key()};
    if (input.value().starts_with("add")) {
      context.reply(context.store<std::string, int>("sums").update(key, [](int& sum) { ++sum; }));
      context.schedule(input.value(), std::chrono::milliseconds{300});
    } else if (counts.update(input, context, [](int& count) { ++count; })) {
      context.send("out", "join " + std::string{input.value()},
                   context.table<std::string, std::string>("names").get(key).value_or("nobody"));
    }
  }

  void expired(const timer& due, context& context) const { context.send("out", "timer", due.key()); }

  void closed(const window& done, context& context) const {
    context.send("out", "window " + std::string{done.key()} + "@" + std::to_string(done.start()), done.value());
  }
};

} // namespace troupe::test
