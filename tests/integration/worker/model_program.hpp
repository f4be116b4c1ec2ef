// The entity that model_runs.cpp tests. A seed chooses its features, and each record says which one to use.
#pragma once

#include <troupe/test_cluster.hpp>

#include <set>
#include <sstream>

namespace troupe::test::generated {

struct instruction {
  std::string verb{};
  std::int64_t id = 0;     ///< unique in a run, except for a retry
  std::int64_t number = 0; ///< a deadline, or the id of the timer to cancel

  std::string text() const { return verb + " " + std::to_string(id) + " " + std::to_string(number); }
};

struct features {
  std::vector<std::string> verbs{};
  std::int64_t window_ms = 0;
  std::int64_t advance_ms = 0;
  std::int64_t idle_ms = 0;
  bool orders_calls = false;
};

constexpr std::int64_t grace_ms = 2'000;
constexpr std::chrono::milliseconds retention{8'000};
constexpr std::string_view fragile_key = "k0";
constexpr std::string_view hanging_key = "hanging";

/// What happens to the fragile key. Its events are its timers, windows and results.
enum class outage : std::uint8_t { none, records_wait, events_wait, events_fail };

struct surroundings {
  features drawn{};
  outage trouble = outage::none;
  std::int64_t failing_ask = 0;                             ///< it would succeed if it were handled again later
  std::map<std::int64_t, std::set<std::string>> call_ids{}; ///< that the service has seen, by instruction
  std::set<std::string> failed_events{};                    ///< of the fragile key
  std::set<std::string> waiting_events{}; ///< those that wait for a retry, and hold up the key's later events
  std::set<std::string> open_timers{};    ///< of the fragile key

  /// Of the fragile key. A timer that is due may still wait behind a retry when a record cancels or deletes it.
  void note_record(const std::string& verb, std::int64_t id) {
    if (verb.ends_with("timer"))
      open_timers.insert("timer " + encoded(id));
    if ((verb == "cancel" || verb == "delete") && !waiting_events.empty())
      failed_events.insert_range(open_timers);
    if (verb == "delete") {
      open_timers.clear();
      waiting_events.clear();
    }
  }

  bool has_failed(std::string_view key, const std::string& line) const {
    return key == fragile_key && failed_events.contains(line);
  }
};
inline surroundings world;

/// It depends on the order of the ids, and is never 0.
inline std::int64_t chained(std::int64_t digest, std::int64_t id) { return (digest * 31 + id) % 1'000'003 + 1; }

struct subject {
  static constexpr auto idempotency_retention = retention;
  std::int64_t digest = 0; ///< of its records
  std::int64_t events = 0;

  void operator()(const message& input, context& in) {
    if (input.header(call_header))
      return note_event(input.key(), "result " + result_of(input), in);
    if (world.trouble == outage::records_wait && input.key() == fragile_key)
      throw retry_later{"the service is down"};
    instruction what;
    std::istringstream{std::string{input.value()}} >> what.verb >> what.id >> what.number;
    if (what.verb != "read") {
      digest = chained(digest, what.id);
      in.send("out", input.key(), "record " + encoded(what.id) + " " + encoded(digest));
    }
    if (input.key() == fragile_key)
      world.note_record(what.verb, what.id);
    in.reply(digest);
    carry_out(what, input, in);
  }

  void expired(const timer& due, context& in) { note_event(due.key(), "timer " + std::string{due.name()}, in); }
  void closed(const window& done, context& in) {
    note_event(done.key(), "window " + encoded(done.start()) + " " + std::string{done.value()}, in);
  }

private:
  static std::string result_of(const message& input) {
    return input.header(type_header) == "call_failed" ? input.value<call_failed>().error : std::string{input.value()};
  }

  static void carry_out(const instruction& what, const message& input, context& in) {
    using std::chrono::milliseconds;
    const auto& drawn = world.drawn;
    if (what.verb == "count") {
      const windows<std::int64_t> counts{"counts",
                                         hopping{milliseconds{drawn.window_ms}, milliseconds{drawn.advance_ms}},
                                         {.grace = milliseconds{grace_ms}, .idle = milliseconds{drawn.idle_ms}}};
      counts.update(input, in, [](std::int64_t& count) { ++count; });
    } else if (what.verb == "timer") {
      in.schedule_named(encoded(what.id), wall_time{what.number});
    } else if (what.verb == "event-timer") {
      in.schedule_named(encoded(what.id), event_time{what.number});
    } else if (what.verb == "cancel") {
      in.unschedule_named(encoded(what.number));
    } else if (what.verb == "call") {
      in.call("post", what.id, {.is_ordered = drawn.orders_calls});
    } else if (what.verb == "hang") {
      for (int made = 0; made < 60; ++made)
        in.call("post", std::int64_t{0});
    } else if (what.verb == "delete") {
      in.delete_entity();
    } else if (what.verb == "fail" && world.failing_ask == what.id) {
      throw std::runtime_error{"exploded"};
    }
  }

  void note_event(std::string_view key, const std::string& line, context& in) {
    ++events;
    in.send("out", key, line);
    if (key == fragile_key && world.trouble >= outage::events_wait)
      world.failed_events.insert(line);
    if (key == fragile_key && world.trouble == outage::events_wait) {
      world.waiting_events.insert(line);
      throw retry_later{"the service is down"};
    }
    if (key == fragile_key) {
      world.waiting_events.erase(line);
      world.open_timers.erase(line);
    }
    if (key == fragile_key && world.trouble == outage::events_fail)
      throw std::runtime_error{"the service is down"};
  }
};

struct upgraded_subject : subject {
  static constexpr int version = 2;
  static void migrate(int /*from*/, context& /*in*/) {}
};

/// Call 0 hangs. The others fail up to twice, and then succeed or are refused.
inline std::string post(std::int64_t id, const attempt& current) {
  if (id == 0) {
    current.sleep_for(current.timeout());
    throw std::runtime_error{"no response"};
  }
  world.call_ids[id].insert(current.id());
  if (current.number() <= id % 3)
    throw std::runtime_error{"503"};
  if (id % 5 == 0)
    throw call_refused{encoded(id)};
  return encoded(id);
}

} // namespace troupe::test::generated

template <std::derived_from<troupe::test::generated::subject> T>
struct troupe::codec<T> {
  static std::string encode(const T& one) { return std::to_string(one.digest) + " " + std::to_string(one.events); }
  static T decode(std::string_view data) {
    T one;
    std::istringstream{std::string{data}} >> one.digest >> one.events;
    return one;
  }
};
