// A seed draws a topology and its records: one or two branches of any stages, which end in one actor.
#pragma once

#include "runtime/base/random.hpp"
#include "runtime/base/strings.hpp"
#include "tests/integration/worker/topology_model.hpp"

namespace troupe::test::staged {

constexpr std::string_view numbering_script = R"(
function handle(record, state)
  if record.headers["reply-to"] then return state.count or 0 end
  local event = record.value
  state.count = (state.count or 0) + 1
  troupe.send("out", record.key, event.verb .. " " .. event.id .. " is number " .. state.count)
  if event.verb == "price" and not troupe.lookup("prices", event.id) then troupe.send("out", record.key, "no price") end
  if event.verb == "delete" then troupe.delete() end
end
)";

class scenario {
public:
  /// Where the records of one branch enter.
  struct entry {
    std::string topic;
    int files = 0; ///< 0: a producer writes the topic
  };

  /// The two cases in which wait_for_upstream keeps the order of two branches.
  enum class merging : std::uint8_t {
    none,
    sorted,       ///< each stage has one instance and makes no calls, so each partition is in the order of time
    causes_first, ///< any stages in the first branch, whose records precede those of the second, which has none
  };

  scenario(std::uint64_t seed, random_source& random) : last(last_types[seed % last_types.size()]), random_(random) {
    has_table_ = is_ordered() && random.one_in(2);
    branches_ = random.one_in(2) ? 1 : 2;
    if (is_ordered() && branches_ == 2)
      merge = random.one_in(2) ? merging::sorted : merging::causes_first;
    draw_topology();
    draw_events();
  }

  /// Whether the results depend on the order of each device's records.
  bool is_ordered() const { return last != "aggregate" && last != "rollup" && last != "caller"; }
  bool takes_asks() const { return is_ordered() && actors.size() == 1 && !actors.back().wait_for_upstream; }

  std::string key_of(const event& one) const {
    const auto needs_device = last == "caller" || (is_ordered() && (last != "rekeyed" || actors.size() > 1));
    return needs_device ? one.device : encoded(one.route);
  }
  std::int64_t timestamp_of(const event& one) const {
    return last == "monitor" || last == "lua" || merge == merging::sorted ? one.at : -1;
  }

  results expected() const {
    if (is_ordered())
      return monitored(events, last != "lua");
    return last == "caller" ? called(events) : counted(events, last == "rollup" ? rollup_ms : size_ms);
  }

  results results_in(std::span<const message> sent) const {
    results found;
    for (const auto& one : sent) {
      const std::string key{one.key()};
      if (is_ordered() || last == "caller")
        found[key].emplace_back(one.value());
      else if (const auto totals = nlohmann::json::parse(one.value()); totals.at("start") < end_ms_)
        found[key + " " + totals.at("start").dump()].push_back(totals.value("sum", totals).at("count").dump());
    }
    return found;
  }

  /// To another definition with the same results.
  static void change(actor_definition& actor) {
    auto& options = actor.options;
    if (actor.type == "copy" && options.empty()) {
      actor.type = "lua";
      options = {{"script", passing_script(actor.outputs.front(), "")}};
    } else if (actor.type == "lua" && !options.contains("keeps_state")) {
      actor.type = "copy";
      options = {};
    } else if (actor.type == "delay") {
      options["after"] = encoded(std::stoi(options["after"]) + 1) + "s";
    } else {
      ++actor.handler_timeout_ms;
    }
  }

  std::string to_string() const {
    return strings::join(actors, ", ", [](const actor_definition& one) {
      return one.name + " (" + strings::join(one.inputs, " ") + " -> " + one.outputs.front()
             + (one.wait_for_upstream ? ", waits)" : ")");
    });
  }

  const std::string last;
  merging merge = merging::none;
  std::set<std::string> single_partitions; ///< topics
  std::vector<entry> entries;              ///< by event::side
  std::vector<std::string> topics{"prices"};
  std::vector<actor_definition> actors; ///< each after those that write its inputs
  std::vector<event> events;

private:
  static constexpr std::array last_types{"aggregate", "monitor", "rollup", "timed", "aggregate",
                                         "rekeyed",   "lua",     "rollup", "caller"};
  static constexpr int devices = 5;

  static std::string passing_script(const std::string& output, const std::string& state) {
    return "function handle(record" + (state.empty() ? ")" : ", state) " + state) + " troupe.send('" + output
           + "', record.key, record.value) end";
  }

  std::string add_topic() { return topics.emplace_back("t" + encoded(topics.size())); }

  /// Returns its output.
  std::string add_actor(const std::string& label, const std::string& type, const std::string& input,
                        metadata::actor_configs options = {}) {
    actors.push_back({.name = label + encoded(actors.size()),
                      .type = type,
                      .inputs = std::vector(input.empty() ? 0 : 1, input),
                      .outputs = {add_topic()},
                      .guarantee = actor_guarantee::exactly_once,
                      .options = std::move(options)});
    if (merge == merging::sorted && !input.empty()) {
      if (std::ranges::any_of(entries, [&](const auto& one) { return one.topic == input && one.files == 0; })) {
        actors.back().placement = metadata::actor_placement::singleton;
        actors.back().wait_for_upstream = true;
      } else {
        single_partitions.insert(input);
      }
    }
    return topics.back();
  }

