#include "tests/simulation/cluster/synced_logs.hpp"

#include "config/node/data_directories.hpp"
#include "runtime/record/batch_view.hpp"
#include "runtime/storage/journal/journal.hpp"
#include "runtime/storage/segment/segment_files.hpp"
#include "tests/simulation/cluster/stored.hpp"

#include <algorithm>
#include <utility>

namespace troupe::simulation::cluster {

namespace {

synced_batch mark_of(const record::batch_view& batch) {
  return {batch.base_offset().value(), batch.next_offset().value(), batch.partition_leader_epoch().value(),
          batch.crc()};
}

/// Compaction makes one batch of many, which may begin long before.
bool covers(const std::map<std::int64_t, synced_batch>& all, std::int64_t offset) {
  for (auto next = all.upper_bound(offset); next != all.begin();)
    if ((--next)->second.end > offset)
      return true;
  return false;
}

/// Whether the catalog has the replica in another directory than the one of this file.
bool lives_elsewhere(member& node, const topic_partition& name, const std::string& file) {
  auto home = directory_of(node, name);
  return home && !file.starts_with(*home + '/');
}

} // namespace

void synced_logs::note_copy(node_id node, const topic_partition& partition, const synced_batch& what) {
  auto& all = copies_[partition][what.base];
  if (std::none_of(all.begin(), all.end(), [&](auto& one) { return one.node == node && one.what == what; }))
    all.push_back({node, what});
}

/// Without a batch: the log is cut.
void synced_logs::take(node_id node, log& into, const topic_partition& partition, std::int64_t base,
                       std::string_view batch) {
  into.erase(into.lower_bound(base), into.end());
  if (batch.empty() && !into.empty() && into.rbegin()->second.end > base) // a truncation never splits a batch
    into.erase(std::prev(into.end()));
  if (auto view = record::batch_view::parse(batch)) {
    auto mark = mark_of(*view);
    into.emplace(mark.base, mark);
    note_copy(node, partition, mark);
    if (view->producer_id() != no_producer_id) {
      auto& newest = sequenced_[{partition, view->producer_id(), view->base_sequence()}];
      if (mark.epoch >= newest.epoch)
        newest = mark;
    }
  }
}

void synced_logs::wrote(node_id node, const std::string& file, std::string_view group, bool has_failed) {
  auto header = storage::decode_journal_group_header(group);
  if (!header || group.size() < header->length_bytes) // the disk had no room for its end
    return;
  group.remove_prefix(storage::journal_group_header_size_bytes);
  for (auto n = header->entry_count; n > 0; --n) {
    auto entry = *storage::decode_journal_entry_header(group);
    auto body = group.substr(storage::journal_entry_header_size_bytes, entry.body_size_bytes);
    group.remove_prefix(storage::journal_entry_header_size_bytes + entry.body_size_bytes);
    if (has_failed) {
      if (entry.kind == storage::journal_entry_kind::truncation)
        take(node, nodes_logs_[node].by_partition[entry.partition], entry.partition, entry.base_offset.value(), {});
      continue;
    }
    if (entry.kind == storage::journal_entry_kind::flushed) {
      take_flushed(node, entry, storage::decode_segments_end(body));
      continue;
    }
    auto& batches = nodes_logs_[node].by_partition[entry.partition];
    // A move between directories marks the end of its copy with a truncation. Cached records stay in the spool.
    auto is_installed = entry.kind == storage::journal_entry_kind::truncation
                        && (batches.empty() || batches.rbegin()->second.end <= entry.base_offset.value())
                        && lives_elsewhere(member_of(node), entry.partition, file);
    take(node, batches, entry.partition, entry.base_offset.value(), body);
    if (entry.kind != storage::journal_entry_kind::truncation || is_installed)
      continue;
    if (!covers(batches, entry.base_offset.value() - 1))
      restart_offsets_[{node, entry.partition}] = entry.base_offset.value();
    if (auto where = place_of(entry.partition))
      told_of_cut_(node, *where, entry.base_offset.value());
  }
}

/// What went straight to a segment. Whatever lies before it there may have rotted, and say anything.
void synced_logs::take_flushed(node_id node, const storage::journal_entry_header& entry,
                               const storage::segments_end& where) {
  std::string segment;
  for (const auto& directory : config::data_directories_of(member_of(node).options()))
    if (segment.empty())
      segment =
          member_of(node).disk().content(storage::segment_path(directory, entry.partition, {where.base})).value_or("");
  if (segment.empty() && rots_)
    unlinked_ends_[{node, entry.partition}] = entry.next_offset.value();
  auto rest = std::string_view{segment}.substr(0, where.size_bytes);
  while (auto batch = record::batch_view::parse(rest)) {
    if (batch->next_offset() > entry.base_offset && batch->next_offset() <= entry.next_offset && batch->crc_ok())
      take(node, nodes_logs_[node].by_partition[entry.partition], entry.partition, batch->base_offset().value(), rest);
    rest.remove_prefix(batch->size());
  }
}

member& synced_logs::member_of(node_id node) const { return **std::ranges::find(nodes_, node, &member::id); }

void synced_logs::learn(const metadata::metadata_image& image) {
  std::erase_if(names_, [&](const auto& one) { return !image.find_topic(one.first); });
  image.for_each_topic([this](const metadata::topic& topic) {
    ids_[topic.name] = topic.id;
    names_[topic.id] = topic.name;
    for (auto& [node, known] : nodes_logs_)
      for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
        const auto& state = topic.partitions[i];
        topic_partition name{topic.id, partition_id{static_cast<std::int32_t>(i)}};
        auto is_among = [id = node](const std::vector<node_id>& nodes) { return std::ranges::count(nodes, id) > 0; };
        if (is_among(state.removing) || is_among(state.adding))
          were_moved_.emplace(node, name);
        if (!is_among(state.replicas) || (is_among(state.offline) && were_offline_.emplace(node, name).second))
          known.by_partition.erase(name);
      }
  });
}

