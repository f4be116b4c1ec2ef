#include "cli/tier/backup_reader.hpp"

#include "cli/common/outcome.hpp"
#include "cli/tier/parallel.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/object_store/blocking_store.hpp"
#include "runtime/tier/catalog.hpp"
#include "runtime/tier/framing.hpp"

#include <charconv>
#include <future>
#include <set>

namespace troupe::command {

namespace {

constexpr std::size_t catalog_requests_max = 64;
/// A live cluster replaces heads and manifests, and removes the old ones.
constexpr int head_attempts = 3;

template <class T>
result<T> wait_for_load(const std::function<void(objects::completion<T>)>& start) {
  auto promise = std::make_shared<std::promise<result<T>>>();
  auto future = promise->get_future();
  start([promise](result<T> loaded) { promise->set_value(std::move(loaded)); });
  return future.get();
}

/// A store gives only a path, or no name at all.
template <class T>
result<T> naming_missing(const std::string& key, result<T> loaded) {
  if (!loaded && loaded.error() == errc::not_found)
    return fail(errc::not_found, "object " + key + " is missing");
  return loaded;
}

/// Starts no more work after an error, so that an unavailable store is reported after one timeout.
result<void> try_each_parallel(std::size_t count, const std::function<result<void>(std::size_t)>& work) {
  std::atomic<bool> has_failed{false};
  result<void> first;
  for_each_parallel(count, catalog_requests_max, [&](std::size_t index) {
    if (auto done = has_failed ? result<void>{} : work(index); !done && !has_failed.exchange(true))
      first = std::move(done);
  });
  return first;
}

void add_partition_folders(stored_topic& to, const std::string& cluster, const std::vector<std::string>& names) {
  for (const auto& name : names) {
    std::int32_t number = -1;
    std::from_chars(name.data(), name.data() + name.size(), number);
    if (number < 0 || number >= limits::partitions_per_topic_max || std::to_string(number) != name)
      continue;
    auto index = static_cast<std::size_t>(number);
    to.partitions.resize(std::max(to.partitions.size(), index + 1));
    to.partitions[index].folder = tier::partition_folder(cluster, {to.topic->id, partition_id{number}});
  }
}

/// Every partition of a stored topic gets a head within seconds, also an empty one.
void mark_missing_folders(stored_topic& stored, const std::string& cluster) {
  auto is_stored = [](const stored_partition& one) { return one.state.kind != metadata::tier_kind::none; };
  if (std::ranges::none_of(stored.partitions, is_stored))
    return;
  for (partition_id number{0}; std::cmp_less(number.value(), stored.topic->partitions.size()); ++number)
    if (auto& one = stored.partitions[static_cast<std::size_t>(number.value())]; one.folder.empty())
      one.damage = missing_folder_text(tier::partition_folder(cluster, {stored.topic->id, number}));
}

} // namespace

result<std::vector<stored_cluster>> backup_reader::clusters() const {
  objects::blocking_store calls{*store_};
  auto folders = calls.list_folders("");
  if (!folders)
    return fail(std::move(folders));
  std::vector<stored_cluster> found;
  for (const auto& id : *folders) {
    auto snapshots = calls.list(tier::snapshots_folder(id));
    if (!snapshots)
      return fail(std::move(snapshots));
    stored_cluster cluster{id};
    for (const auto& one : *snapshots)
      if (auto name = tier::snapshot_of(id, one.key))
        cluster.snapshot_at = name->taken_at;
    if (cluster.snapshot_at != no_timestamp)
      found.push_back(std::move(cluster));
  }
  return found;
}

result<cluster_snapshot> backup_reader::snapshot(const std::string& cluster) const {
  objects::blocking_store calls{*store_};
  auto listed = calls.list(tier::snapshots_folder(cluster));
  if (!listed)
    return fail(std::move(listed));
  std::ranges::reverse(*listed);
  std::vector<std::string> unreadable;
  for (const auto& one : *listed) {
    auto name = tier::snapshot_of(cluster, one.key);
    if (!name)
      continue;
    auto data = calls.get(one.key);
    if (!data && !is_damage(data.error()))
      return fail(std::move(data));
    auto image = data.and_then([](const bytes& content) { return metadata::decode_snapshot(content.view()); });
    if (image && (*image)->cluster_id() == cluster)
      return cluster_snapshot{*image, name->taken_at, std::move(unreadable)};
    unreadable.push_back("snapshot " + one.key + " is unreadable: "
                         + (image ? "it is of cluster " + (*image)->cluster_id() : image.error().message()));
  }
  return fail(errc::corrupt, "cluster " + cluster + " has no readable snapshot"
                                 + (unreadable.empty() ? "" : "; " + unreadable.front()));
}

result<backup> backup_reader::find_partitions(cluster_snapshot snapshot,
                                              const std::function<bool(const std::string&)>& is_wanted) const {
  const auto image = snapshot.image;
  const auto& cluster = image->cluster_id();
  backup found{std::move(snapshot)};
  image->for_each_topic([&](const metadata::topic& topic) {
    if (is_wanted(topic.name))
      found.topics[topic.name] = {image->share_topic(topic.id), std::vector<stored_partition>(topic.partitions.size())};
  });
  auto folders = objects::blocking_store{*store_}.list_folders(tier::cluster_folder(cluster));
  if (!folders)
    return fail(std::move(folders));
  std::vector<stored_topic*> used;
  for (const auto& name : *folders) {
    auto id = topic_id::parse(name);
    const auto* topic = id ? image->find_topic(*id) : nullptr;
    if (topic && found.topics.contains(topic->name))
      used.push_back(&found.topics.at(topic->name));
    else if (id && !topic && !image->retired_topics().find(*id))
      found.unknown_folders.push_back(tier::topic_folder(cluster, *id));
  }
  auto list_partitions = [&](std::size_t index) {
    return objects::blocking_store{*store_}
        .list_folders(tier::topic_folder(cluster, used[index]->topic->id))
        .map([&](const auto& names) { add_partition_folders(*used[index], cluster, names); });
  };
  return try_each_parallel(used.size(), list_partitions).map([&] { return std::move(found); });
}

result<void> backup_reader::load_states(backup& into) const {
  std::vector<stored_partition*> used;
  for (auto& [name, topic] : into.topics)
    for (auto& partition : topic.partitions)
      if (!partition.folder.empty())
        used.push_back(&partition);
  auto load = [&](std::size_t index) -> result<void> {
    auto loaded = load_state(*used[index]);
    for (auto attempt = 1; attempt < head_attempts && !loaded && loaded.error() == errc::not_found; ++attempt)
      loaded = load_state(*used[index]);
    if (loaded || !is_damage(loaded.error()))
      return loaded;
    used[index]->damage = sentence_of(loaded.error());
    return {};
  };
  return try_each_parallel(used.size(), load).map([&] {
    for (auto& [name, topic] : into.topics)
      mark_missing_folders(topic, into.snapshot.image->cluster_id());
  });
}

result<void> backup_reader::load_state(stored_partition& into) const {
  auto state = head(into.folder);
  if (!state)
    return fail(std::move(state));
  if (state->sequence == 0) // a leader writes a head before any other object
    return fail(errc::not_found, "folder " + into.folder + " has objects but no head");
  if (state->has_records()) {
    auto loaded = manifest(state->manifest);
    if (!loaded)
      return fail(std::move(loaded));
    if (loaded->parts.empty() || loaded->parts.front().base > state->start || loaded->parts.back().end < state->end)
      return fail(errc::corrupt, "object " + state->manifest + " lacks offsets that its head names");
    into.manifest = std::make_shared<const tier::manifest>(std::move(*loaded));
  }
  into.state = std::move(*state);
  return {};
}

result<metadata::tier_state> backup_reader::head(const std::string& folder) const {
  return wait_for_load<metadata::tier_state>([&](auto done) { tier::load_newest_head(*store_, folder, done); });
}

result<tier::manifest> backup_reader::manifest(const std::string& key) const {
  return naming_missing(key,
                        wait_for_load<tier::manifest>([&](auto done) { tier::load_manifest(*store_, key, done); }));
}

result<tier::part_list> backup_reader::page(const tier::manifest& of, const tier::part& entry) const {
  return naming_missing(of.key_of(entry),
                        wait_for_load<tier::part_list>([&](auto done) { tier::load_page(*store_, of, entry, done); }));
}

result<tier::footer> backup_reader::footer(const std::string& key, const tier::part& object) const {
  return naming_missing(key, objects::blocking_store{*store_}.get(key, tier::footer_range(object)))
      .and_then([&](const bytes& data) { return tier::in_object(key, tier::decode_footer(data.view(), object)); });
}

result<bytes> backup_reader::block(const std::string& key, const tier::block& which) const {
  return naming_missing(key, objects::blocking_store{*store_}.get(key, which.range)).and_then([&](const bytes& data) {
    return tier::in_object(key, tier::verify_block(data.view(), which).map([&] { return data; }));
  });
}

result<void> backup_reader::for_each_committed(const stored_partition& partition, offset from, offset end,
                                               const batch_visitor& visit) const {
  if (!partition.manifest)
    return {};
  const auto& listed = *partition.manifest;
  for (const auto& entry : tier::parts_from(listed.parts, from)) {
    if (entry.base >= end)
      break;
    auto objects = entry.is_page ? page(listed, entry) : tier::part_list{entry};
    if (!objects)
      return fail(std::move(objects));
    for (const auto& object : tier::parts_from(*objects, from))
      if (auto visited =
              object.base < end ? visit_object(listed.key_of(object), object, from, end, visit) : result<void>{};
          !visited)
        return visited;
  }
  return {};
}

result<void> backup_reader::visit_object(const std::string& key, const tier::part& object, offset from, offset end,
                                         const batch_visitor& visit) const {
  auto index = footer(key, object);
  if (!index)
    return fail(std::move(index));
  std::map<std::pair<producer_id, offset>, offset> aborted; // producer and marker -> first offset
  index->aborted.for_each_from(offset{0}, [&](const storage::finished_transaction& one) {
    aborted[{one.producer, one.marker}] = one.first;
    return true;
  });
  auto is_aborted = [&](const record::batch_view& batch) {
    auto next = aborted.lower_bound({batch.producer_id(), batch.base_offset()});
    return batch.is_transactional() && next != aborted.end() && next->first.first == batch.producer_id()
           && next->second <= batch.base_offset();
  };
  for (const auto& which : index->blocks) {
    auto data = which.end > from && which.base < end ? block(key, which) : bytes{};
    if (!data)
      return fail(std::move(data));
    for (record::batch_cursor batches{data->view()}; auto batch = batches.next();) {
      if (batch->next_offset() <= from || batch->base_offset() >= end || batch->record_count() == 0
          || batch->is_control() || is_aborted(*batch))
        continue;
      if (auto visited = tier::in_object(key, visit(*batch)); !visited)
        return visited;
    }
  }
  return {};
}

} // namespace troupe::command
