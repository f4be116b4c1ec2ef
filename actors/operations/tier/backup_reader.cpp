#include "actors/operations/tier/backup_reader.hpp"

#include "actors/operations/number_text.hpp"
#include "runtime/base/io_threads.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/object_store/blocking_store.hpp"
#include "runtime/tier/borrowed_folders.hpp"
#include "runtime/tier/framing.hpp"
#include "runtime/tier/history.hpp"
#include "runtime/tier/ownership_watch.hpp"

#include <future>
#include <set>

namespace troupe::operations {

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
    auto number = strings::to_number<std::int32_t>(name).value_or(-1);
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

history_ends history_ends_of(const std::vector<tier::stored_head>& heads) {
  history_ends ends;
  for (const auto& one : heads)
    if (auto writer = one.state.history.writer(); one.state.has_records())
      ends[writer] = std::max(ends[writer], one.state.end);
  return ends;
}

std::string other_history_text(const history_ends& others) {
  return strings::join(others, " and ", [](const auto& one) {
    return "another history up to offset " + std::to_string(one.second.value() - 1) + ", by writer "
           + std::to_string(one.first.value());
  });
}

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

result<cluster_snapshot>
backup_reader::snapshot(const std::string& cluster,
                        const std::function<bool(const metadata::metadata_image&)>& accepts) const {
  objects::blocking_store calls{*store_};
  auto listed = calls.list(tier::snapshots_folder(cluster));
  if (!listed)
    return fail(std::move(listed));
  std::ranges::reverse(*listed);
  std::vector<std::string> unreadable;
  std::optional<cluster_snapshot> of_another_writer;
  auto has_any = false;
  for (const auto& one : *listed) {
    auto name = tier::snapshot_of(cluster, one.key);
    if (!name)
      continue;
    auto data = calls.get(one.key);
    if (!data && !is_damage(data.error()))
      return fail(std::move(data));
    auto image = data.and_then([](const bytes& content) { return metadata::decode_snapshot(content.view()); });
    if (image && (*image)->cluster_id() == cluster) {
      has_any = true;
      if (accepts && !accepts(**image))
        continue;
      cluster_snapshot found{*image, name->taken_at, unreadable};
      if (!writer_ || (*image)->store_writer() == writer_)
        return found;
      of_another_writer = of_another_writer.value_or(std::move(found));
      continue;
    }
    unreadable.push_back("snapshot " + one.key + " is unreadable: "
                         + (image ? "it is of cluster " + (*image)->cluster_id() : image.error().message()));
  }
  if (of_another_writer)
    return *of_another_writer;
  if (has_any)
    return fail(errc::not_found, "cluster " + cluster + " has no such snapshot");
  return fail(errc::corrupt, "cluster " + cluster + " has no readable snapshot"
                                 + (unreadable.empty() ? "" : "; " + unreadable.front()));
}

result<std::vector<tier::writer_marker>> backup_reader::writer_markers(const std::string& cluster) const {
  return objects::blocking_store{*store_}
      .list(tier::writers_folder(cluster))
      .transform(std::bind_front(tier::writer_markers_in, cluster));
}

result<std::vector<metadata::store_claim>> backup_reader::claims(const std::string& cluster) const {
  return objects::blocking_store{*store_}
      .list(tier::claims_folder(cluster))
      .transform(std::bind_front(tier::claims_in, cluster));
}

result<std::set<metadata::writer_token>> backup_reader::rivals(const std::string& cluster) const {
  auto all = claims(cluster);
  auto found = all.and_then([&](const auto&) { return writer_markers(cluster); }).transform(tier::rivals_among);
  if (found && !all->empty() && all->back().generation == metadata::store_ownership{all->back().generation}.veto())
    for (const auto& one : *all)
      found->insert(one.writer);
  return found;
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
        .transform([&](const auto& names) { add_partition_folders(*used[index], cluster, names); });
  };
  return try_each_parallel(used.size(), list_partitions).transform([&] { return std::move(found); });
}

result<void> backup_reader::load_states(backup& into) const {
  std::vector<stored_partition*> used;
  for (auto& [name, topic] : into.topics)
    for (auto& partition : topic.partitions)
      if (!partition.folder.empty())
        used.push_back(&partition);
  auto load = [&](std::size_t index) -> result<void> {
    auto loaded = load_state(*used[index]);
    for (auto attempt = 1; attempt < head_attempts && loaded && !used[index]->damage.empty(); ++attempt)
      loaded = load_state(*used[index]);
    return loaded;
  };
  return try_each_parallel(used.size(), load).transform([&] {
    for (auto& [name, topic] : into.topics)
      mark_missing_folders(topic, into.snapshot.image->cluster_id());
  });
}

