#include "runtime/metadata/controller/internal_topic_growth.hpp"

#include "runtime/metadata/controller/placement.hpp"
#include "runtime/metadata/node_list.hpp"

namespace troupe::metadata {

namespace {

std::vector<node_id> growth_candidates(const topic& t, const metadata_image& image) {
  std::vector<node_id> candidates;
  image.for_each_broker([&](const broker& b) {
    if (!b.fenced && !b.shutting_down && !b.is_sick() && !b.is_closed() && !contains(t.excluded_brokers, b.node))
      candidates.push_back(b.node);
  });
  return candidates;
}

} // namespace

alter_reassignments internal_topic_growth_due(const metadata_image& image, const internal_topic_factors& factors) {
  alter_reassignments growth;
  for (const auto& [name, factor] : factors) {
    const auto* t = image.find_topic(name);
    if (!t)
      continue;
    auto wanted = static_cast<std::size_t>(factor);
    auto candidates = growth_candidates(*t, image);
    for (std::size_t i = 0; i < t->partitions.size(); ++i) {
      const auto& p = t->partitions[i];
      if (p.replicas.size() >= wanted || !p.removing.empty() || p.leader == no_leader)
        continue;
      if (auto grown = add_replicas(image, p.replicas, candidates, wanted, i); grown != p.replicas)
        growth.partitions.push_back({{name, partition_id{static_cast<std::int32_t>(i)}}, std::move(grown)});
    }
  }
  return growth;
}

} // namespace troupe::metadata
