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

using keys_and_values = std::vector<std::pair<std::string, std::string>>;

struct time_scale {
  std::int64_t unit_ms = 0;
  std::int64_t start_ms = 0; ///< of a window

  std::int64_t time_ms(std::int64_t units) const { return start_ms + units * unit_ms; }
};

class script_scenario {
public:
  enum class cycle_kind : std::uint8_t { none, to_itself, through_partner };
  enum class limit_kind : std::uint8_t { none, of_topic, of_node };

  static constexpr std::int64_t window_units = 5;
  /// And a half, so that no timer is due at the time of a record.
  static constexpr std::int64_t silence_units = 7;
  static constexpr std::int64_t limit_ms = 3'600'000;

  explicit script_scenario(random_source& random)
      : is_sorted(!random.one_in(3)), has_replay(random.one_in(3)), cycle(static_cast<cycle_kind>(random.below(3))),
        limit(static_cast<limit_kind>(random.below(3))), stages_(random.below(3)), hops_(1 + random.below(4)) {
    std::int64_t at = 0;
    for (std::int64_t id = 0; id < 25; ++id) {
      at += 1 + static_cast<std::int64_t>(random.below(random.one_in(8) ? 5 : 2));
      events.push_back({.id = id, .device = "d" + encoded(random.below(5)), .at = at});
    }
  }

  /// The last timer is due before this time.
  std::int64_t end_units() const { return events.back().at + silence_units + 1; }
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
    return all;
  }

  results expected() const {
    results sent;
    expect_alerts(sent);
    for (std::map<std::string, int> counts; const auto& one : events) {
      const auto key = sum_key(one.device, one.at / window_units * window_units);
      counts[key] += cycle == cycle_kind::none ? 1 : 2;
      sent[key] = {encoded(counts[key])};
    }
    return sent;
  }

  results results_in(const std::function<keys_and_values(const std::string& topic)>& records_of,
                     const time_scale& scale) const {
    results found;
    for (const auto& [key, alert] : records_of("alerts"))
      found[alert.substr(0, alert.find(' '))].push_back(alert);
    if (is_sorted)
      for (const auto& [key, count] : records_of("counts"))
        found["fleet"].push_back(count);
    for (std::map<std::string, int> counts; const auto& [device, value] : records_of("sums")) {
      const auto sum = nlohmann::json::parse(value);
      const auto key = sum_key(device, (sum.at("start").get<std::int64_t>() - scale.start_ms) / scale.unit_ms);
      counts[key] += sum.at("count").get<int>();
      found[key] = {encoded(counts[key])};
    }
    return found;
  }

  std::string to_string() const {
    constexpr std::array cycles{"", ", a cycle of one", ", a cycle of two"};
    constexpr std::array limits{"", ", a topic's limit", ", a node's limit"};
    return encoded(stages_) + (is_sorted ? " sorted" : " interleaved") + " stages" + (has_replay ? ", a replay" : "")
           + cycles.at(static_cast<std::size_t>(cycle)) + limits.at(static_cast<std::size_t>(limit));
  }

  const bool is_sorted; ///< the actors of the first branch are singletons; otherwise only each device keeps its order
  const bool has_replay;
  const cycle_kind cycle;
  const limit_kind limit;
  std::vector<event> events; ///< `at` is in units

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
    if (cycle != cycle_kind::none) { // it reports each record when it begins, and again when it has come round
      const std::string next = cycle == cycle_kind::to_itself ? "returns" : "bookings";
      all.push_back(script_actor("saga", {"priced", "returns"}, {next, "reports"},
                                 "function handle(record, state) local hops = record.value.hops or 0 "
                                 "record.value.hops = hops + 1 if hops % "
                                     + encoded(hops_) + " == 0 then" + pass_to("reports") + "end if hops < "
                                     + encoded(hops_) + " then" + pass_to(next) + "end end"));
    }
    if (cycle == cycle_kind::through_partner)
      all.push_back(
          script_actor("partner", {"bookings"}, {"returns"}, "function handle(record)" + pass_to("returns") + "end"));
    all.push_back({.name = "windows",
                   .type = "aggregate",
                   .inputs = {"reports"},
                   .outputs = {"sums"},
                   .guarantee = actor_guarantee::exactly_once,
                   .options = {{"by", "device"},
                               {"window", encoded(window_units * scale.unit_ms) + "ms"},
                               {"grace", encoded(2 * scale.unit_ms) + "ms"},
                               {"idle", "0s"}}});
  }

  /// A record that gets the clock's time still counts once, but in another window.
  std::string sum_key(const std::string& device, std::int64_t start_units) const {
    const auto keeps_times = !has_replay && cycle == cycle_kind::none && limit == limit_kind::none;
    return "sum of " + device + (keeps_times ? " from " + encoded(start_units) : "");
  }

  void expect_alerts(results& sent) const {
    std::map<std::int64_t, std::string> alerts; // by time, in half units
    std::map<std::string, const event*> last;
    auto fall_silent = [&](const event& one) {
      alerts[2 * (one.at + silence_units) + 1] = one.device + " is silent after " + encoded(one.id);
    };
    for (const auto& one : events) {
      const auto* before = std::exchange(last[one.device], &one);
      if (before == nullptr || one.at - before->at <= silence_units)
        continue;
      fall_silent(*before);
      alerts[2 * one.at] = one.device + " is back with " + encoded(one.id);
    }
    for (const auto& [device, one] : last)
      fall_silent(*one);
    for (int silent = 0; const auto& [time, alert] : alerts) {
      sent[alert.substr(0, alert.find(' '))].push_back(alert);
      silent += time % 2 == 1 ? 1 : -1;
      if (is_sorted)
        sent["fleet"].push_back(alert + ": " + encoded(silent));
    }
  }

  std::uint64_t stages_;
  std::uint64_t hops_;
};

} // namespace troupe::test::staged
