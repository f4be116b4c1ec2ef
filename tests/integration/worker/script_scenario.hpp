// A seed draws a topology of scripts and its records. Two branches read the topic `readings`:
//
//     stages -> silence (a timer for each device) -> alerts -> fleet (how many are silent at once) -> counts
//     a script whose letters are replayed, a cycle, a topic with a limit on timestamps -> windows -> sums
//
// Times count in units, so that the same scenario can take a minute live and be a backlog of ten hours.
#pragma once

#include "runtime/base/random.hpp"
#include "runtime/base/strings.hpp"
#include "tests/integration/worker/script_definition.hpp"
#include "tests/integration/worker/topology_model.hpp"

namespace troupe::test::staged {

struct time_scale {
  std::int64_t unit_ms = 0;
  std::int64_t start_ms = 0; ///< of a window

  std::int64_t time_ms(std::int64_t units) const { return start_ms + units * unit_ms; }
};

/// What a run has left behind.
struct script_outcome {
  struct record {
    std::string key;
    std::string value;
    std::int64_t timestamp = 0;
  };

  std::function<std::vector<record>(const std::string& topic)> records_of;
  std::vector<std::string> letters; ///< of the actors without a dead_letter_topic
  time_scale scale;
  // The actors have run between these times of the clock.
  std::int64_t began_ms = 0;
  std::int64_t ended_ms = 0;
  bool is_live = false;    ///< windows have closed while records entered
  bool is_cluster = false; ///< a trial has the fixed script at once, and its topics have no limits
};

class script_scenario {
public:
  enum class cycle_kind : std::uint8_t { none, to_itself, through_partner };
  enum class limit_kind : std::uint8_t { none, of_topic, of_node };

  static constexpr std::int64_t window_units = 5;
  static constexpr std::int64_t grace_units = 2;
  /// And a half, so that no timer is due at the time of a record.
  static constexpr std::int64_t silence_units = 7;
  static constexpr std::int64_t limit_ms = 3'600'000;

