// An entity for tests. A number changes the balance; a few words do other things.
#pragma once

#include <troupe/troupe.hpp>

namespace troupe::test {

struct account {
  int balance = 0;

  void operator()(const message& change, context& context) {
    if (change.value() == "gift")
      return context.tell("a", "friend", 7);
    if (change.value() == "close later")
      return context.schedule(change.key(), std::chrono::seconds{5});
    if (change.value() == "huge") {
      ++balance;
      return context.reply(std::string(1'000'000, 'x'));
    }
    if (balance + change.value<int>() < 0)
      return context.reply("refused");
    balance += change.value<int>();
    context.reply(balance);
  }

  void expired(const timer&) { *this = {}; }
};

} // namespace troupe::test

template <>
struct troupe::codec<troupe::test::account> {
  static std::string encode(const test::account& value) { return codec<int>::encode(value.balance); }
  static test::account decode(std::string_view data) { return {codec<int>::decode(data)}; }
};
