#include "runtime/metadata/restore_holds.hpp"

#include "runtime/metadata/topic_owner.hpp"

#include <algorithm>

namespace troupe::metadata {

const restore_hold* find_topic_hold(const metadata_image& image, std::string_view name) {
  return image.restore_holds().empty() ? nullptr : image.restore_holds().find(held_topic_entry(name));
}

bool is_replaceable(const metadata_image& image, const topic& which) {
  const auto* hold = find_topic_hold(image, which.name);
  return hold != nullptr && hold->checked_topic == which.id && hold->empty_partitions.size() == which.partitions.size();
}

std::set<std::string> topics_used_by(const actor_definition& actor) {
  std::set<std::string> topics;
  for (const auto role : topic_roles)
    topics.insert(owned_topic(actor.name, role));
  for (const auto* names : {&actor.inputs, &actor.tables, &actor.outputs})
    topics.insert(names->begin(), names->end());
  if (!actor.dead_letter_topic.empty())
    topics.insert(actor.dead_letter_topic);
  return topics;
}

bool is_held_by_restore(const metadata_image& image, const actor_definition& actor) {
  if (image.restore_holds().empty())
    return false;
  if (image.restore_holds().find(held_actor_entry(actor.name)) != nullptr)
    return true;
  return std::ranges::any_of(topics_used_by(actor),
                             [&](const std::string& name) { return find_topic_hold(image, name) != nullptr; });
}

} // namespace troupe::metadata