  /// Only the first four kinds keep a device's order and timestamps.
  std::string add_stage(const std::string& input) {
    const auto output = "t" + encoded(topics.size());
    switch (random_.below(merge == merging::sorted ? 3 : is_ordered() ? 4 : last == "caller" ? 5 : 6)) {
    case 0:
      return add_actor("copy", "copy", input);
    case 1:
      return add_actor("script", "lua", input, {{"script", passing_script(output, "")}});
    case 2:
      return add_actor("entity", "lua", input,
                       {{"script", passing_script(output, "state.seen = true")}, {"keeps_state", "true"}});
    case 3:
      return add_actor("http", "http", input);
    case 4:
      return add_actor("delay", "delay", input, {{"after", encoded(1 + random_.below(8)) + "s"}});
    default:
      return add_actor("rekey", "copy", input, {{"key", random_.one_in(2) ? "route" : "device"}});
    }
  }

  /// Returns its last topic.
  std::string add_branch(int side, bool shares_entry) {
    if (side > 0 && merge == merging::causes_first)
      return entries.emplace_back(entry{add_topic()}).topic;
    if (side > 0 && shares_entry)
      entries.push_back(entries.front());
    else if (random_.one_in(3) && (last == "aggregate" || last == "rollup" || last == "timed"))
      entries.push_back({add_actor("reader", "file_source", "", {{"path", "t" + encoded(topics.size()) + "-*.log"}}),
                         is_ordered() ? 1 : 3});
    else
      entries.push_back({add_topic()});
    auto topic = entries.back().topic;
    if (entries.back().files > 0 && is_ordered())
      topic = add_actor("rekey", "copy", topic, {{"key", "device"}});
    if (shares_entry)
      topic = add_actor("filter", "copy", topic, {{"where", "side=" + encoded(side)}});
    for (auto stages = random_.one_in(3) ? 0 : random_.below(4); stages > 0; --stages)
      topic = add_stage(topic);
    if (last == "rollup")
      topic = add_actor("count", "aggregate", topic, counting_options(encoded(random_.below(5) * 10) + "s"));
    return topic;
  }

  static metadata::actor_configs counting_options(const std::string& grace) {
    return {{"by", "device"}, {"time", "at"}, {"window", "10s"}, {"idle", "0s"}, {"grace", grace}};
  }

  void draw_topology() {
    const auto branches = branches_;
    const auto shares_entry = branches == 2 && merge != merging::causes_first && random_.one_in(4);
    actor_definition end{
        .name = last, .type = last, .outputs = {"out", "replies"}, .guarantee = actor_guarantee::exactly_once};
    end.replies = {"replies"};
    for (int side = 0; side < branches; ++side)
      end.inputs.push_back(add_branch(side, shares_entry));
    // Two branches may also write one topic. A script has its output in its text.
    if (!is_ordered() && branches == 2 && !actors.empty() && actors.back().outputs.front() == end.inputs.back()
        && actors.back().type != "lua" && actors.back().type != "file_source" && random_.one_in(2)) {
      end.inputs.pop_back();
      actors.back().outputs = end.inputs;
    }
    end.wait_for_upstream = is_ordered() && ((branches == 2 && !actors.empty()) || random_.one_in(4));
    end.tables.assign(has_table_ ? 1 : 0, "prices");
    if (last == "lua")
      end.options = {{"script", std::string{numbering_script}}, {"keeps_state", "true"}};
    if (last == "aggregate")
      end.options = counting_options("5s");
    if (last == "rollup") {
      end.type = "aggregate";
      end.options = {{"time", "start"}, {"window", "1min"}, {"grace", "0s"}, {"sum", "count"}};
    }
    actors.push_back(std::move(end));
  }

  void draw_events() {
    constexpr std::int64_t month_ms = std::int64_t{30} * 86'400'000;
    const auto wrong_id = !is_ordered() && last != "caller" && random_.one_in(2) ? 3 + random_.below(27) : 0;
    std::map<std::string, int> sides;
    std::int64_t at = 1'600'000'020'000;
    for (std::uint64_t id = 1; id <= 30; ++id) {
      at += 1 + static_cast<std::int64_t>(random_.below(random_.one_in(5) ? 40'000 : 3'000));
      const auto* other = has_table_ && random_.one_in(2) ? "price" : "delete";
      event next{std::ssize(events),
                 "d" + encoded(random_.below(devices)),
                 at,
                 random_.one_in(4) ? other : "beat",
                 static_cast<int>(random_.below(entries.size())),
                 static_cast<int>(random_.below(20))};
      if (merge == merging::causes_first)
        next.side = sides[next.device] |= random_.one_in(3) ? 1 : 0;
      if (id == wrong_id)
        events.push_back({1'000, next.device, at + month_ms, "wrong", next.side, next.route});
      events.push_back(next);
    }
    end_ms_ = at + 2 * rollup_ms;
    for (auto time_ms : {end_ms_ + rollup_ms, end_ms_ + 2 * rollup_ms}) // each closes the windows of one stage
      for (int device = 0; device < devices; ++device)
        for (int side = merge == merging::causes_first ? 1 : 0; side < std::ssize(entries); ++side)
          events.push_back({std::ssize(events), "d" + encoded(device), ++time_ms, "end", side, device});
  }

  random_source& random_;
  bool has_table_ = false;
  int branches_ = 1;
  std::int64_t end_ms_ = 0; ///< later windows have only the records that close the others
};

} // namespace troupe::test::staged
