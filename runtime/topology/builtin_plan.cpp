#include "runtime/topology/builtin_plan.hpp"

#include "runtime/metadata/own_type.hpp"

#include <algorithm>

namespace troupe::topology {

namespace {

/// The built-in type that came in the same release as the option, so that a node with that type knows the option.
std::string type_released_with(const std::string& type, const std::string& option) {
  auto is_any = [&](std::initializer_list<std::string_view> names) { return std::ranges::count(names, option) > 0; };
  const auto is_percentile = option.starts_with('p') && option.find_first_of("123456789") == 1;
  if (is_percentile || is_any({"format", "optional", "nulls", "distinct", "time_zone", "input_time_zone"}))
    return "delay";
  if (is_any({"parse", "numbers", "where", "fields", "drop", "multiline"}) || (option == "key" && type == "copy"))
    return "aggregate";
  return type;
}

} // namespace

bool is_stateless_script(const metadata::actor_definition& actor) {
  const auto keeps_state = actor.options.find("keeps_state");
  return actor.type == "lua" && !has_own_type(actor)
         && (keeps_state == actor.options.end() || keeps_state->second != "true");
}

void note_unfit_state(const metadata::actor_definition& before, const metadata::actor_definition& after, change& what) {
  if (is_stateless_script(after) && !is_stateless_script(before)) {
    what.details.emplace_back(
        "the script has no `state` parameter, so it abandons its state, its timers and the records "
        "that wait in its repartition topic; keep that parameter to prevent this");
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

std::optional<problem> check_older_hosts(const metadata::actor_definition& actor, const cluster_state& actual) {
  for (const auto& [id, host] : actual.workers) {
    if (host.types.contains(actor.type) && (actor.nodes.empty() || std::ranges::count(actor.nodes, host.name) > 0))
      for (const auto& [key, value] : actor.options)
        if (!host.types.contains(type_released_with(actor.type, key)))
          return problem{"actor", actor.name, "options." + key, "node " + host.name + " would ignore options." + key,
                         "upgrade it, or choose upgraded nodes with `nodes`"};
  }
  return std::nullopt;
}

} // namespace troupe::topology
