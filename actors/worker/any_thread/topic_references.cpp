#include "actors/worker/any_thread/topic_references.hpp"

#include "actors/worker/any_thread/placed_settings.hpp"
#include "actors/worker/any_thread/topology_view.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/metadata/link_state.hpp"
#include "runtime/worker/commit/input_mark.hpp"

namespace troupe::worker {

namespace {

/// An instance writes this while NAME-repartition exists and is not its repartition topic, such as a former input.
bool disowns_repartition_topic(const client::group_offset& position) {
  return parse_input_mark(position.metadata).time.is_direct;
}

} // namespace

std::optional<role_topic> find_role_topic(const metadata::metadata_image& image, const std::string& actor,
                                          metadata::topic_role role) {
  const auto* topic = image.find_topic(metadata::owned_topic(actor, role));
  if (topic == nullptr)
    return std::nullopt;
  role_topic found{role, topic->name, topic->id};
  if (!topic->mirror->source_topic.is_zero())
    found.source_id = topic->mirror->source_topic;
  return found;
}

bool commits_refer_to(const client::offset_map& commits, const role_topic& topic) {
  auto has_its_id = [&](const auto& commit) {
    const auto mark = parse_input_mark(commit.second.metadata).changelog;
    return mark && (mark->topic == topic.id || mark->topic == topic.source_id);
  };
  if (std::ranges::any_of(commits, has_its_id))
    return true;
  if (topic.role != metadata::topic_role::repartition)
    return false;
  // An offset without metadata may be that of a consumer whose group has the actor's name.
  auto is_actors_offset = [&](const auto& commit) {
    return commit.first.topic == topic.name && !commit.second.metadata.empty();
  };
  return std::ranges::any_of(commits, is_actors_offset)
         && std::ranges::none_of(commits, [](const auto& commit) { return disowns_repartition_topic(commit.second); });
}

bool has_forwarding_offset(const client::offset_map& commits, const role_topic& topic) {
  return topic.role == metadata::topic_role::repartition && std::ranges::any_of(commits, [&](const auto& commit) {
           return commit.first.topic == topic.name && !disowns_repartition_topic(commit.second);
         });
}

bool adopt_promoted_changelog(const placed_settings& actor, const topic_id& changelog, partition_id partition,
                              client::offset_map& commits) {
  const auto catalog = actor.actors ? actor.actors->topics() : nullptr;
  const auto* topic = catalog ? catalog->image->find_topic(changelog) : nullptr;
  const auto* copy = topic != nullptr ? topic->find_partition(partition) : nullptr;
  if (copy == nullptr || copy->mirror->promoted_at == no_offset)
    return true;
  const auto& source = topic->mirror->source_topic;
  adopt_copied_changelog(commits, source, {changelog, copy->mirror->promoted_at});
  const auto has_mark_of = [&](const topic_id& id) {
    return std::ranges::any_of(commits, [&](const auto& commit) {
      const auto mark = parse_input_mark(commit.second.metadata).changelog;
      return mark && mark->topic == id;
    });
  };
  return has_mark_of(changelog) || !has_mark_of(source);
}

} // namespace troupe::worker
