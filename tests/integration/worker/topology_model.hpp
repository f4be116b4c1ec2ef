// The actor types that topology_runs.cpp combines with the built-in ones, and what one process would make of their
// input.
#pragma once

#include <troupe/json_codec.hpp>
#include <troupe/test_cluster.hpp>

#include <set>

namespace troupe::test::staged {

struct event {
  std::int64_t id = 0;
  std::string device{};
  std::int64_t at = 0;
  std::string verb{};    ///< beat, price, delete or end; with a skew, straggler, fast or wrong
  int side = 0;          ///< its branch
  int route = 0;         ///< another key, which also chooses its file
  std::int64_t skew = 0; ///< how far `at` is ahead of the records around it
};
TROUPE_JSON(event, id, device, at, verb, side, route, skew)

/// A record that a run has written.
struct entered_event : event {
  std::int64_t clock_ms = 0; ///< when its write was acknowledged
};

constexpr std::int64_t silence_ms = 15'000;
constexpr std::int64_t size_ms = 10'000;
constexpr std::int64_t rollup_ms = 60'000;
constexpr std::int64_t wait_ms = 2'000;

/// By key. Windows have keys of their own, because they may close after later records of their device.
using results = std::map<std::string, std::vector<std::string>>;

/// Empty if there are none.
inline std::string differences_from(results expected, results found) {
  std::string differences;
  for (const auto& [key, lines] : found)
    expected.try_emplace(key);
  for (const auto& [key, lines] : expected)
    if (const auto [seen, wanted] = std::ranges::mismatch(found[key], lines); found[key] != lines)
      differences += "\n  " + key + " sent " + (seen == found[key].end() ? "nothing" : *seen) + " instead of "
                     + (wanted == lines.end() ? "nothing" : *wanted);
  return differences;
}

struct closing_rule {
  std::int64_t window_ms = 0;
  std::int64_t grace_ms = 0;
  bool has_idle = false; ///< the default one, which applies because the records are current
};

/// The records whose windows may have closed when they entered. Only an earlier record closes a window, or idleness
/// while the records are current, and neither does so ahead of the clock. A time that is a month ahead is a mistake.
inline std::set<std::int64_t> possibly_late(const std::vector<entered_event>& events, const closing_rule& rule) {
  std::set<std::int64_t> ids;
  for (std::int64_t latest_ms = 0; const auto& one : events) {
    const auto watermark_ms = rule.has_idle ? one.clock_ms : std::min(latest_ms, one.clock_ms);
    if (one.at / rule.window_ms * rule.window_ms + rule.window_ms + rule.grace_ms <= watermark_ms)
      ids.insert(one.id);
    if (one.verb != "wrong")
      latest_ms = std::max(latest_ms, one.at);
  }
  return ids;
}

/// Reports its records, its silences and its beats in each window. A record with a skew only counts in its window.
struct monitor {
  windows<int> beats{
      "beats", tumbling{std::chrono::milliseconds{size_ms}}, {.grace = std::chrono::milliseconds{wait_ms}}};
  int records = 0;

  void operator()(const message& input, context& in) {
    if (input.header("reply-to"))
      return in.reply(records);
    const auto one = input.value<event>();
    if (one.skew != 0) {
      beats.update(input, in, [](int& count) { ++count; });
      return;
    }
    in.send("out", in.key(), one.verb + " " + encoded(one.id) + " is number " + encoded(++records));
    if (one.verb == "beat") {
      in.schedule(in.key(), event_time{one.at + silence_ms});
      beats.update(input, in, [](int& count) { ++count; });
    } else if (one.verb == "price" && !in.table<std::int64_t, int>("prices").get(one.id)) {
      in.send("out", in.key(), "no price");
    } else if (one.verb == "delete") {
      in.delete_entity();
    }
  }
  static void expired(const timer& due, context& in) { in.send("out", due.key(), "silent at " + encoded(due.due())); }
  static void closed(const window& done, context& in) {
    in.send("out", std::string{done.key()} + " " + encoded(done.start()), done.value());
  }
};
TROUPE_JSON(monitor, records)

struct timed_monitor : monitor {
  static event_time time_of(const message& input) {
    return {input.header("reply-to") ? input.timestamp() : input.value<event>().at};
  }
};
TROUPE_JSON(timed_monitor, records)

struct rekeyed_monitor : timed_monitor {
  static new_key key_of(const message& input) { return {input.value<event>().device}; }
};
TROUPE_JSON(rekeyed_monitor, records)

inline results monitored(const std::vector<event>& events, bool has_event_time) {
  struct device {
    int records = 0;
    std::int64_t silent_at = INT64_MAX;
    std::map<std::int64_t, int> windows;
  };
  results sent;
  for (std::map<std::string, device> devices; const auto& one : events) {
    if (one.skew != 0)
      continue;
    auto& [records, silent_at, open] = devices[one.device];
    if (silent_at <= one.at)
      sent[one.device].push_back("silent at " + encoded(std::exchange(silent_at, INT64_MAX)));
    for (; !open.empty() && open.begin()->first + size_ms + wait_ms <= one.at; open.erase(open.begin()))
      sent[one.device + " " + encoded(open.begin()->first)].push_back(encoded(open.begin()->second));
    sent[one.device].push_back(one.verb + " " + encoded(one.id) + " is number " + encoded(++records));
    if (one.verb == "beat" && has_event_time) {
      silent_at = one.at + silence_ms;
      ++open[one.at / size_ms * size_ms];
    } else if (one.verb == "delete") {
      devices.erase(one.device);
    }
  }
  return sent;
}

/// As SQL's GROUP BY device and window.
inline results counted(const std::vector<event>& events, std::int64_t window_ms) {
  results sent;
  for (std::map<std::string, int> counts; const auto& one : events) {
    const auto key = one.device + " " + encoded(one.at / window_ms * window_ms);
    sent[key] = {encoded(++counts[key])};
  }
  return sent;
}

/// Makes a call for each record, and counts the results in windows that only idleness closes.
struct caller {
  windows<int> outcomes{"outcomes", tumbling{std::chrono::seconds{2}}, {.idle = std::chrono::seconds{1}}};
  int total = 0;

  void operator()(const message& input, context& in) const {
    if (input.header(call_header))
      outcomes.update(input, in, [](int& count) { ++count; });
    else
      in.call("echo", input.value());
  }
  void closed(const window& done, context& in) {
    for (auto left = done.value<int>(); left > 0; --left)
      in.send("out", done.key(), ++total);
  }
};
TROUPE_JSON(caller, total)

inline results called(const std::vector<event>& events) {
  results sent;
  for (const auto& one : events)
    sent[one.device].push_back(encoded(sent[one.device].size() + 1));
  return sent;
}

inline application program() {
  return application{}
      .add_entity<monitor>("monitor")
      .add_entity<timed_monitor>("timed")
      .add_entity<rekeyed_monitor>("rekeyed")
      .add_entity<caller>("caller")
      .add_task("echo", [](const std::string& text, const attempt&) { return text; });
}

} // namespace troupe::test::staged
