#include "runtime/topology/kept_rows.hpp"

#include "runtime/topology/builtin_plan.hpp"

#include <algorithm>

namespace troupe::topology {

std::optional<std::string> find_row_keeper(const std::string& topic,
                                           const std::map<std::string, metadata::actor_definition>& actors,
                                           const actor_traits& traits) {
  std::vector reached{topic};
  for (std::size_t next = 0; next < reached.size(); ++next)
    for (const auto& [name, actor] : actors) {
      const auto is_reader = std::ranges::contains(actor.inputs, reached[next]);
      if (std::ranges::contains(actor.tables, reached[next]) || (is_reader && writes_rows(traits_of(traits, name))))
        return name;
      if (!is_reader || !passes_records_on(traits_of(traits, name)))
        continue;
      for (const auto& output : actor.outputs)
        if (!std::ranges::contains(reached, output))
          reached.push_back(output);
    }
  return std::nullopt;
}

} // namespace troupe::topology
