#include "runtime/topology/builtin_plan.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/metadata/own_type.hpp"
#include "runtime/worker/progress/actor_graph.hpp"

#include <algorithm>

namespace troupe::topology {

namespace {

std::string option_value(const metadata::actor_definition& actor, std::string_view key) {
  const auto found = actor.options.find(key);
  return found == actor.options.end() ? "" : found->second;
}

config_map without_tuning(config_map options, const handler_traits& traits) {
  for (const auto key : traits.tuning_options)
    options.erase(std::string{key});
  return options;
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

bool inherits_times(const metadata::actor_definition& actor, const handler_traits& traits) {
  return actor.timestamps == metadata::actor_timestamps::input || traits.sends_whole_records
         || (traits.passes_time_on && !actor.states_default_timestamps);
}

/// `timestamps` does not change the time of a record that is sent as a whole.
std::string inherited_time_remedy(const handler_traits& traits, const std::string& output) {
  auto remedy = "; message.timestamp.type = \"LogAppendTime\" in topic " + output + " gives them the clock's time";
  if (traits.passes_time_on && !traits.sends_whole_records)
    remedy += ", and so does timestamps = \"now\"";
  if (traits.runs_script)
    remedy += ", except for troupe.send(topic, record)";
  return remedy;
}

} // namespace

handler_traits traits_of(const actor_traits& known, const std::string& actor) {
  const auto found = known.find(actor);
  return found == known.end() ? handler_traits{} : found->second;
}

void note_inherited_times(const metadata::actor_definition& actor, const desired_state& desired,
                          const cluster_state& actual, change& what) {
  const auto traits = traits_of(desired.traits, actor.name);
  if (!inherits_times(actor, traits))
    return;
  for (const auto& output : actor.outputs) {
    if (planned_config(output, "message.timestamp.type", desired, actual) == "LogAppendTime")
      continue;
    const auto remedy = inherited_time_remedy(traits, output);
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
      if (traits_of(desired.traits, name).delays_from_timestamp && std::ranges::count(reader.inputs, output) > 0)
        what.details.push_back("note: its outputs have their input's time, from which " + name
                               + " counts its delay, so it sends those of a backlog at once" + remedy);
  }
}

bool is_script_text(std::string_view key) { return key == "options.script" || key.starts_with("options.modules."); }

void note_unfit_state(const actor_version& before, const actor_version& after, change& what) {
  if (before.traits.is_stateless)
    return;
  auto discard = [&](std::string detail) {
    what.details.push_back(std::move(detail));
    what.discards_data = true;
  };
  const auto reset = "`troupe actor reset " + after.definition.name + '`';
  if (after.traits.is_stateless)
    return discard("it no longer keeps state, so it abandons its state, its timers and the records that wait in its "
                   "repartition topic, and outputs of a backlog can repeat; first stop its input and run `troupe actor "
                   "wait "
                   + before.definition.name + '`');
  if (before.traits.takes_timers && !after.traits.takes_timers)
    what.details.emplace_back(
        "warning: it no longer has `expired`, so each timer that is still set fails when it is due");
  if (const auto key = after.traits.key_option;
      !key.empty() && option_value(before.definition, key) != option_value(after.definition, key))
    discard("its state, timers and dead letters, and the records that it has already read, keep their former keys; "
            + reset + " handles the input again");
  if (after.traits.state_depends_on_options
      && without_tuning(before.definition.options, after.traits)
             != without_tuning(after.definition.options, after.traits))
    discard(std::string{before.traits.has_windows ? "its open windows" : "its totals"}
            + " were computed with other options; " + reset + " computes them again from the input");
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
