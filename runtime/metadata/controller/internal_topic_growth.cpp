#include "runtime/metadata/controller/internal_topic_growth.hpp"

#include "runtime/metadata/controller/placement.hpp"

namespace troupe::metadata {

void internal_topic_growth::observe(const metadata_image& before, const metadata_image& after) {
  auto target_size = [](const partition& p) { return p.replicas.size() - p.removing.size(); };
  for (const auto& [name, factor] : factors_) {
    const auto* was = before.find_topic(name);
    const auto* now = was ? after.find_topic(was->id) : nullptr;
    if (!now || now == was)
      continue;
    for (std::size_t i = 0; i < was->partitions.size(); ++i)
      if (target_size(now->partitions[i]) < target_size(was->partitions[i]))
        shrunk_at_[now->id] = after.last_broker_epoch();
  }
}

std::vector<node_id> internal_topic_growth::candidates_for(const topic& t, const metadata_image& image) const {
  auto shrunk = shrunk_at_.find(t.id);
  std::vector<node_id> candidates;
  image.for_each_broker([&](const broker& b) {
    if (!b.fenced && !b.shutting_down && !b.full && (shrunk == shrunk_at_.end() || b.epoch > shrunk->second))
      candidates.push_back(b.node);
  });
  return candidates;
}

alter_reassignments internal_topic_growth::due(const metadata_image& image) const {
  alter_reassignments growth;
  for (const auto& [name, factor] : factors_) {
    const auto* t = image.find_topic(name);
    if (!t)
      continue;
    auto wanted = static_cast<std::size_t>(factor);
    auto candidates = candidates_for(*t, image);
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