  explicit script_scenario(random_source& random)
      : is_sorted(!random.one_in(3)), has_replay(random.one_in(3)), cycle(static_cast<cycle_kind>(random.below(3))),
        limit(static_cast<limit_kind>(random.below(3))), stages_(random.below(3)), hops_(1 + random.below(4)),
        cycle_period_(1 + static_cast<std::int64_t>(random.below(3))), has_stragglers_(random.one_in(3)),
        store_max_bytes_(random.one_in(3) ? std::optional{500 + random.below(4'000)} : std::nullopt) {
    std::int64_t at = 0;
    for (std::int64_t id = 0; id < 25; ++id) {
      at += 1 + static_cast<std::int64_t>(random.below(random.one_in(8) ? 5 : 2));
      event next{.id = id, .device = "d" + encoded(random.below(5)), .at = at};
      if (has_stragglers_ && random.one_in(5)) { // each is a device of its own, so it is in no other's order
        next.device = "s" + encoded(id);
        next.skew = random.one_in(4) ? -150 : -1 - static_cast<std::int64_t>(random.below(10));
        next.at += next.skew;
      }
      events.push_back(next);
    }
    if (random.one_in(4))
      first_in_transaction = static_cast<std::int64_t>(10 + random.below(15));
  }

  /// The last timer is due before this time.
  std::int64_t end_units() const { return events.back().at - events.back().skew + silence_units + 1; }
  /// Whether the topic refuses a timestamp that is older than `limit_ms`.
  bool is_limited(const std::string& topic) const {
    if (limit == limit_kind::of_node)
      return topic == "priced" || topic == "returns" || topic == "bookings" || topic == "reports";
    return limit == limit_kind::of_topic && topic == "reports";
  }
  static std::vector<std::string> topics() {
    return {"readings", "stage0",   "stage1",  "alerts", "counts", "priced",
            "returns",  "bookings", "reports", "sums",   "failed"};
  }

  /// Until it is fixed, the script `price` fails for every fifth record.
  std::vector<actor_definition> actors(const time_scale& scale, bool is_fixed) const {
    std::vector<actor_definition> all;
    add_timer_branch(all, scale);
    add_window_branch(all, scale, is_fixed);
    if (store_max_bytes_)
      for (auto& actor : all)
        actor.store_max_bytes = static_cast<std::int64_t>(*store_max_bytes_);
    return all;
  }

  /// Returns the differences from the model.
  std::string check(const script_outcome& outcome) const {
    results expected;
    results found;
    expect_alerts(expected);
    for (const auto& alert : outcome.records_of("alerts"))
      found[alert.value.substr(0, alert.value.find(' '))].push_back(alert.value);
    for (const auto& count : outcome.records_of("counts"))
      found["fleet"].push_back(is_fleet_ordered() ? count.value : "counted");
    return differences_from(expected, found) + check_reports(outcome) + check_sums(outcome);
  }

  std::string to_string() const {
    constexpr std::array cycles{"", ", a cycle of one", ", a cycle of two"};
    constexpr std::array limits{"", ", a topic's limit", ", a node's limit"};
    return encoded(stages_) + (is_sorted ? " sorted" : " interleaved") + " stages" + (has_replay ? ", a replay" : "")
           + cycles.at(static_cast<std::size_t>(cycle)) + limits.at(static_cast<std::size_t>(limit))
           + (has_stragglers_ ? ", stragglers" : "") + (store_max_bytes_ ? ", small stores" : "")
           + (first_in_transaction ? ", a long transaction" : "");
  }

  const bool is_sorted; ///< the actors of the first branch are singletons; otherwise only each device keeps its order
  const bool has_replay;
  const cycle_kind cycle;
  const limit_kind limit;
  std::vector<event> events;                        ///< `at` is in units. Each enters at `at - skew`
  std::optional<std::int64_t> first_in_transaction; ///< this event and the later ones commit over a minute late

private:
  static std::string pass_to(const std::string& topic) {
    return " troupe.send('" + topic + "', record.key, record.value) ";
  }

  void add_timer_branch(std::vector<actor_definition>& all, const time_scale& scale) const {
    std::string input = "readings";
    for (std::uint64_t stage = 0; stage < stages_; ++stage) {
      const auto output = "stage" + encoded(stage);
      all.push_back(script_actor("pass" + encoded(stage), {input}, {output},
                                 "function handle(record)" + pass_to(output) + "end"));
      input = output;
    }
    const auto silence_ms = silence_units * scale.unit_ms + scale.unit_ms / 2;
    all.push_back(script_actor("silence", {input}, {"alerts"}, "local silence_ms = " + encoded(silence_ms) + R"(
function handle(record, state)
  if state.silent then troupe.send("alerts", "fleet", record.key .. " is back with " .. record.value.id) end
  state.silent, state.last = nil, record.value.id
  troupe.schedule_at("silent", record.timestamp + silence_ms)
end
function expired(timer, state)
  state.silent = true
  troupe.send("alerts", "fleet", timer.key .. " is silent after " .. state.last)
end)"));
    all.push_back(script_actor("fleet", {"alerts"}, {"counts"}, R"(
function handle(record, state)
  state.count = (state.count or 0) + (record.value:find("silent") and 1 or -1)
  troupe.send("counts", record.key, record.value .. ": " .. state.count)
end)"));
    for (auto& actor : all) {
      // With one input it is not the default. It keeps timers behind the earlier stages, and merges partitions by time.
      if (is_sorted || (actor.name == "silence" && stages_ > 0))
        actor.wait_for_upstream = true;
      if (is_sorted)
        actor.placement = metadata::actor_placement::singleton;
    }
  }

  void add_window_branch(std::vector<actor_definition>& all, const time_scale& scale, bool is_fixed) const {
    const std::string priced = cycle == cycle_kind::none ? "reports" : "priced";
    const std::string fault = has_replay && !is_fixed ? " if record.value.id % 5 == 0 then error('no price') end" : "";
    all.push_back(
        script_actor("price", {"readings"}, {priced}, "function handle(record)" + fault + pass_to(priced) + "end"));
    all.back().dead_letter_topic = "failed";
    if (cycle != cycle_kind::none) { // it reports each record when it begins, and again if it has come round
      const std::string next = cycle == cycle_kind::to_itself ? "returns" : "bookings";
      all.push_back(script_actor("saga", {"priced", "returns"}, {next, "reports"},
                                 "function handle(record, state) local hops = record.value.hops or 0 "
                                 "record.value.hops = hops + 1 if hops % "
                                     + encoded(hops_) + " == 0 then" + pass_to("reports") + "end if hops < "
                                     + encoded(hops_) + " and record.value.id % " + encoded(cycle_period_)
                                     + " == 0 then" + pass_to(next) + "end end"));
    }
    if (cycle == cycle_kind::through_partner)
      all.push_back(
          script_actor("partner", {"bookings"}, {"returns"}, "function handle(record)" + pass_to("returns") + "end"));
    all.push_back({.name = "windows",
                   .type = "aggregate",
                   .inputs = {"reports"},
                   .outputs = {"sums"},
                   .options = {{"by", "device"},
                               {"window", encoded(window_units * scale.unit_ms) + "ms"},
                               {"grace", encoded(grace_units * scale.unit_ms) + "ms"}}});
  }

  bool goes_round(const event& one) const { return cycle != cycle_kind::none && one.id % cycle_period_ == 0; }

  /// Other keys' timers keep their places among the records unless an earlier record may yet come.
  bool is_fleet_ordered() const { return is_sorted && !has_stragglers_ && !first_in_transaction; }

  /// An output has the time of its own cause, also after a cycle. That of a replayed letter is the clock's. If its
  /// topic would refuse the time, it gets the earliest one that is sure to be accepted. Other records never change it.
  bool has_right_time(const event& cause, std::int64_t time_ms, const script_outcome& outcome) const {
    auto is_clock_time = [&](std::int64_t age_ms) {
      return time_ms + age_ms >= outcome.began_ms && time_ms + age_ms <= outcome.ended_ms;
    };
    if (outcome.is_cluster && has_replay && cause.id % 5 == 0)
      return is_clock_time(0);
    const auto own_ms = outcome.scale.time_ms(cause.at);
    const auto has_limit = outcome.is_cluster && limit != limit_kind::none;
    return time_ms == own_ms || (has_limit && time_ms > own_ms && is_clock_time(limit_ms - 60'000));
  }

  /// Each record is reported once, and once more if it has gone round.
  std::string check_reports(const script_outcome& outcome) const {
    results expected;
    for (const auto& one : events) {
      expected["report " + encoded(one.id)] = {"on time"};
      if (goes_round(one))
        expected["last report " + encoded(one.id)] = {"on time"};
    }
    results found;
    for (const auto& report : outcome.records_of("reports")) {
      const auto value = nlohmann::json::parse(report.value);
      const auto& cause = events.at(value.at("id").get<std::size_t>());
      const auto has_gone_round = value.value("hops", 0) > 1;
      found[(has_gone_round ? "last report " : "report ") + encoded(cause.id)].push_back(
          has_right_time(cause, report.timestamp, outcome) ? "on time" : encoded(report.timestamp));
    }
    return differences_from(expected, found);
  }

  /// Each report counts in the window of its timestamp. Only that of a straggler may be a dead letter instead.
  std::string check_sums(const script_outcome& outcome) const {
    const auto window_ms = window_units * outcome.scale.unit_ms;
    auto letters = outcome.letters;
    std::vector<event> reports;
    for (const auto& report : outcome.records_of("reports")) {
      auto one = events.at(nlohmann::json::parse(report.value).at("id").get<std::size_t>());
      const auto closes_at_ms =
          report.timestamp / window_ms * window_ms + window_ms + grace_units * outcome.scale.unit_ms;
      const auto may_be_late = outcome.is_live && closes_at_ms <= outcome.scale.time_ms(one.at - one.skew);
      const auto letter = std::ranges::find(letters, report.value);
      one.at = report.timestamp;
      if (letter != letters.end() && may_be_late)
        letters.erase(letter);
      else
        reports.push_back(one);
    }
    results found;
    for (const auto& record : outcome.records_of("sums")) {
      const auto sum = nlohmann::json::parse(record.value);
      found[record.key + " " + sum.at("start").dump()].push_back(sum.at("count").dump());
    }
    auto differences = differences_from(counted(reports, window_ms), found);
    for (const auto& letter : letters)
      differences += "\n  an unexpected dead letter: " + letter;
    return differences;
  }

  void expect_alerts(results& sent) const {
    std::multimap<std::int64_t, std::string> alerts; // by time, in half units
    std::map<std::string, const event*> last;
    auto fall_silent = [&](const event& one) {
      alerts.emplace(2 * (one.at + silence_units) + 1, one.device + " is silent after " + encoded(one.id));
    };
    for (const auto& one : events) {
      const auto* before = std::exchange(last[one.device], &one);
      if (before == nullptr || one.at - before->at <= silence_units)
        continue;
      fall_silent(*before);
      alerts.emplace(2 * one.at, one.device + " is back with " + encoded(one.id));
    }
    for (const auto& [device, one] : last)
      fall_silent(*one);
    for (int silent = 0; const auto& [time, alert] : alerts) {
      sent[alert.substr(0, alert.find(' '))].push_back(alert);
      silent += time % 2 != 0 ? 1 : -1;
      sent["fleet"].push_back(is_fleet_ordered() ? alert + ": " + encoded(silent) : "counted");
    }
  }

  std::uint64_t stages_;
  std::uint64_t hops_;
  std::int64_t cycle_period_; ///< one record in so many goes round
  bool has_stragglers_;
  std::optional<std::uint64_t> store_max_bytes_; ///< so small that the state may outgrow it
};

} // namespace troupe::test::staged
