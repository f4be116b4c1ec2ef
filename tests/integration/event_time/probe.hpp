// The actor types of the scenarios. A record's value says what its handler does:
//
// clang-format off
//     {}            adds the record to its key's window, which sends "KEY:START=COUNT" when it closes
//     echo          sends the record's key
//     where         sends "TOPIC-PARTITION@OFFSET"
//     lookup        sends the key's row of the table `rows`, or "missing"
//     timer:TIME    sets the key's wall-clock timer to that delay; it sends "KEY:expired"
//     event:TIME    sets the key's event timer
//     cancel        removes the key's timer
//     call:TIME     makes a call that takes that long; its result sends "KEY:returned"
//     call:count    makes a call whose result is added to a window
//     call:fail     makes a call that always fails
//     fail          throws
//     stuck         waits while the option `stuck` is "handler"
// clang-format on
//
// The options `window`, `grace` and `idle` describe the windows; they are 60, 0 and 0 seconds by default.
#pragma once

#include "runtime/base/strings.hpp"

#include <troupe/json_codec.hpp>
#include <troupe/troupe.hpp>

namespace troupe::test {

/// The scenarios count event time in seconds from this full hour, which lies years before the nodes' clocks.
constexpr std::int64_t scenario_origin_ms = 1'599'998'400'000;

/// "90", "90s", "500ms", "10min", "2h" or "30d".
inline std::chrono::milliseconds parse_span(std::string_view text) {
  static const std::map<std::string_view, std::int64_t> unit_ms{{"", 1'000},     {"ms", 1},        {"s", 1'000},
                                                                {"min", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}};
  const auto digits = std::min(text.find_first_not_of("-0123456789"), text.size());
  const auto number = strings::to_number<std::int64_t>(text.substr(0, digits));
  const auto unit = unit_ms.find(text.substr(digits));
  if (!number || unit == unit_ms.end())
    throw std::runtime_error{"'" + std::string{text} + "' is not a time"};
  return std::chrono::milliseconds{*number * unit->second};
}

/// A span from the origin, "now", or "now+" and a span, which may be negative.
inline std::int64_t parse_time_ms(std::string_view text, std::int64_t now_ms) {
  if (text == "now")
    return now_ms;
  if (text.starts_with("now+"))
    return now_ms + parse_span(text.substr(4)).count();
  return scenario_origin_ms + parse_span(text).count();
}

/// The inverse. A time near the clock is rounded to ten minutes, so that a script need not count the seconds it takes.
inline std::string format_time(std::int64_t time_ms, std::int64_t now_ms) {
  constexpr std::int64_t day_ms = 86'400'000;
  constexpr std::int64_t ten_minutes_ms = 600'000;
  if (std::abs(time_ms - now_ms) < day_ms) {
    const auto minutes = (std::abs(time_ms - now_ms) + ten_minutes_ms / 2) / ten_minutes_ms * 10;
    if (minutes == 0)
      return "now";
    return (time_ms > now_ms ? "now+" : "now-") + std::to_string(minutes) + "min";
  }
  const auto span_ms = time_ms - scenario_origin_ms;
  if (span_ms > 0 && span_ms % day_ms == 0)
    return std::to_string(span_ms / day_ms) + "d";
  return span_ms % 1'000 == 0 ? std::to_string(span_ms / 1'000) : std::to_string(span_ms) + "ms";
}

struct probe {
  void operator()(const message& input, context& in) const {
    const auto words = strings::split(input.value(), ':');
    const auto action = words.front();
    const auto argument = words.back();
    if (input.header(call_header) && action != "count")
      send(in, std::string{input.key()} + ":returned");
    else if (action == "{}" || action == "count")
      windows_of(in).update(input, in, [](int& count) { ++count; });
    else if (action == "echo")
      send(in, std::string{input.key()});
    else if (action == "where")
      send(in, std::string{input.topic()} + "-" + encoded(input.partition()) + "@" + encoded(input.offset()));
    else if (action == "lookup")
      send(in, in.table<std::string, std::string>("rows").get(input.key()).value_or("missing"));
    else if (action == "timer")
      in.schedule(input.key(), parse_span(argument));
    else if (action == "event")
      in.schedule(input.key(), event_time{parse_time_ms(argument, in.now())});
    else if (action == "cancel")
      in.unschedule(input.key());
    else if (action == "call")
      in.call("service", std::string{argument}, {.deadline = std::chrono::hours{1}});
    else if (action == "fail")
      throw std::runtime_error{"exploded"};
    else if (action == "stuck" && in.option("stuck") == "handler")
      throw retry_later{"stuck"};
  }

  static void expired(const timer& due, context& in) { send(in, std::string{due.key()} + ":expired"); }

  static void closed(const window& done, context& in) {
    send(in, std::string{done.key()} + ":" + format_time(done.start(), in.now()) + "=" + std::string{done.value()});
  }

  static void send(context& in, const std::string& value) { in.send(in.outputs().front(), in.key(), value); }

  static windows<int> windows_of(const context& in) {
    auto span = [&](const char* option, const char* otherwise) {
      return parse_span(in.option(option).value_or(otherwise));
    };
    return {"counts", tumbling{span("window", "60")}, {.grace = span("grace", "0"), .idle = span("idle", "0")}};
  }
};

/// Its keys are times, which replace the timestamps.
struct timed_probe : probe {
  static event_time time_of(const message& input) { return {parse_time_ms(input.key(), 0)}; }
};

/// Repartitions by the record's own key.
struct keyed_probe : probe {
  static inline bool is_partition_0_stuck = false;

  static new_key key_of(const message& input) {
    if (is_partition_0_stuck && input.partition() == 0)
      throw retry_later{"stuck"};
    return {std::string{input.key()}};
  }
};

struct entity_probe : probe {
  int unused = 0; ///< an entity needs a member to store
};
TROUPE_JSON(entity_probe, unused)

/// Sends nothing: a script writes its output. It is at the end of its input while the option `at_end` is "true".
struct source_probe {
  static void start(context& in) {
    in.report_progress(0);
    if (in.option("at_end") == "true")
      in.every(std::chrono::milliseconds{100}, [](context& polled) { polled.report_progress(polled.now()); });
  }
};

/// Sends nothing, and reports no progress.
struct silent_source {
  static void start(context& /*in*/) {}
};

inline application probe_types() {
  auto service = [](const std::string& argument, const attempt& current) {
    if (argument == "fail")
      throw std::runtime_error{"the service is down"};
    if (argument != "count")
      current.sleep_for(parse_span(argument));
    return argument;
  };
  return application{}
      .add_task("service", service)
      .add<probe>("probe")
      .add<timed_probe>("timed_probe")
      .add<keyed_probe>("keyed_probe")
      .add_entity<entity_probe>("entity_probe")
      .add<source_probe>("source_probe")
      .add<silent_source>("silent_source");
}

} // namespace troupe::test
