// The part of the segment store that removes files, and the checkpoint that must be durable before.
#include "runtime/storage/checkpoint_writer.hpp"
#include "runtime/storage/directories/set_aside.hpp"
#include "runtime/storage/segment/removal_task.hpp"
#include "runtime/storage/segment/segment_files.hpp"
#include "runtime/storage/segment/segment_store.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

result<std::string> segment_store::set_aside(const aside_request& request) {
  for (const auto& log : request.logs) {
    await_removal_of(log.partition);
    close_partition(log.partition); // which frees the space that was allocated ahead
  }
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
  await_removal_of(partition);
  remove_partition(partition);
  auto path = partition_directory(options_.directory, partition);
  if (auto made = make_directory(partition, out); !made)
    return made;
  if (auto removed = fs_.remove_all(path); !removed || request.checkpoint.segments.empty())
    return removed;
  return fs_.rename(request.adopted_from, path);
}

result<void> segment_store::write_checkpoint() {
  auto written = commit_checkpoint();
  if (written)
    remove_garbage();
  return written;
}

result<void> segment_store::commit_checkpoint() {
  if (removal_ && removal_->has_run())
    end_removal();
  // A removal is forgotten only once a power cut cannot bring its topic's directory back.
  if (!emptied_.empty() && is_gone(fs_.sync_directory(options_.directory + "/topics")))
    emptied_.clear();
  std::erase_if(removed_, [this](const auto& one) {
    return one.second <= forgotten_removal_ && !doomed_.contains(one.first) && !emptied_.contains(one.first.topic);
  });
  std::set<topic_partition> removed;
  for (const auto& one : removed_)
    removed.insert(removed.end(), one.first);
  if (auto written = checkpoint_->write(removed, garbage_); !written)
    return written;
  dirty_ = false;
  has_failed_removal_ = false;
  removable_segments_.assign(garbage_.begin(), garbage_.end());
  if (removal_) // once it has ended, a new segment may take one of these names
    for (const auto& target : removal_->segments)
      std::erase(removable_segments_, target.name);
  removable_partitions_.assign(doomed_.begin(), doomed_.end());
  trim_cuts();
  return {};
}

std::uint64_t segment_store::checkpoint_bytes() const noexcept { return checkpoint_->size_bytes(); }

bool segment_store::remove_garbage() {
  end_removal();
  if (begin_removal())
    end_removal();
  return has_removable_files();
}

std::shared_ptr<removal_task> segment_store::begin_removal() {
  if (removal_ && !removal_->has_run())
    return nullptr;
  end_removal();
  if (!has_removable_files())
    return nullptr;
  auto task = std::make_shared<removal_task>(fs_, options_.directory, options_.removals_max);
  auto has_room = [&] { return task->segments.size() + task->partitions.size() < options_.removals_max; };
  for (; has_room() && !removable_segments_.empty(); removable_segments_.pop_back()) {
    const auto& garbage = removable_segments_.back();
    if (!may_remove(garbage))
      continue;
    auto open = open_by_partition_.find(garbage.partition);
    if (open != open_by_partition_.end() && open->second->name == garbage.segment)
      close_segment(open->second); // an open file would keep its space
    task->segments.push_back({garbage});
  }
  for (; has_room() && !removable_partitions_.empty(); removable_partitions_.pop_back()) {
    const auto& partition = removable_partitions_.back();
    // Any other flush of a deleted partition has been refused. It brings no checkpoint that would list the files again.
    auto flush = flushing_.find(partition);
    auto is_adopting = flush != flushing_.end() && !flush->second->adopted_from.empty();
    if (doomed_.contains(partition) && !is_adopting)
      task->partitions.push_back({partition});
  }
  if (!task->segments.empty() || !task->partitions.empty())
    removal_ = std::move(task);
  return removal_;
}

/// Not if the name has been taken again since the checkpoint, or if a running flush is taking it.
bool segment_store::may_remove(const segment_garbage& garbage) const {
  auto flush = flushing_.find(garbage.partition);
  auto is_being_taken =
      flush != flushing_.end()
      && std::ranges::count(flush->second->checkpoint.segments, garbage.segment, &segment_info::name) > 0;
  return garbage_.contains(garbage) && !is_being_taken;
}

void segment_store::end_removal() {
  using progress = removal_task::progress;
  auto task = std::exchange(removal_, nullptr);
  if (!task)
    return;
  task->run();
  if (task->thrown)
    std::rethrow_exception(task->thrown);
  for (const auto& [garbage, outcome] : task->segments)
    if (outcome == progress::removed)
      garbage_.erase(garbage);
    else
      has_failed_removal_ = true;
  for (const auto& [partition, outcome] : task->partitions) {
    if (outcome == progress::removed)
      note_removed(partition);
    else if (outcome == progress::unfinished)
      removable_partitions_.push_back(partition);
    else
      has_failed_removal_ = true;
  }
}

void segment_store::await_removal_of(const topic_partition& partition) {
  if (removal_ && removal_->removes_files_of(partition))
    end_removal();
}

/// After a truncation, a new segment can have the name of one that is being removed.
void segment_store::await_removal_of_names(const flush_request& request) {
  auto is_being_removed = [&](const segment_info& segment) {
    return removal_->removes_segment(request.partition, segment.name());
  };
  if (removal_ && removal_->removes_files_of(request.partition)
      && std::ranges::any_of(request.checkpoint.segments, is_being_removed))
    end_removal();
}

/// The topic's directory is removed here, so that this cannot happen while a flush creates a partition in it.
void segment_store::note_removed(const topic_partition& partition) {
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
