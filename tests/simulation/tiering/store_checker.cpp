#include "tests/simulation/tiering/store_checker.hpp"

#include "runtime/base/cluster_lineage.hpp"
#include "runtime/tier/history.hpp"
#include "tests/simulation/cluster/plan.hpp"

namespace troupe::simulation::cluster {

namespace {

result<std::string_view> content_of(const store_checker::bucket_objects& objects, const std::string& key) {
  auto found = objects.find(key);
  if (found == objects.end())
    return fail(errc::not_found, key);
  return found->second.view();
}

/// Empty for the cluster's own objects.
std::string partition_folder_of(const std::string& key) {
  auto end = std::string::npos;
  for (int slashes = 0; slashes < 3 && (slashes == 0 || end != std::string::npos); ++slashes)
    end = key.find('/', end + 1);
  return key.substr(0, end + 1);
}

} // namespace

void store_checker::learn(const metadata::image_ptr& image) {
  cluster_id_ = cluster_lineage::parse(image->cluster_id()).cluster_id;
  writers_.insert(image->store_writer());
  std::set<std::string> live;
  std::map<std::string, metadata::tier_state> copy_states;
  image->for_each_topic([&](const metadata::topic& topic) {
    for (std::int32_t i = 0; const auto& one : topic.partitions) {
      const auto& folder = *live.insert(tier::partition_folder(cluster_id_, {topic.id, partition_id{i++}})).first;
      auto& known = partitions_[folder];
      if (is_passing_copy(topic.name)) { // its original may have dropped objects before the restore was committed
        deleted_.insert(folder);
        copy_states.emplace(folder, *one.tier);
        continue;
      }
      const auto policy = topic.configs.find("cleanup.policy");
      known.is_compacted |= policy != topic.configs.end() && policy->second.find("compact") != std::string::npos;
      auto previous_epoch = std::exchange(known.epoch, one.leader_epoch);
      if (auto id = tier::id_of(folder, one.tier->manifest); id && id->epoch < previous_epoch
                                                             && !one.tier->history.is_adopted
                                                             && one.tier->manifest != known.committed.manifest)
        wrong(one.tier->manifest + " is committed in the later epoch " + std::to_string(previous_epoch.value()));
      if (std::exchange(known.committed, *one.tier) == *one.tier)
        continue;
      auto found = references_of(objects_, known.committed);
      // Only a restore takes the front of a backup: an actor's changelog, as far as its offsets are committed.
      if (found && !found->data.empty() && found->data.back().second.end > known.committed.end
          && known.committed.manifest.starts_with(folder))
        wrong(known.committed.manifest + " has records above the end of its commit");
      if (found)
        known.of_committed = std::move(found->keys);
      else
        wrong("commit " + std::to_string(known.committed.sequence) + " is unreadable: " + found.error().message());
      follow_inherited_heads(folder); // a partition that a disaster took may have been created again
    }
  });
  follow_copies(copy_states);
  for (const auto& [folder, known] : partitions_)
    if (!live.contains(folder) && known.committed.sequence > 0)
      deleted_.insert(folder);
  image->retired_topics().for_each(
      [this](const topic_id& id, bool) { deleted_.insert(tier::topic_folder(cluster_id_, id)); });
}

void store_checker::follow_copies(const std::map<std::string, metadata::tier_state>& states) {
  std::erase_if(copies_, [&](const auto& one) { return !states.contains(one.first); });
  for (const auto& [folder, state] : states) {
    const auto listed = references_of(objects_, state, true).value_or(references{}).keys;
    auto [owed, is_new] = copies_.try_emplace(folder, listed);
    std::erase_if(owed->second, [&, is_first = is_new](const std::string& key) {
      const auto original = partitions_.find(partition_folder_of(key));
      return is_first ? original == partitions_.end() || !original->second.of_committed.contains(key)
                      : !listed.contains(key);
    });
    std::ranges::copy_if(listed, std::inserter(owed->second, owed->second.end()),
                         [&own = folder](const std::string& key) { return key.starts_with(own); });
  }
}

bool store_checker::is_deleted(const std::string& key) const {
  return deleted_.contains(partition_folder_of(key))
         || deleted_.contains(key.substr(0, key.find('/', key.find('/') + 1) + 1));
}

result<references> references_of(const store_checker::bucket_objects& objects, const metadata::tier_state& state,
                                 bool skips_missing) {
  references found;
  if (!state.has_records())
    return found;
  auto listed = content_of(objects, state.manifest).and_then(tier::decode_manifest);
  if (!listed)
    return fail(std::move(listed));
  found.keys.insert(state.manifest);
  auto end = state.start;
  for (const auto& part : tier::parts_from(listed->parts, state.start)) {
    result<tier::part_list> entries = tier::part_list{part};
    if (part.is_page)
      entries =
          content_of(objects, *found.keys.insert(listed->key_of(part)).first).and_then([&](std::string_view page) {
            return tier::decode_page(page, part, listed->folders.size());
          });
    if (!entries && !skips_missing)
      return fail(std::move(entries));
    found.is_whole &= entries.has_value();
    if (!entries)
      continue;
    for (const auto& entry : tier::parts_from(*entries, state.start)) {
      const auto& key = *found.keys.insert(listed->key_of(entry)).first;
      if (objects.contains(key))
        found.data.emplace_back(key, entry);
      else if (skips_missing)
        found.is_whole = false;
      else
        return fail(errc::not_found, key);
      end = entry.base <= end ? entry.end : end;
    }
  }
  if (found.is_whole && (state.kind == metadata::tier_kind::backup ? end < state.end : end != state.end))
    return fail(errc::corrupt, state.manifest + " has records up to offset " + std::to_string(end.value())
                                   + " instead of " + std::to_string(state.end.value()));
  return found;
}

result<void> store_checker::follow_head(partition_objects& partition, const std::string& key,
                                        std::string_view content) {
  auto state = tier::decode_head(content);
  auto found = state.and_then([this](const metadata::tier_state& one) { return references_of(objects_, one); });
  if (!found)
    return fail(std::move(found));
  partition.head = key;
  partition.head_state = *state;
  partition.of_head = std::move(found->keys);
  partition.of_head.insert(key);
  stored_range backup{key, partition.is_compacted, state->start.value(), state->end.value()};
  for (const auto& [name, entry] : found->data) {
    auto& records = records_[name];
    if (!records) {
      auto read = read_object(objects_.at(name).view(), entry);
      if (!read)
        return fail(errc::corrupt, name + ": " + read.error().message());
      records = std::make_shared<const object_records>(std::move(*read));
      if (state->is_tiered())
        partition.ranges.push_back(
            {name, false, std::max(entry.base, state->start).value(), entry.end.value(), {records}});
    }
    backup.objects.push_back(records);
  }
  if (state->kind == metadata::tier_kind::backup)
    partition.ranges.push_back(std::move(backup));
  return {};
}

void store_checker::inherit() {
  for (const auto& [key, content] : objects_)
    inherited_.insert(key);
  for (const auto& [folder, known] : partitions_)
    follow_inherited_heads(folder);
}

void store_checker::follow_inherited_heads(const std::string& folder) {
  const auto& committed = partitions_.at(folder).committed;
  for (auto next = objects_.lower_bound(folder); next != objects_.end() && next->first.starts_with(folder); ++next) {
    const auto& [key, content] = *next;
    if (auto name = inherited_.contains(key) ? tier::head_name_of(folder, key) : std::nullopt;
        name && tier::is_own(committed, *name)
        && tier::has_same_content(tier::decode_head(content.view()).value(), committed))
      before_put(key, content);
  }
}

void store_checker::before_put(const std::string& key, const bytes& content) {
  // Two brokers may write a snapshot in the same millisecond, and either will do.
  if (auto old = content_of(objects_, key); old && *old != content.view() && !key.ends_with(".snapshot"))
    wrong(key + " is overwritten with other bytes");
  auto folder = partition_folder_of(key);
  if (!partitions_.contains(folder)) // a late put for a topic that a disaster has taken
    return;
  if (auto name = tier::head_name_of(folder, key);
      name && !writers_.contains(name->writer) && !tier::is_own(partitions_[folder].committed, *name)) {
    inherited_.insert(key); // a late put of the cluster that a disaster has ended
    has_late_head_ = true;
    return;
  }
  if (!is_own(key) || !tier::sequence_of_head(folder, key) || is_deleted(key) || key <= partitions_[folder].head)
    return;
  if (auto followed = follow_head(partitions_[folder], key, content.view()); !followed)
    wrong("a restore from " + key + " fails: " + followed.error().message());
}

void store_checker::before_remove(const std::string& key) {
  for (const auto& [folder, owed] : copies_)
    if (owed.contains(key))
      wrong(key + " is removed, but the copy in " + folder + " needs it");
  auto found = partitions_.find(partition_folder_of(key));
  if (found == partitions_.end() || is_deleted(key))
    return;
  if (found->second.of_committed.contains(key))
    wrong(key + " is removed, but commit " + std::to_string(found->second.committed.sequence) + " needs it");
  if (found->second.of_head.contains(key))
    wrong(key + " is removed, but a restore from " + found->second.head + " needs it");
}

void store_checker::check_records(const topic_partition& partition, const known_log& known) {
  for (const auto& range : partitions_[tier::partition_folder(cluster_id_, partition)].ranges)
    if (auto difference = first_difference(range, known); !difference.empty())
      return wrong("in " + range.name + ", from " + std::to_string(range.start) + " to " + std::to_string(range.end)
                   + ", " + difference);
}

std::set<std::string> store_checker::unreferenced() const {
  auto needed = inherited_;
  for (const auto& [folder, known] : partitions_)
    if (!is_deleted(folder)) {
      needed.insert(known.of_head.begin(), known.of_head.end());
      needed.insert({known.committed.manifest, known.head_state.manifest});
    }
  std::set<std::string> keys;
  for (const auto& [key, content] : objects_)
    if (auto folder = partition_folder_of(key); is_own(key) && !folder.empty()
                                                && (partitions_.contains(folder) || is_deleted(key))
                                                && !needed.contains(key) && !copies_.contains(folder))
      keys.insert(key);
  return keys;
}

std::string store_checker::holder_of(const std::string& key) const {
  for (const auto& [name, content] : objects_)
    if (!is_deleted(key) && is_deleted(name) && tier::head_name_of(partition_folder_of(name), name))
      if (const auto state = tier::decode_head(content.view());
          state
          && std::ranges::contains(references_of(objects_, *state, true).value_or(references{}).keys,
                                   partition_folder_of(key), partition_folder_of))
        return name;
  return key;
}

bool store_checker::may_be_committed(const std::string& key) const {
  auto found = partitions_.find(partition_folder_of(key));
  auto id = found == partitions_.end() || is_deleted(key) ? std::nullopt : tier::id_of(found->first, key);
  return id && id->sequence > found->second.committed.sequence && id->epoch == found->second.epoch;
}

bool store_checker::may_stay(const std::string& key) const {
  auto found = partitions_.find(partition_folder_of(key));
  if (is_deleted(key) || found == partitions_.end())
    return !is_deleted(key);
  const auto& [folder, known] = *found;
  if (auto head = tier::head_name_of(folder, key))
    return head->writer != known.committed.history.writer() && !tier::is_own(known.committed, *head);
  auto id = tier::id_of(folder, key);
  return id && tier::writer_of(*id) != known.committed.history.writer() && !tier::is_own(known.committed, *id);
}

std::string store_checker::first_stale_head(const std::map<std::string, offset>& due_starts) const {
  for (const auto& [folder, known] : partitions_) {
    auto head = known.head_state;
    if (auto due = due_starts.find(folder); due != due_starts.end() && head.start >= due->second)
      head.start = std::max(head.start, known.committed.start);
    if (known.committed.sequence > 0 && !is_deleted(folder) && !tier::has_same_content(head, known.committed))
      return folder;
  }
  return {};
}

std::map<std::string, offset> store_checker::committed_starts() const {
  std::map<std::string, offset> starts;
  for (const auto& [folder, known] : partitions_)
    starts[folder] = known.committed.start;
  return starts;
}

} // namespace troupe::simulation::cluster
