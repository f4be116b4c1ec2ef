#include "runtime/topology/kept_rows.hpp"

#include "runtime/topology/builtin_plan.hpp"
#include "runtime/worker/rescale/rescalable.hpp"

#include <algorithm>

namespace troupe::topology {

std::optional<std::string> find_kept_rows(const std::string& topic,
                                          const std::map<std::string, metadata::actor_definition>& actors,
                                          const actor_traits& traits,
                                          const std::function<bool(const std::string& topic)>& is_compacted) {
  std::vector reached{topic};
  for (std::size_t next = 0; next < reached.size(); ++next) {
    const auto current = reached[next];
    if (next > 0 && is_compacted(current))
      return "topic " + current;
    for (const auto& [name, actor] : actors) {
      if (std::ranges::contains(actor.tables, current))
        return "actor " + name;
      if (!std::ranges::contains(actor.inputs, current) || actor.is_queue())
        continue;
      const auto own = traits_of(traits, name);
      const auto has_ordered_state = worker::may_store_by_key(own) && !own.ignores_order && !passes_records_on(own);
      if (writes_rows(own) || (next > 0 && has_ordered_state))
        return "actor " + name;
      for (const auto& output : actor.outputs)
        if (passes_records_on(own) && !std::ranges::contains(reached, output))
          reached.push_back(output);
    }
  }
  return std::nullopt;
}

} // namespace troupe::topology
