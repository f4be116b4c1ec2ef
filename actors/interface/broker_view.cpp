#include "actors/interface/broker_view.hpp"

#include <algorithm>

namespace troupe {

namespace {

bool differs_only_in_progress(const metadata::partition* before, const metadata::partition* after) {
  if (!before || !after)
    return false;
  auto advanced = *before;
  advanced.tier = after->tier;
  advanced.mirror = after->mirror;
  return advanced == *after;
}

bool shrinks_isr(const metadata::partition* before, const metadata::partition* after) {
  return before && after
         && std::ranges::any_of(before->isr, [&](node_id node) { return std::ranges::count(after->isr, node) == 0; });
}

} // namespace

metadata::image_ptr broker_view::set_image(metadata::image_ptr next, metadata::metadata_delta delta) {
  std::erase_if(delta.topics, [&](const metadata::topic_change& change) {
    return !change.created && !change.configs && std::ranges::all_of(change.partitions, [&](partition_id id) {
      return differs_only_in_progress(image->find_partition({change.id, id}), next->find_partition({change.id, id}));
    });
  });
  if (delta.everything)
    ++versions.lost_routes;
  for (const auto& change : delta.topics)
    for (auto id : change.partitions)
      if (find_follower(change.id, id.value())
          && shrinks_isr(image->find_partition({change.id, id}), next->find_partition({change.id, id})))
        ++versions.lost_routes;
  if (versions.layout == 0 || !delta.empty())
    ++versions.layout;
  return std::exchange(image, std::move(next));
}

void broker_view::replace(route_map& in, const topic_id& topic, topic_routes to) {
  if (const auto* before = in.find(topic))
    for (std::size_t i = 0; i < (*before)->size(); ++i)
      if (const auto& actor = (**before)[i]; actor && (!to || i >= to->size() || (*to)[i] != actor))
        ++versions.lost_routes;
  if (to)
    route_editor{in}.set(topic, std::move(to));
  else
    route_editor{in}.erase(topic);
}

} // namespace troupe
