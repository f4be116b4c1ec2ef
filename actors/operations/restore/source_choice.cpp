#include "actors/operations/restore/source_choice.hpp"

#include "actors/operations/moment.hpp"
#include "actors/operations/restore/topic_planning.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/object_store/blocking_store.hpp"

#include <algorithm>

namespace troupe::operations {

namespace {

constexpr std::string_view own_advice =
    "to bring back a deleted topic, add --topic TOPIC, and to copy one of its topics, --topic TOPIC --as NAME";

/// The newest snapshot and the highest heads may be those of a clone.
result<void> check_single_writer(const backup_reader& reader, const std::string& cluster,
                                 const restore_choices& choices) {
  auto rivals = reader.rivals(cluster);
  if (!rivals || rivals->empty() || choices.writer)
    return rivals.transform([](const auto&) {});
  std::string text;
  for (auto writer : *rivals)
    if (auto last = reader.snapshot(cluster, [writer](const auto& image) { return image.store_writer() == writer; }))
      text += (text.empty() ? "" : ", ") + std::to_string(writer.value()) + " (snapshot of " + utc_text(last->taken_at)
              + ")";
  return fail(errc::invalid_argument, "several copies of cluster " + cluster
                                          + " have written to the store side by side; choose one with --writer, which "
                                            "its log and `troupe tier status` name: "
                                          + text);
}

/// False only if the head of every partition ends at offset 0.
bool may_have_had_records(const backup_reader& reader, const std::string& cluster, const metadata::topic& topic) {
  for (partition_id id{0}; topic.find_partition(id) != nullptr; ++id)
    if (const auto head = reader.head(tier::partition_folder(cluster, {topic.id, id})); !head || head->end > offset{0})
      return true;
  return false;
}

std::string clusters_text(std::vector<stored_cluster> clusters) {
  std::ranges::sort(clusters, std::greater{}, &stored_cluster::snapshot_at);
  return strings::join(clusters, ", ",
                       [](const auto& one) { return one.id + " (snapshot of " + utc_text(one.snapshot_at) + ")"; });
}

} // namespace

result<std::string> choose_source(std::vector<stored_cluster> clusters, const std::string& named,
                                  const std::string& target, const restore_choices& choices) {
  auto has_target = std::ranges::count(clusters, target, &stored_cluster::id) > 0;
  if (named.empty() && has_target && !choices.is_whole_cluster() && (clusters.size() == 1 || choices.is_deleted))
    return target;
  if (named.empty()) {
    std::erase_if(clusters, [&](const stored_cluster& one) { return one.id == target; });
    if (clusters.empty())
      return fail(errc::not_found, "the store has only this cluster's own objects; " + std::string{own_advice});
    if (clusters.size() > 1)
      return fail(errc::invalid_argument,
                  "the store has several clusters; choose one with --cluster=ID: " + clusters_text(clusters));
    return clusters.front().id;
  }
  if (std::ranges::count(clusters, named, &stored_cluster::id) == 0)
    return fail(errc::not_found,
                "the store has no snapshot of cluster " + named + ", only of " + clusters_text(clusters));
  if (named == target && choices.is_whole_cluster())
    return fail(errc::invalid_argument, "cluster " + named + " is the target itself; " + std::string{own_advice});
  return named;
}

result<cluster_snapshot> choose_snapshot(objects::object_store& store, const std::string& cluster,
                                         const restore_choices& choices) {
  const backup_reader reader{store, choices.writer};
  auto newest = check_single_writer(reader, cluster, choices).and_then([&] { return reader.snapshot(cluster); });
  auto is_current = [&](const std::string& name) { return !choices.is_deleted && newest->image->find_topic(name); };
  if (!newest || std::ranges::all_of(choices.topics, is_current))
    return newest;
  auto folders = objects::blocking_store{store}.list_folders(tier::cluster_folder(cluster));
  if (!folders)
    return fail(std::move(folders));
  auto is_live = [&](const metadata::topic* topic) {
    return topic
           && (choices.live ? choices.live->contains(topic->id) : newest->image->find_topic(topic->id) != nullptr);
  };
  auto has = [&](const metadata::metadata_image& image, const std::string& name) {
    const auto* topic = image.find_topic(name);
    return is_live(topic) ? !choices.is_deleted : topic && std::ranges::binary_search(*folders, topic->id.to_string());
  };
  auto has_all = [&](const metadata::metadata_image& image) {
    return std::ranges::all_of(choices.topics, [&](const std::string& name) { return has(image, name); });
  };
  // An unused topic that took the name for a while, and that a restore may have replaced, does not hide the one before.
  auto has_all_with_records = [&](const metadata::metadata_image& image) {
    return has_all(image) && std::ranges::all_of(choices.topics, [&](const std::string& name) {
             const auto* topic = image.find_topic(name);
             return is_live(topic) || may_have_had_records(reader, cluster, *topic);
           });
  };
  auto found = reader.snapshot(cluster, has_all_with_records);
  if (!found && found.error() == errc::not_found)
    found = reader.snapshot(cluster, has_all);
  if (found)
    found->has_deleted = true;
  if (found || found.error() != errc::not_found)
    return found;
  for (const auto& name : choices.topics) {
    if (choices.topics.size() > 1 && reader.snapshot(cluster, [&](const auto& image) { return has(image, name); }))
      continue;
    const auto* topic = newest->image->find_topic(name);
    if (is_live(topic) && topic->configs.contains(std::string{restored_from_key}))
      return fail(errc::invalid_argument,
                  "topic '" + name + "' has already been restored; to copy it, add --as NAME and no --deleted");
    if (is_live(topic))
      return fail(errc::invalid_argument,
                  "topic '" + name + "' has not been deleted; to copy it, add --as NAME and no --deleted");
    return fail(errc::not_found, "the snapshot of cluster " + cluster + " has no topic '" + name
                                     + "', and the store has nothing of a deleted topic '" + name
                                     + "'; --dry-run without --topic lists its topics");
  }
  return fail(errc::not_found, "no snapshot has all of these topics; restore them one by one");
}

result<void> check_writer(const backup& source, const restore_choices& choices) {
  auto is_found = !choices.writer || source.snapshot.image->store_writer() == choices.writer;
  for (const auto& [name, topic] : source.topics)
    for (const auto& one : topic.partitions)
      is_found |= one.state.sequence > 0 && one.state.history.writer() == choices.writer;
  if (is_found)
    return {};
  return fail(errc::not_found,
              "writer " + std::to_string(choices.writer->value())
                  + " has left nothing of this in the store; `troupe tier verify` lists other histories");
}

std::vector<std::string> choice_notes(const backup& source, const restore_choices& choices) {
  std::vector<std::string> notes;
  if (source.snapshot.has_deleted)
    notes.push_back("this is a topic that its cluster no longer has, as of " + utc_text(source.snapshot.taken_at)
                    + " or its last upload; the offsets of its groups are deleted with a topic, and may not come back");
  std::vector<std::string> forked;
  for (const auto& [name, topic] : source.topics)
    for (std::size_t i = 0; i < topic.partitions.size(); ++i)
      if (auto other = other_history_text(topic.partitions[i].other_histories); !other.empty())
        forked.push_back(partition_label(name, i) + " has " + other);
  if (!forked.empty())
    notes.push_back("other histories are not restored, unless --writer names theirs: " + some_names(choices, forked));
  return notes;
}

} // namespace troupe::operations
