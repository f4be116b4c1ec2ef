// Entities with every optional member, and stored types whose JSON differs between two releases of a program.
#pragma once

#include <troupe/json_codec.hpp>
#include <troupe/troupe.hpp>

namespace troupe::test {

/// Counts the records of the entity that their value names.
struct rekeyed_entity {
  int count = 0;

  static new_key key_of(const message& input) { return {std::string{input.value()}}; }
  int operator()(const message& /*input*/) { return ++count; }
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(rekeyed_entity, count)

/// A record's value is the time since the previous one of its key.
struct timed_entity {
  std::int64_t clock_ms = 0;
  int closed_windows = 0;
  windows<int> seconds{"seconds", tumbling{std::chrono::seconds{1}}};

  static void start(context& in) { in.send("out", "started", in.instance()); }
  static void flush(context& in) { in.store<std::string, bool>("flushed").put("once", true); }
  event_time time_of(const message& input) const { return {clock_ms + input.value<std::int64_t>()}; }
  void operator()(const message& input, context& in) {
    clock_ms = time_of(input).ms;
    seconds.update(input, in, [](int& count) { ++count; });
  }
  void closed(const window& done, context& in) {
    ++closed_windows;
    in.send("out", done.start(), done.value());
  }
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(timed_entity, clock_ms, closed_windows)

/// Its value names another entity, which it wakes.
struct waker {
  int wakes = 0;

  int operator()(const message& input, context& in) const {
    if (!input.value().empty())
      in.schedule(input.value(), std::chrono::seconds{1});
    return wakes;
  }
  void expired(const timer& /*due*/) { ++wakes; }
};

struct preparing_entity {
  static constexpr int concurrency = 4;
  int sum = 0;

  static int prepare(const message& input) { return 2 * input.value<int>(); }
  int operator()(const message& /*input*/, int doubled) { return sum += doubled; }
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(preparing_entity, sum)

/// Dividing by 0 gives an infinity, which JSON cannot hold. The key chooses where it goes.
struct share_entity {
  double share = 0;
  windows<share_entity> minutes{"minutes", tumbling{std::chrono::minutes{1}}};

  void operator()(const message& input, context& in);
  void closed(const window& /*done*/) {}
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(share_entity, share)

struct old_item {
  int price = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(old_item, price)

/// A message is a JSON patch for the entity, or a key and a row to store as they are.
struct old_basket {
  int total = 0;
  std::map<std::string, old_item> named;
  std::vector<old_item> listed;

  void operator()(const message& input, context& in);
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(old_basket, total, named, listed)

} // namespace troupe::test

template <>
struct troupe::codec<troupe::test::rekeyed_entity> : json_codec<test::rekeyed_entity> {};
template <>
struct troupe::codec<troupe::test::timed_entity> : json_codec<test::timed_entity> {};
template <>
struct troupe::codec<troupe::test::preparing_entity> : json_codec<test::preparing_entity> {};
template <>
struct troupe::codec<troupe::test::share_entity> : json_codec<test::share_entity> {};
template <>
struct troupe::codec<troupe::test::old_basket> : json_codec<test::old_basket> {};

inline void troupe::test::share_entity::operator()(const message& input, context& in) {
  auto divide = [&](share_entity& one) { one.share = 100 / input.value<double>(); };
  if (input.key() == "store")
    in.store<std::string, share_entity>("shares").update(input.key(), divide);
  else if (input.key() == "window")
    minutes.update(input, in, divide);
  else
    divide(*this);
  in.reply("ok");
}

inline void troupe::test::old_basket::operator()(const message& input, context& in) {
  if (const auto change = input.value<nlohmann::json>(); change.is_array())
    *this = nlohmann::json(*this).patch(change).get<old_basket>();
  else // what a newer program has stored
    in.store<std::string, std::string>("state").put(change.at("key").get<std::string>(), change.at("row").dump());
}

template <>
struct troupe::codec<troupe::test::waker> {
  static std::string encode(const test::waker& value) { return codec<int>::encode(value.wakes); }
  static test::waker decode(std::string_view data) { return {codec<int>::decode(data)}; }
};
