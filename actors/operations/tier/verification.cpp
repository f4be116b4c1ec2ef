#include "actors/operations/tier/verification.hpp"

#include "actors/admin_client/poll_timer.hpp"
#include "actors/operations/tier/cleanup.hpp"
#include "runtime/base/io_threads.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/metadata/topic_traits.hpp"
#include "runtime/tier/history.hpp"
#include <mutex>

namespace troupe::operations {

namespace {

constexpr std::size_t verify_requests_max = 32;
/// How long after a snapshot a running cluster may take to write the heads of the partitions that are new in it.
constexpr std::int64_t first_head_patience_ms = 5'000;
constexpr std::int64_t first_head_poll_ms = 250;

bool expects_heads(const metadata::metadata_image& image, const metadata::topic& topic) {
  return topic.name == metadata::offsets_topic_name
         || (is_meant_to_be_stored(image, topic.configs) && metadata::traits_of(topic.name).is_backed_up);
}

/// The cluster's metadata are from before the partition existed or used the store.
bool is_forgotten(const checked_partition& one) {
  return (one.number >= one.topic->partitions.size() || !one.expects_head) && one.found.state.has_records()
         && one.found.state.history.writer() != one.writer;
}

void add_checked_partitions(const stored_cluster& cluster, const stored_topic& stored,
                            const metadata::metadata_image& image, verification& all) {
  auto has_folder = [](const stored_partition& one) { return !one.folder.empty(); };
  const auto expects_head = expects_heads(image, *stored.topic);
  if (!expects_head && std::ranges::none_of(stored.partitions, has_folder))
    return;
  auto age_ms = std::max<std::int64_t>(wall_time().value() - cluster.snapshot_at.value(), 0);
  for (std::size_t i = 0; i < stored.partitions.size(); ++i)
    if (i < stored.topic->partitions.size() || has_folder(stored.partitions[i]))
      all.partitions.push_back(
          {cluster.id, stored.topic, i,
           tier::partition_folder(cluster.id, {stored.topic->id, partition_id{static_cast<std::int32_t>(i)}}),
           monotonic_ms() + first_head_patience_ms - age_ms, image.store_writer(), expects_head});
}

result<void> check_once_written(objects::object_store& store, const check_options& options, checked_partition& one) {
  for (const poll_timer timer{nullptr, one.head_deadline_ms - monotonic_ms()};;) {
    auto found = check_partition(store, one.folder, options);
    if (!found)
      return fail(std::move(found));
    one.found = std::move(*found);
    if (!one.is_absent() || !timer.pause(first_head_poll_ms))
      return {};
  }
}

result<void> find_checked_partitions(const backup_reader& reader, const verify_choices& arguments, verification& all) {
  std::set<std::string> unknown{arguments.topics.begin(), arguments.topics.end()};
  auto is_wanted = [&](const std::string& name) {
    unknown.erase(name);
    return arguments.topics.empty() || std::ranges::count(arguments.topics, name) > 0;
  };
  for (auto& cluster : all.clusters) {
    auto found = reader.snapshot(cluster.id).and_then([&](cluster_snapshot&& snapshot) {
      return reader.find_partitions(std::move(snapshot), is_wanted);
    });
    if (!found && !is_damage(found.error()))
      return fail(std::move(found));
    if (!found) {
      all.problems.push_back(sentence_of(found.error()));
      continue;
    }
    cluster.snapshot_at = found->snapshot.taken_at;
    std::ranges::move(found->snapshot.unreadable, std::back_inserter(all.problems));
    std::ranges::move(found->unknown_folders, std::back_inserter(all.unknown_folders));
    for (const auto& [name, topic] : found->topics)
      add_checked_partitions(cluster, topic, *found->snapshot.image, all);
    auto rivals = reader.rivals(cluster.id);
    if (!rivals)
      return fail(std::move(rivals));
    if (!rivals->empty())
      all.notes.push_back("Several copies of cluster " + cluster.id
                          + " have written here side by side. Only each partition's highest head was checked.");
  }
  if (!unknown.empty() && all.problems.empty())
    return fail(errc::not_found, "no snapshot in the store has a topic '" + *unknown.begin() + "'");
  return {};
}

result<void> check_all_partitions(objects::object_store& store, const verify_choices& arguments, progress_sink& shown,
                                  std::vector<checked_partition>& partitions) {
  const check_options options{arguments.is_full,
                              verify_requests_max / std::clamp<std::size_t>(partitions.size(), 1, 8)};
  std::mutex mutex;
  std::size_t done = 0;
  result<void> outcome;
  auto threads = arguments.is_full ? verify_requests_max / options.threads : verify_requests_max;
  for_each_parallel(partitions.size(), threads, [&](std::size_t index) {
    if (const std::lock_guard lock{mutex}; !outcome)
      return;
    auto checked = check_once_written(store, options, partitions[index]);
    const std::lock_guard lock{mutex};
    if (!checked)
      outcome = std::move(checked);
    ++done;
    shown.show([&] { return "verified " + with_commas(done) + " of " + counted(partitions.size(), "partition"); });
  });
  return outcome;
}

/// A restored cluster refers to its source's objects, and as their owner it removes the source's heads.
void judge_references(verification& all) {
  std::set<std::string> referenced;
  for (auto& one : all.partitions)
    referenced.merge(one.found.referenced);
  for (auto& one : all.partitions) {
    auto& found = one.found;
    auto is_referenced = [&](const objects::listed_object& object) { return referenced.contains(object.key); };
    if (found.state.sequence == 0 && found.damage.empty() && !found.own_objects.empty()
        && std::ranges::none_of(found.own_objects, is_referenced))
      found.damage.push_back({tier::heads_folder(one.folder), true, no_offset, no_offset,
                              "folder " + one.folder + " has objects but no head"});
    if (auto other = other_history_text(history_ends_of(found.other_heads)); !other.empty())
      all.notes.push_back(partition_label(one.topic->name, one.number) + " has " + other + '.');
    if (is_forgotten(one))
      all.notes.push_back(partition_label(one.topic->name, one.number) + " has records up to offset "
                          + std::to_string(found.state.end.value() - 1)
                          + " that the cluster has forgotten: `troupe restore --topic " + one.topic->name
                          + " --as NAME` reads them.");
    for (const auto& object : found.own_objects) {
      if (!found.damage.empty() || is_referenced(object)) // with damage, the references are incomplete
        continue;
      all.unreferenced.push_back(object);
      if (tier::is_unknown(one.folder, found.state, one.writer, object.key))
        all.unknown.push_back(object);
    }
  }
}

/// A live cluster purges a deleted topic in no particular order.
void forget_deleted_topics(const backup_reader& reader, verification& all) {
  for (const auto& cluster : all.clusters)
    if (auto now = reader.snapshot(cluster.id))
      std::erase_if(all.partitions, [&](const checked_partition& one) {
        return one.cluster == cluster.id && !now->image->find_topic(one.topic->id);
      });
}

/// A topic without any object may have been new, or its owner may have deleted it, so that is no damage.
void judge_absent_partitions(verification& all) {
  std::set<metadata::topic_ptr> stored;
  std::set<metadata::topic_ptr> seen;
  for (const auto& one : all.partitions) {
    if (one.found.state.kind != metadata::tier_kind::none)
      stored.insert(one.topic);
    if (!one.is_absent())
      seen.insert(one.topic);
  }
  for (auto& one : all.partitions)
    if (one.is_absent() && stored.contains(one.topic))
      one.found.damage.push_back({one.folder, true, no_offset, no_offset, missing_folder_text(one.folder)});
    else if (one.expects_head && seen.insert(one.topic).second)
      all.absent_topics.emplace_back(one.cluster, one.topic->name);
  std::erase_if(all.partitions, std::mem_fn(&checked_partition::is_absent));
}

} // namespace

result<verification> verify_store(const opened_store& store, const verify_choices& arguments, progress_sink& shown) {
  const backup_reader reader{*store.objects};
  auto clusters = reader.clusters();
  if (!clusters)
    return fail(std::move(clusters));
  std::erase_if(*clusters, [&](const auto& one) { return !store.cluster.empty() && one.id != store.cluster; });
  if (clusters->empty())
    return fail(errc::not_found, store.url + " has no snapshot of "
                                     + (store.cluster.empty() ? "any cluster" : "cluster " + store.cluster));
  verification all{std::move(*clusters)};
  return find_checked_partitions(reader, arguments, all)
      .and_then([&] { return check_all_partitions(*store.objects, arguments, shown, all.partitions); })
      .transform([&] {
        judge_references(all);
        if (!all.is_intact() || std::ranges::any_of(all.partitions, &checked_partition::is_absent))
          forget_deleted_topics(reader, all);
        judge_absent_partitions(all);
        return std::move(all);
      });
}

} // namespace troupe::operations