std::optional<place> synced_logs::place_of(const topic_partition& which) const {
  auto found = names_.find(which.topic);
  return found == names_.end() ? std::nullopt : std::optional{place{found->second, which.partition.value()}};
}

std::optional<topic_partition> synced_logs::name_of(const place& where) const {
  auto found = ids_.find(where.topic);
  return found == ids_.end() ? std::nullopt
                             : std::optional{topic_partition{found->second, partition_id{where.partition}}};
}

bool synced_logs::holds(node_id node, const place& where, std::int64_t offset) {
  auto name = name_of(where);
  if (!name)
    return false;
  auto has = [&] {
    auto& known = nodes_logs_[node];
    auto start = known.log_starts.find(*name);
    if (start != known.log_starts.end() && offset < start->second)
      return true;
    return covers(known.by_partition[*name], offset) || offset < unlinked_ends_[{node, *name}];
  };
  if (has())
    return true;
  refresh(node);
  return has();
}

bool synced_logs::restarted_after(node_id node, const place& where, producer_id producer, std::int32_t sequence) const {
  auto name = name_of(where);
  if (!name)
    return false;
  auto written = sequenced_.find({*name, producer, sequence});
  auto restart = restart_offsets_.find({node, *name});
  return written != sequenced_.end() && restart != restart_offsets_.end() && written->second.end <= restart->second;
}

std::size_t synced_logs::copies_known(const topic_partition& partition, std::int64_t base) const {
  auto logs = copies_.find(partition);
  if (logs == copies_.end() || !logs->second.contains(base))
    return 0;
  auto& all = logs->second.at(base);
  std::ptrdiff_t most = 0;
  for (auto& one : all)
    most = std::max(most, std::count_if(all.begin(), all.end(), [&](auto& other) { return other.what == one.what; }));
  return static_cast<std::size_t>(most);
}

std::size_t synced_logs::copies(const place& where, std::int64_t base, std::size_t wanted) {
  auto name = name_of(where);
  if (!name)
    return 0;
  if (copies_known(*name, base) < wanted)
    for (auto& node : nodes_)
      refresh(node->id());
  return copies_known(*name, base);
}

void synced_logs::for_each(node_id node, const place& where, std::int64_t from,
                           const std::function<bool(const synced_batch&)>& f) {
  auto name = name_of(where);
  if (!name)
    return;
  auto& all = nodes_logs_[node].by_partition[*name];
  for (auto one = all.lower_bound(from); one != all.end() && f(one->second); ++one) {
  }
}

synced_logs::node_logs synced_logs::read_disk(node_id node) {
  node_logs all;
  auto disk = member_of(node).disk().durable_copy();
  for (const auto& directory : config::data_directories_of(member_of(node).options())) {
    auto found = read_directory(node, *disk, directory);
    auto is_lost = [&](const auto& entry) { return were_offline_.contains({node, entry.first}); };
    if (failed_directories_.contains({node, directory})) {
      std::erase_if(found.by_partition, is_lost);
      std::erase_if(found.log_starts, is_lost);
    }
    // A replica that has moved, or is moving, is in two directories.
    auto extent = [](const log& one) { return std::pair{one.empty() ? 0 : one.rbegin()->second.end, one.size()}; };
    for (const auto& [name, batches] : found.by_partition) {
      auto start = all.log_starts[name] = std::max(all.log_starts[name], found.log_starts[name]);
      auto& known = all.by_partition[name];
      if (extent(batches) > extent(known))
        known = batches;
      std::erase_if(known, [start](const auto& one) { return one.second.end <= start; });
    }
  }
  return all;
}

synced_logs::node_logs synced_logs::read_directory(node_id node, test::simulated_file_system& disk,
                                                   const std::string& directory) {
  node_logs found;
  auto replayed = [&](const topic_partition& name, std::string_view batch) {
    log unused;
    take(node, unused, name, 0, batch);
  };
  for (const auto& [name, stored] : durable_logs(disk, directory, replayed)) {
    found.log_starts[name] = stored.start;
    auto& into = found.by_partition[name];
    for (const auto& [base, batch] : stored.batches) {
      auto mark = mark_of(record::batch_view::parse(batch).value());
      note_copy(node, name, mark);
      if (mark.end > stored.start)
        into.emplace(base, mark);
    }
  }
  return found;
}

synced_logs::node_logs synced_logs::refresh(node_id node) {
  auto before = std::exchange(nodes_logs_[node], read_disk(node));
  auto& now = nodes_logs_[node];
  for (auto& [name, all] : before.by_partition)
    for (auto& [base, mark] : all)
      if (rots_ && mark.end > now.log_starts[name])
        now.by_partition[name].emplace(base, mark);
  return before;
}

std::string synced_logs::look_again(node_id node) {
  auto before = refresh(node);
  auto& now = nodes_logs_[node];
  for (auto& [name, all] : before.by_partition) {
    if (were_moved_.contains({node, name}))
      continue;
    auto where = place_of(name);
    for (auto& [base, mark] : all) {
      auto& there = now.by_partition[name];
      auto is_there = compacts_ ? covers(there, base) : there.contains(base);
      if (is_there || mark.end <= now.log_starts[name] || !where)
        continue;
      return where->to_string() + " at " + std::to_string(base) + " was synced on node " + std::to_string(node.value())
             + " and is not there any more; its log starts at " + std::to_string(now.log_starts[name]);
    }
  }
  return {};
}

} // namespace troupe::simulation::cluster
