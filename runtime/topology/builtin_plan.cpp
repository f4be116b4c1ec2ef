#include "runtime/topology/builtin_plan.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/metadata/own_type.hpp"
#include "runtime/worker/progress/actor_graph.hpp"

#include <algorithm>

namespace troupe::topology {

namespace {

bool mentions_expired(const metadata::actor_definition& script) {
  return std::ranges::any_of(to_configs(script), [](const auto& option) {
    return is_script_text(option.first) && option.second.find("expired") != std::string::npos;
  });
}

std::string script_key(const metadata::actor_definition& script) {
  return script.options.contains("key") ? script.options.at("key") : "";
}

worker::actor_graph graph_of(const std::map<std::string, metadata::actor_definition>& actors) {
  worker::actor_graph graph;
  for (const auto& [name, one] : actors)
    graph.add({.name = name, .inputs = one.inputs, .outputs = one.outputs, .tables = one.tables});
  return graph;
}

/// Once the file is applied. A new topic gets the defaults that the others have. Empty if it is unknown.
std::string planned_config(const std::string& topic, std::string_view key, const desired_state& desired,
                           const cluster_state& actual) {
  std::vector<const config_map*> sources;
  if (desired.topics.contains(topic))
    sources.push_back(&desired.topics.at(topic).configs);
  else if (actual.topics.contains(topic))
    sources.push_back(&actual.topics.at(topic).overrides);
  for (const auto& [name, other] : actual.topics)
    if (desired.topics.contains(name) && !other.defaults.empty()) {
      sources.push_back(&other.defaults);
      break;
    }
  for (const auto* configs : sources)
    if (const auto found = configs->find(key); found != configs->end())
      return found->second;
  return {};
}

/// For how long after its timestamp a record stays. Empty: for good.
std::optional<std::int64_t> planned_retention_ms(const std::string& topic, const desired_state& desired,
                                                 const cluster_state& actual) {
  constexpr std::int64_t default_retention_ms = 604'800'000;
  const auto retention_ms = strings::to_number<std::int64_t>(planned_config(topic, "retention.ms", desired, actual))
                                .value_or(default_retention_ms);
  if (retention_ms < 0 || planned_config(topic, "cleanup.policy", desired, actual) == "compact")
    return std::nullopt;
  return retention_ms;
}

/// A `copy` does whatever `timestamps` says.
bool inherits_times(const metadata::actor_definition& actor, const desired_state& desired) {
  const auto is_builtin = desired.builtin_actors.contains(actor.name);
  const auto does_by_default = is_builtin && (actor.type == "lua" || actor.type == "http");
  return actor.timestamps == metadata::actor_timestamps::input || (is_builtin && actor.type == "copy")
         || (does_by_default && !actor.states_default_timestamps);
}

/// `timestamps` does not change the time of a record that is sent as a whole.
std::string inherited_time_remedy(const metadata::actor_definition& actor, const std::string& output) {
  auto remedy = "; message.timestamp.type = \"LogAppendTime\" in topic " + output + " gives them the clock's time";
  if (actor.type == "lua")
    remedy += ", and so does timestamps = \"now\", except for troupe.send(topic, record)";
  else if (actor.type == "http")
    remedy += ", and so does timestamps = \"now\"";
  return remedy;
}

bool delays_from_timestamp(const metadata::actor_definition& actor, const desired_state& desired) {
  return actor.type == "delay" && desired.builtin_actors.contains(actor.name) && actor.options.contains("after")
         && !actor.options.contains("time") && !actor.options.contains("time_header");
}

} // namespace

void note_inherited_times(const metadata::actor_definition& actor, const desired_state& desired,
                          const cluster_state& actual, change& what) {
  if (!inherits_times(actor, desired))
    return;
  for (const auto& output : actor.outputs) {
    if (planned_config(output, "message.timestamp.type", desired, actual) == "LogAppendTime")
      continue;
    const auto remedy = inherited_time_remedy(actor, output);
    const auto kept_ms = planned_retention_ms(output, desired, actual);
    const auto longer = std::ranges::find_if(actor.inputs, [&](const std::string& input) {
      const auto input_ms = planned_retention_ms(input, desired, actual);
      return kept_ms && (!input_ms || *input_ms > *kept_ms);
    });
    if (longer != actor.inputs.end())
      what.details.push_back("note: its outputs have their input's time, and " + output
                             + " has a shorter retention than " + *longer
                             + ", so those of an old backlog can be deleted unread" + remedy);
    for (const auto& [name, reader] : desired.actors)
      if (delays_from_timestamp(reader, desired) && std::ranges::count(reader.inputs, output) > 0)
        what.details.push_back("note: its outputs have their input's time, from which " + name
                               + " counts its delay, so it sends those of a backlog at once" + remedy);
  }
}

bool is_script_text(std::string_view key) { return key == "options.script" || key.starts_with("options.modules."); }

bool is_stateless_script(const metadata::actor_definition& actor) {
  const auto keeps_state = actor.options.find("keeps_state");
  return actor.type == "lua" && !has_own_type(actor)
         && (keeps_state == actor.options.end() || keeps_state->second != "true");
}

void note_unfit_state(const metadata::actor_definition& before, const metadata::actor_definition& after, change& what) {
  if (is_stateless_script(after) && !is_stateless_script(before)) {
    what.details.emplace_back(
        "the script has no `state` parameter, so it abandons its state, its timers and the records "
        "that wait in its repartition topic, and outputs of a backlog can repeat; keep that parameter to prevent this");
    what.discards_data = true;
  } else if (after.type == "lua" && mentions_expired(before) && !mentions_expired(after)) {
    what.details.emplace_back(
        "warning: the script has no `expired`, so each timer that is still set fails when it is due");
  }
  if (after.type == "lua" && !is_stateless_script(before) && !is_stateless_script(after)
      && script_key(before) != script_key(after)) {
    what.details.push_back("its state, timers and dead letters, and the records that it has already read, keep their "
                           "former keys; `troupe actor reset "
                           + after.name + "` handles the input again");
    what.discards_data = true;
  }
  auto shaping_options = [](config_map options) {
    for (const auto* key : {"grace", "idle", "late", "optional"})
      options.erase(key);
    return options;
  };
  if (after.type != "aggregate" || shaping_options(before.options) == shaping_options(after.options))
    return;
  const std::string state = before.options.contains("window") ? "open windows" : "totals";
  what.details.push_back("its " + state + " were computed with other options; `troupe actor reset " + after.name
                         + "` computes them again from the input");
  what.discards_data = true;
}

bool has_inputs_of_unequal_depth(const metadata::actor_definition& actor,
                                 const std::map<std::string, metadata::actor_definition>& actors) {
  if (actor.inputs.size() + actor.tables.size() < 2)
    return false;
  const auto graph = graph_of(actors);
  const auto downstream = graph.downstream_of(actor.name);
  std::map<std::string, int> depths; // by topic
  for (const auto* one : graph.upstream_of(actor.name)) {
    int depth = 0;
    for (const auto& topic : one->inputs)
      depth = std::max(depth, depths[topic]);
    for (const auto& topic : one->outputs)
      depths[topic] = std::max(depths[topic], std::ranges::count(downstream, one) > 0 ? 0 : depth + 1);
  }
  return std::ranges::any_of(actor.tables, [&](const auto& topic) { return depths[topic] > 0; })
         || std::ranges::any_of(actor.inputs,
                                [&](const auto& topic) { return depths[topic] != depths[actor.inputs.front()]; });
}

std::vector<std::string> topics_in_cycle(const metadata::actor_definition& actor,
                                         const std::map<std::string, metadata::actor_definition>& actors) {
  const auto graph = graph_of(actors);
  std::set<std::string> reached{actor.outputs.begin(), actor.outputs.end()};
  for (const auto* one : graph.downstream_of(actor.name))
    reached.insert(one->outputs.begin(), one->outputs.end());
  auto topics = actor.inputs;
  topics.insert(topics.end(), actor.tables.begin(), actor.tables.end());
  std::erase_if(topics, [&](const auto& topic) { return !reached.contains(topic); });
  return topics;
}

std::vector<std::string> waiters_in_cycle(const metadata::actor_definition& actor,
                                          const std::map<std::string, metadata::actor_definition>& actors) {
  const auto graph = graph_of(actors);
  const auto upstream = graph.upstream_of(actor.name);
  std::vector<std::string> names;
  for (const auto* one : graph.downstream_of(actor.name))
    if (actors.at(one->name).wait_for_upstream && std::ranges::count(upstream, one) > 0)
      names.push_back(one->name);
  return names;
}

std::optional<problem> check_older_hosts(const metadata::actor_definition& actor, const desired_state& desired,
                                         const cluster_state& actual) {
  const auto levels = desired.option_levels.find(actor.name);
  if (levels == desired.option_levels.end())
    return std::nullopt;
  for (const auto& [id, host] : actual.workers) {
    if (host.types.contains(actor.type) && may_run_on(actor, host.name))
      for (const auto& [key, level] : levels->second)
        if (level > host.level)
          return problem{"actor", actor.name, "options." + key, "node " + host.name + " would ignore options." + key,
                         "upgrade it, or choose upgraded nodes with `nodes`"};
  }
  return std::nullopt;
}

} // namespace troupe::topology
