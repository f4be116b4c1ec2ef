// A seed draws a topology and its records: one or two branches of any stages, which end in one actor.
// A definition sets only what its result needs, so the actors run with the defaults that a file would get.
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
    const auto takes_any_time = has_windows() && last != "rollup";
    is_current = takes_any_time && random.one_in(2);
    has_skews_ = takes_any_time && !random.one_in(3);
    draw_topology();
    if (has_small_stores = random.one_in(3); has_small_stores)
      for (auto& actor : actors)
        actor.store_max_bytes = 200 + static_cast<std::int64_t>(random.below(1'500));
    draw_events();
  }

  /// Whether the results depend on the order of each device's records.
  bool is_ordered() const { return last != "aggregate" && last != "rollup" && last != "caller"; }
  /// Whether the last actor puts the records into windows by their times.
  bool has_windows() const { return last != "lua" && last != "caller"; }
  bool takes_asks() const { return is_ordered() && actors.size() == 1 && !actors.back().wait_for_upstream; }

  std::string key_of(const event& one) const {
    const auto needs_device = last == "caller" || (is_ordered() && (last != "rekeyed" || actors.size() > 1));
    return needs_device ? one.device : encoded(one.route);
  }
  std::int64_t timestamp_of(const event& one) const {
    return last == "monitor" || last == "lua" || merge == merging::sorted ? one.at : -1;
  }

  /// Each record is in its result or is a dead letter, once. It is a letter only if one process could find it late.
  /// Windows that start at `open_from_ms` or later are left out. Returns the differences from that.
  std::string check(const std::vector<entered_event>& entered, std::span<const message> sent,
                    std::vector<std::string> letters, std::optional<std::int64_t> open_from_ms) const {
    const auto late =
        possibly_late(entered, {size_ms, is_ordered() ? wait_ms : default_grace_ms, is_current && last == "aggregate"});
    for (auto& letter : letters) // a script on its way may have reordered the fields
      letter = encoded(codec<event>::decode(letter));
    std::vector<event> handled;
    for (const event& one : entered) {
      const auto letter = std::ranges::find(letters, encoded(one));
      if (letter != letters.end() && late.contains(one.id))
        letters.erase(letter);
      else
        handled.push_back(one);
    }
    auto differences = differences_from(without_windows_from(open_from_ms, expected(handled)),
                                        without_windows_from(open_from_ms, results_in(sent)));
    for (const auto& letter : letters)
      differences += "\n  an unexpected dead letter: " + letter;
    return differences;
  }

  /// The windows that start earlier must close without an operator.
  std::int64_t open_from_ms(const std::vector<entered_event>& entered) const {
    if (is_current && last == "aggregate") // by idleness
      return entered.back().at + 1;
    const auto first_end = std::ranges::find(entered, "end", &event::verb);
    return first_end->at - (is_current ? size_ms + wait_ms : rollup_ms);
  }

  /// To another definition with the same results.
  static void change(actor_definition& actor) {
    auto& options = actor.options;
    if (actor.type == "copy" && options.empty()) {
      actor.type = "lua";
      options = {{"script", passing_script(actor.outputs.front(), "")}};
    } else if (actor.type == "lua" && !options.contains("keeps_state") && actor.inputs.size() == 1) {
      actor.type = "copy";
      options = {};
    } else if (actor.type == "delay") {
      options["after"] = encoded(std::stoi(options["after"]) + 1) + "s";
    } else {
      ++actor.handler_timeout_ms;
    }
  }

  std::string to_string() const {
    const auto traits = std::string{is_current ? "current records, " : ""} + (has_small_stores ? "small stores, " : "");
    return traits + strings::join(actors, ", ", [](const actor_definition& one) {
             return one.name + " (" + strings::join(one.inputs, " ") + " -> " + one.outputs.front()
                    + (one.wait_for_upstream ? ", waits)" : ")");
           });
  }

  const std::string last;
  merging merge = merging::none;
  /// The records have the clock's time. A run keeps the gaps between the events, and gives them their times.
  bool is_current = false;
  bool has_small_stores = false;           ///< the state outgrows store_max_bytes
  std::set<std::string> single_partitions; ///< topics
  std::vector<entry> entries;              ///< by event::side
  std::vector<std::string> topics{"prices"};
  std::vector<actor_definition> actors; ///< each after those that write its inputs
  std::vector<event> events;

private:
  static constexpr std::array last_types{"aggregate", "monitor", "rollup", "timed", "aggregate",
                                         "rekeyed",   "lua",     "rollup", "caller"};
  static constexpr int devices = 5;
  static constexpr auto slow_device = "slow";
  static constexpr std::int64_t day_ms = 86'400'000;
  static constexpr std::int64_t default_grace_ms = 5'000; ///< of `aggregate`

  static std::string passing_script(const std::string& output, const std::string& state) {
    return "function handle(record" + (state.empty() ? ")" : ", state) " + state) + " troupe.send('" + output
           + "', record.key, record.value) end";
  }

  /// Sends one record in three round a cycle first.
  static std::string retrying_script(const std::string& output, const std::string& retries) {
    return "function handle(record) local is_retried = record.value.id % 3 == 0 and record.topic ~= '" + retries
           + "' troupe.send(is_retried and '" + retries + "' or '" + output + "', record.key, record.value) end";
  }

  results expected(const std::vector<event>& handled) const {
    if (last == "caller")
      return called(handled);
    if (!is_ordered())
      return counted(handled, last == "rollup" ? rollup_ms : size_ms);
    auto skewed = handled;
    std::erase_if(skewed, [](const auto& one) { return one.skew == 0; });
    auto all = monitored(handled, last != "lua");
    all.merge(counted(skewed, size_ms));
    return all;
  }

  results results_in(std::span<const message> sent) const {
    results found;
    for (const auto& one : sent) {
      const std::string key{one.key()};
      if (is_ordered() || last == "caller") {
        found[key].emplace_back(one.value());
      } else {
        const auto totals = nlohmann::json::parse(one.value());
        found[key + " " + totals.at("start").dump()].push_back(totals.value("sum", totals).at("count").dump());
      }
    }
    return found;
  }

  static results without_windows_from(std::optional<std::int64_t> start_ms, results all) {
    std::erase_if(all, [&](const auto& one) {
      const auto space = one.first.find(' ');
      return start_ms && space != std::string::npos && std::stoll(one.first.substr(space)) >= *start_ms;
    });
    return all;
  }

  std::string add_topic() { return topics.emplace_back("t" + encoded(topics.size())); }

  /// Returns its output.
  std::string add_actor(const std::string& label, const std::string& type, const std::string& input,
                        metadata::actor_configs options = {}) {
    actors.push_back({.name = label + encoded(actors.size()),
                      .type = type,
                      .inputs = std::vector(input.empty() ? 0 : 1, input),
                      .outputs = {add_topic()},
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

  std::string add_cycle(const std::string& input) {
    const auto retries = add_topic();
    auto output = add_actor("cycle", "lua", input);
    auto& actor = actors.back();
    actor.options = {{"script", retrying_script(output, retries)}};
    actor.inputs.push_back(retries);
    actor.outputs.push_back(retries);
    return output;
  }

  /// Only the first four kinds keep a device's order and timestamps.
  std::string add_stage(const std::string& input) {
    const auto output = "t" + encoded(topics.size());
    switch (random_.below(merge == merging::sorted ? 3 : is_ordered() ? 4 : last == "caller" ? 6 : 7)) {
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
    case 5:
      return add_cycle(input);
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
    if (last == "rollup") {
      topic = add_actor("count", "aggregate", topic, counting_options());
      actors.back().options["grace"] = encoded(random_.below(5) * 10) + "s";
    }
    return topic;
  }

  static metadata::actor_configs counting_options() { return {{"by", "device"}, {"time", "at"}, {"window", "10s"}}; }

  void draw_topology() {
    const auto branches = branches_;
    const auto shares_entry = branches == 2 && merge != merging::causes_first && random_.one_in(4);
    actor_definition end{.name = last, .type = last, .outputs = {"out", "replies"}};
    end.replies = {"replies"};
    for (int side = 0; side < branches; ++side)
      end.inputs.push_back(add_branch(side, shares_entry));
    // Two branches may also write one topic. A script has its output in its text.
    if (!is_ordered() && branches == 2 && !actors.empty() && actors.back().outputs.front() == end.inputs.back()
        && actors.back().type != "lua" && actors.back().type != "file_source" && random_.one_in(2)) {
      end.inputs.pop_back();
      actors.back().outputs = end.inputs;
    }
    if (is_ordered() && random_.one_in(6)) // also where it is not the default
      end.wait_for_upstream = true;
    end.tables.assign(has_table_ ? 1 : 0, "prices");
    if (last == "lua")
      end.options = {{"script", std::string{numbering_script}}, {"keeps_state", "true"}};
    if (last == "aggregate")
      end.options = counting_options();
    if (last == "rollup") {
      end.type = "aggregate";
      end.options = {{"time", "start"}, {"window", "1min"}, {"grace", "0s"}, {"sum", "count"}};
    }
    actors.push_back(std::move(end));
  }

  void add_event(event one) {
    one.id = std::ssize(events);
    one.at += one.skew;
    events.push_back(std::move(one));
  }

  /// Its clock is slow by a few windows or by a day, or is fast.
  void add_skewed_event(event one) {
    const auto minutes = 30 + static_cast<std::int64_t>(random_.below(20)); // longer than a run
    // Among old records, a fast clock makes the others late, which a monitor's timers would show.
    if (random_.one_in(3) && (is_current || last == "aggregate")) {
      one.verb = one.device = "fast";
      one.skew = minutes * 60'000;
    } else {
      one.verb = "straggler";
      one.device = slow_device;
      one.skew = random_.one_in(5) ? -day_ms : -1 - static_cast<std::int64_t>(random_.below(40'000));
    }
    add_event(std::move(one));
  }

  void draw_events() {
    const auto has_mistake = !is_current && !is_ordered() && last != "caller" && random_.one_in(2);
    const auto wrong_id = has_mistake ? 3 + random_.below(27) : 0;
    // A run waits for the gaps between current records, so those are shorter.
    const std::uint64_t gap_ms = is_current ? 600 : 3'000;
    const std::uint64_t long_gap_ms = is_current ? 18'000 : 40'000;
    std::map<std::string, int> sides;
    std::int64_t at = 1'600'000'020'000;
    for (std::uint64_t id = 1; id <= 30; ++id) {
      at += 1 + static_cast<std::int64_t>(random_.below(random_.one_in(is_current ? 12 : 5) ? long_gap_ms : gap_ms));
      const auto* other = has_table_ && random_.one_in(2) ? "price" : "delete";
      event next{.device = "d" + encoded(random_.below(devices)),
                 .at = at,
                 .verb = random_.one_in(4) ? other : "beat",
                 .side = static_cast<int>(random_.below(entries.size())),
                 .route = static_cast<int>(random_.below(20))};
      if (merge == merging::causes_first)
        next.side = sides[next.device] |= random_.one_in(3) ? 1 : 0;
      // A source may interleave its files. A straggler looks the same, so the records before it would go early.
      const auto is_from_source = entries.at(static_cast<std::size_t>(next.side)).files > 0;
      if (has_skews_ && !(is_from_source && merge == merging::sorted) && random_.one_in(6))
        add_skewed_event(next);
      if (id == wrong_id)
        add_event({0, next.device, at, "wrong", next.side, next.route, 30 * day_ms});
      add_event(next);
    }
    add_ends(at);
  }

  /// They close the windows of the other records, and fire their timers.
  void add_ends(std::int64_t last_ms) {
    if (is_current && last == "aggregate") { // idleness does that
      add_event({.device = "d0", .at = last_ms + 1, .verb = "end"});
    } else if (is_current) {
      add_end_of_each_device(last_ms + silence_ms + wait_ms);
    } else { // each closes the windows of one stage
      add_end_of_each_device(last_ms + 3 * rollup_ms);
      add_end_of_each_device(last_ms + 4 * rollup_ms);
    }
  }

  void add_end_of_each_device(std::int64_t time_ms) {
    for (int number = 0; number < devices + (has_skews_ ? 1 : 0); ++number) {
      const auto device = number < devices ? "d" + encoded(number) : slow_device;
      for (int side = merge == merging::causes_first ? 1 : 0; side < std::ssize(entries); ++side)
        add_event({0, device, ++time_ms, "end", side, number});
    }
  }

  random_source& random_;
  bool has_table_ = false;
  bool has_skews_ = false;
  int branches_ = 1;
};

} // namespace troupe::test::staged