// A copy of the store may have a head before the objects that it leads to, and then still has an older one.
result<void> backup_reader::load_state(stored_partition& into) const {
  into = {into.folder};
  auto keys = head_keys(into.folder);
  if (!keys || keys->empty()) { // a leader writes a head before any other object
    into.damage = "folder " + into.folder + " has objects but no head";
    return keys.transform([](const auto&) {});
  }
  auto newest = whole_head(keys->front());
  if (!newest)
    return fail(std::move(newest));
  into.damage = newest->damage;
  auto best = newest->damage.empty() || newest->missing_from != no_offset ? *newest : tier::stored_head{};
  auto is_readable = newest->state.sequence > 0;
  for (std::size_t i = 1; i < keys->size() && !into.damage.empty(); ++i) {
    if (is_readable && !tier::is_own(newest->state, *tier::head_name_of(into.folder, (*keys)[i])))
      continue;
    auto older = whole_head((*keys)[i]);
    if (!older)
      return fail(std::move(older));
    const auto are_backups = !older->state.is_tiered() && !newest->state.is_tiered();
    if (older->damage.empty() && older->state.has_records()
        && (are_backups || older->state.end >= newest->missing_from)) {
      best = std::move(*older);
      break;
    }
  }
  into.needs_repair = best.missing_from != no_offset && best.state.is_tiered();
  if (best.missing_from != no_offset) // what is left of a backup shows when it is read
    into.damage = into.needs_repair ? into.damage + ", and the restored topic needs `troupe tier repair`" : "";
  into.state = best.state;
  into.manifest = best.listed;
  for (const auto& one : best.parts)
    into.needed_folders.insert(best.listed->folders[one.folder]);
  auto is_single = !is_readable || std::ranges::all_of(*keys, [&](const std::string& key) {
    return tier::is_own(newest->state, *tier::head_name_of(into.folder, key));
  });
  return is_single ? result<void>{} : other_heads(into.folder, newest->state).transform([&](const auto& others) {
    into.other_histories = history_ends_of(others);
  });
}

result<std::vector<std::string>> backup_reader::head_keys(const std::string& folder) const {
  return objects::blocking_store{*store_}.list(tier::heads_folder(folder)).transform([&](const tier::listing& found) {
    std::vector<std::string> keys;
    for (const auto& one : found)
      if (tier::head_name_of(folder, one.key))
        keys.push_back(one.key);
    std::ranges::reverse(keys);
    auto is_chosen = [&](const std::string& key) { return tier::head_name_of(folder, key)->writer == writer_; };
    if (auto chosen = std::ranges::find_if(keys, is_chosen); chosen != keys.end())
      std::rotate(keys.begin(), chosen, chosen + 1);
    return keys;
  });
}

result<metadata::tier_state> backup_reader::head(const std::string& folder) const {
  return head_keys(folder).and_then([this](const std::vector<std::string>& keys) -> result<metadata::tier_state> {
    if (keys.empty())
      return metadata::tier_state{};
    return wait_for_load<metadata::tier_state>([&](auto done) { tier::load_state(*store_, keys.front(), done); });
  });
}

result<tier::stored_head> backup_reader::whole_head(const std::string& key) const {
  return wait_for_load<tier::stored_head>([&](auto done) { tier::load_head(*store_, key, done); });
}

result<std::vector<tier::stored_head>> backup_reader::other_heads(const std::string& folder,
                                                                  const metadata::tier_state& state) const {
  auto keys = head_keys(folder);
  if (!keys)
    return fail(std::move(keys));
  std::vector<tier::stored_head> others;
  for (const auto& key : *keys) {
    if (tier::is_own(state, *tier::head_name_of(folder, key)))
      continue;
    auto other = whole_head(key);
    if (!other)
      return fail(std::move(other));
    auto is_passed_over = writer_ && other->state.history.writer() != writer_;
    if (is_passed_over || !tier::descends_from(other->state, state)) // or a running cluster has just written it
      others.push_back(std::move(*other));
  }
  return others;
}

result<std::set<std::string>> backup_reader::listed_keys(const std::string& manifest_key) const {
  auto loaded = manifest(manifest_key);
  if (!loaded)
    return fail(std::move(loaded));
  tier::stored_head found{manifest_key, {}, std::make_shared<const tier::manifest>(std::move(*loaded))};
  return wait_for_load<tier::part_list>([&](auto done) { tier::load_all_parts(*store_, found.listed, done); })
      .transform([&](tier::part_list&& parts) {
        found.parts = std::move(parts);
        return found.keys();
      });
}

result<std::set<std::string>> backup_reader::borrowed_folders(const metadata::tier_state& state,
                                                              const std::string& own_folder) const {
  return wait_for_load<tier::folder_set>(
      [&](auto done) { tier::load_borrowed_folders(*store_, state, own_folder, done); });
}

result<tier::manifest> backup_reader::manifest(const std::string& key) const {
  return wait_for_load<tier::manifest>([&](auto done) { tier::load_manifest(*store_, key, done); });
}

result<tier::part_list> backup_reader::page(const tier::manifest& of, const tier::part& entry) const {
  return wait_for_load<tier::part_list>([&](auto done) { tier::load_page(*store_, of, entry, done); });
}

result<tier::footer> backup_reader::footer(const std::string& key, const tier::part& object) const {
  return wait_for_load<tier::footer>([&](auto done) { tier::load_footer(*store_, key, object, done); });
}

result<bytes> backup_reader::block(const std::string& key, const tier::block& which) const {
  return naming_missing(key, objects::blocking_store{*store_}.get(key, which.range)).and_then([&](const bytes& data) {
    return tier::in_object(key, tier::verify_block(data.view(), which).transform([&] { return data; }));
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

} // namespace troupe::operations
