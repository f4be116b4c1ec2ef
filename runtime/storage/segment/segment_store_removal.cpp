// The part of the segment store that removes files, and the checkpoint that must be durable before.
#include "runtime/storage/checkpoint_writer.hpp"
#include "runtime/storage/directories/set_aside.hpp"
#include "runtime/storage/segment/segment_files.hpp"
#include "runtime/storage/segment/segment_store.hpp"

#include <algorithm>

namespace troupe::storage {

namespace {

bool is_gone(const result<void>& removed) { return removed || removed.error().code == errc::not_found; }

} // namespace

result<std::string> segment_store::set_aside(const aside_request& request) {
  for (const auto& log : request.logs)
    close_partition(log.partition); // which frees the space that was allocated ahead
  return storage::set_aside(fs_, options_.directory, request, options_.disk_reserve_bytes);
}

void segment_store::remove_partition(const topic_partition& partition) {
  close_partition(partition);
  forget_block(partition);
  checkpoint_->erase(partition);
  directories_.erase(partition);
  removed_[partition] = ++last_removal_;
  doomed_.insert(partition);
  std::erase_if(garbage_, [&](const segment_garbage& g) { return g.partition == partition; });
  cuts_.erase(partition);
  dirty_ = true;
}

/// Until the request has succeeded, the partition counts as removed. A log without segments brings no files.
result<void> segment_store::adopt(const flush_request& request, flush_task& out) {
  auto& partition = request.partition;
  remove_partition(partition);
  std::erase_if(unlinked_, [&](const segment_garbage& g) { return g.partition == partition; });
  auto path = partition_directory(options_.directory, partition);
  if (auto made = make_directory(partition, out); !made)
    return made;
  if (auto removed = fs_.remove_all(path); !removed || request.checkpoint.segments.empty())
    return removed;
  return fs_.rename(request.adopted_from, path);
}

result<void> segment_store::write_checkpoint() {
  settle_removals();
  std::erase_if(removed_, [this](const auto& one) {
    return one.second <= forgotten_removal_ && !doomed_.contains(one.first) && !emptied_.contains(one.first.topic);
  });
  std::set<topic_partition> removed;
  for (const auto& one : removed_)
    removed.insert(removed.end(), one.first);
  if (auto written = checkpoint_->write(removed, garbage_); !written)
    return written;
  dirty_ = false;
  removable_segments_.assign(garbage_.begin(), garbage_.end());
  removable_partitions_.assign(doomed_.begin(), doomed_.end());
  trim_cuts();
  remove_garbage();
  return {};
}

std::uint64_t segment_store::checkpoint_bytes() const noexcept { return checkpoint_->size_bytes(); }

bool segment_store::remove_garbage() {
  for (auto left = options_.removals_max; left > 0;) {
    if (!removable_segments_.empty()) {
      remove_segment(removable_segments_.back());
      removable_segments_.pop_back();
      --left;
    } else if (!removable_partitions_.empty()) {
      if (flushing_.contains(removable_partitions_.back())) { // it is adopting a log
        removable_partitions_.pop_back();
      } else if (remove_some(removable_partitions_.back(), left)) {
        remove_files(removable_partitions_.back());
        removable_partitions_.pop_back();
      }
    } else {
      break;
    }
  }
  return !removable_segments_.empty() || !removable_partitions_.empty();
}

void segment_store::remove_segment(const segment_garbage& garbage) {
  if (!garbage_.contains(garbage)) // its partition was deleted meanwhile
    return;
  auto& [partition, name] = garbage;
  if (auto flush = flushing_.find(partition);
      flush != flushing_.end() && std::ranges::count(flush->second->checkpoint.segments, name, &segment_info::name) > 0)
    return; // the name is being taken again
  auto open = open_by_partition_.find(partition);
  if (open != open_by_partition_.end() && open->second->name == name)
    close_segment(open->second);
  auto index = fs_.remove(index_path(options_.directory, partition, name));
  auto log = fs_.remove(segment_path(options_.directory, partition, name));
  if (is_gone(index) && is_gone(log))
    unlinked_.push_back(garbage);
}

/// What was removed is forgotten only once it cannot come back by a power cut.
void segment_store::settle_removals() {
  std::set<std::string> directories;
  for (auto& [partition, name] : unlinked_)
    directories.insert(partition_directory(options_.directory, partition));
  for (auto& topic : emptied_)
    directories.insert(topic_directory(options_.directory, topic));
  if (!emptied_.empty())
    directories.insert(options_.directory + "/topics");
  auto is_settled = true;
  if (directories.size() > options_.sync_each_max)
    is_settled = fs_.sync_all(options_.directory).has_value();
  else
    for (auto& path : directories)
      is_settled = is_gone(fs_.sync_directory(path)) && is_settled;
  if (is_settled) {
    for (auto& garbage : unlinked_)
      garbage_.erase(garbage);
    emptied_.clear();
  }
  unlinked_.clear();
}

/// The files of a partition that is gone, one after the other: true once hardly any is left.
bool segment_store::remove_some(const topic_partition& partition, std::size_t& files_left) {
  auto directory = partition_directory(options_.directory, partition);
  auto names = fs_.list(directory);
  for (auto& name : names.value_or(std::vector<std::string>{})) {
    if (!is_gone(fs_.remove(directory + "/" + name)))
      return true; // all at once may say more
    if (--files_left == 0)
      return false;
  }
  --files_left;
  return true;
}

void segment_store::remove_files(const topic_partition& partition) {
  if (!is_gone(fs_.remove_all(partition_directory(options_.directory, partition))))
    return;
  doomed_.erase(partition);
  emptied_.insert(partition.topic);
  auto next = doomed_.lower_bound({partition.topic, partition_id{0}});
  if (next != doomed_.end() && next->topic == partition.topic)
    return;
  // The last one of the topic that was to go: perhaps the topic's directory is empty now.
  auto path = topic_directory(options_.directory, partition.topic);
  auto left = fs_.list(path);
  if (left && left->empty() && is_gone(fs_.remove_all(path)))
    topic_directories_.erase(partition.topic);
}

} // namespace troupe::storage
