#include "runtime/topology/builtin_plan.hpp"

#include <algorithm>

namespace troupe::topology {

void note_unfit_state(const metadata::actor_definition& before, const metadata::actor_definition& after, change& what) {
  auto shaping_options = [](config_map options) {
    for (const auto* key : {"grace", "idle", "late"})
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
    const auto is_older = host.types.contains(actor.type) && !host.types.contains("aggregate");
    if (is_older && (actor.nodes.empty() || std::ranges::count(actor.nodes, host.name) > 0))
      for (const std::string key : {"parse", "numbers", "where", "key", "fields", "drop", "multiline"})
        if (actor.options.contains(key) && (key != "key" || actor.type == "copy"))
          return problem{"actor", actor.name, "options." + key, "node " + host.name + " would ignore options." + key,
                         "upgrade it, or choose upgraded nodes with `nodes`"};
  }
  return std::nullopt;
}

} // namespace troupe::topology
