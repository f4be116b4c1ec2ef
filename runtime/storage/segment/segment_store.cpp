#include "runtime/storage/segment/segment_store.hpp"

#include "runtime/storage/checkpoint_writer.hpp"
#include "runtime/storage/segment/flush_task.hpp"
#include "runtime/storage/segment/index_search.hpp"
#include "runtime/storage/segment/removal_task.hpp"
#include "runtime/storage/segment/segment_files.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <iterator>
#include <utility>

namespace troupe::storage {

namespace {

/// On XFS, a write through the page cache often takes two disk operations. From this size on, bytes are the limit.
constexpr std::uint64_t direct_write_limit_bytes = 256 * limits::kib;

/// A synced topic bypasses the journal with so little only while the disk is saturated. All other writes fill the page
/// cache for later reads.
bool is_small_bypass(const flush_request& request) {
  return request.bypassed_bytes > 0 && !request.is_cached && request.size_bytes < direct_write_limit_bytes;
}

/// Null unless the file system grants direct I/O. `log` is not direct where the kernel is not known to keep the page
/// cache coherent with direct writes, as on network and stacked file systems.
std::unique_ptr<file> reopen_direct(file_system& fs, io_scheduler& scheduler, const file& log) {
  if (!log.is_direct())
    return nullptr;
  auto opened = fs.open(log.path(), {.write = true, .direct = true});
  return opened && (*opened)->is_direct() ? scheduler.in_background(std::move(*opened)) : nullptr;
}

/// The garbage above the start of the segment that a new one follows. A truncation or a crash has left it. Recovery
/// finds segments that are newer than the checkpoint by their names, and would take these for some of them.
std::vector<segment_name> misleading_garbage(const std::set<segment_garbage>& garbage, const flush_request& request) {
  // The first write to an empty segment finishes none. The garbage below it may be what compaction has just replaced,
  // which the durable checkpoint still refers to.
  auto after = request.finished ? request.finished->name.base : request.segment.base;
  std::vector<segment_name> names;
  for (auto one = garbage.lower_bound({request.partition, after + 1});
       one != garbage.end() && one->partition == request.partition; ++one)
    if (one->segment.revision == 0 && one->segment != request.segment)
      names.push_back(one->segment);
  return names;
}

bool writes_to_segment(const flush_request& request) { return request.creates_segment || !request.batches.empty(); }

} // namespace

segment_store::segment_store(file_system& fs, segment_store_options options, const checkpoint& known)
    : fs_(fs), options_(std::move(options)), checkpoint_(std::make_unique<checkpoint_writer>(fs, options_)),
      doomed_(known.removed), garbage_(known.garbage) {
  CHECK(options_.open_files_max > 0 && is_whole_blocks(options_.write_size_bytes) && options_.write_size_bytes > 0);
  for (const auto& name : known.removed)
    removed_.emplace(name, first_removal);
  for (auto& [name, state] : known.partitions) {
    checkpoint_->update(name, state);
    for (auto& segment : state.segments)
      garbage_.erase({name, segment.name()});
  }
  dirty_ = !doomed_.empty() || !garbage_.empty(); // an earlier life may have left their files
}

segment_store::~segment_store() = default;

std::vector<result<flush_result>> segment_store::flush(std::span<const flush_request> requests) {
  std::vector<result<flush_result>> results;
  for (auto next = requests.begin(); next != requests.end();) {
    auto task = begin_flush();
    do
      add(*task, *next++);
    while (next != requests.end() && can_add(*task, next->partition));
    task->run();
    std::ranges::move(end_flush(*task), std::back_inserter(results));
  }
  return results;
}

std::shared_ptr<flush_task> segment_store::begin_flush() { return std::make_shared<flush_task>(fs_, options_); }

bool segment_store::can_add(const flush_task& task, const topic_partition& partition) const {
  return task.flushes.size() < options_.open_files_max && !flushing_.contains(partition);
}

void segment_store::add(flush_task& task, flush_request request) {
  CHECK(can_add(task, request.partition));
  task.flushes.push_back({std::move(request)});
  auto& added = task.flushes.back();
  flushing_.emplace(added.request.partition, &added.request);
  added.outcome = prepare(added.request, task);
}

std::vector<result<flush_result>> segment_store::end_flush(flush_task& task) {
  std::vector<result<flush_result>> results;
  results.reserve(task.flushes.size());
  for (auto& [request, log, outcome, is_written, direct_log] : task.flushes) {
    flushing_.erase(request.partition);
    direct_log.reset();
    if (is_written) {
      auto& target = *open_by_partition_.at(request.partition);
      target.end = request.position + request.size_bytes;
      target.allocated = std::max(target.allocated, whole_blocks(target.end));
      written_bytes_ += whole_blocks(request.position % block_size_bytes + request.size_bytes);
      if (!outcome)
        close_partition(request.partition);
    }
    if (outcome)
      note(request);
    results.push_back(outcome ? result<flush_result>{flush_result{request.partition, request.checkpoint.flushed_end}}
                              : std::unexpected{outcome.error()});
  }
  return results;
}

result<void> segment_store::prepare(const flush_request& request, flush_task& out) {
  if (!request.adopted_from.empty())
    return adopt(request, out);
  if (removed_.contains(request.partition))
    return fail(errc::unknown_topic_or_partition, request.partition.to_string() + " was deleted");
  await_removal_of_names(request);
  if (request.finished)
    finish(request.partition, *request.finished);
  if (request.compacted)
    if (auto named = name_compacted(request.partition, *request.compacted, out); !named)
      return named;
  if (!writes_to_segment(request))
    return {};
  if (request.creates_segment) {
    // The flush syncs the directory, so they are gone before the journal can refer to the new segment.
    for (auto name : misleading_garbage(garbage_, request))
      if (auto removed = fs_.remove(segment_path(options_.directory, request.partition, name)); !is_gone(removed))
        return removed;
    if (request.size_bytes > 0) // first, because a new file or directory may draw on the reserve
      if (auto room = check_room(fs_, options_.directory, request.size_bytes, options_.disk_reserve_bytes); !room)
        return room;
    if (auto made = make_directory(request.partition, out); !made)
      return made;
    out.directories.insert(partition_directory(options_.directory, request.partition));
  }
  auto target = open(request);
  if (!target)
    return fail(std::move(target));
  auto block = last_block(**target, request);
  if (!block)
    return fail(std::move(block));
  if (auto room = make_room(**target, request.position + request.size_bytes); !room)
    return room;
  auto& added = out.flushes.back();
  added.log = (*target)->log.get();
  if (is_small_bypass(request))
    added.direct_log = reopen_direct(fs_, *options_.scheduler, *added.log);
  out.queue.add(added.direct_log ? *added.direct_log : *added.log, request.position - block->size(), *block,
                request.batches, added.outcome);
  return {};
}

result<void> segment_store::make_directory(const topic_partition& partition, flush_task& out) {
  if (directories_.contains(partition))
    return {};
  auto topic = topic_directory(options_.directory, partition.topic);
  if (!topic_directories_.contains(partition.topic) && !out.directories.contains(topic)) {
    auto topics = options_.directory + "/topics";
    if (auto made = fs_.make_directory(topics); !made)
      return made;
    if (auto made = fs_.make_directory(topic); !made)
      return made;
    out.directories.insert(options_.directory);
    out.directories.insert(topics);
  }
  if (auto made = fs_.make_directory(partition_directory(options_.directory, partition)); !made)
    return made;
  out.directories.insert(topic);
  return {};
}

/// A segment that a task is writing stays open, even beyond the limit.
void segment_store::evict_for_another() {
  for (auto kept = open_.end(); open_.size() >= options_.open_files_max && kept != open_.begin();) {
    if (auto oldest = std::prev(kept); flushing_.contains(oldest->partition)) {
      kept = oldest;
    } else {
      close_segment(oldest);
      ++evictions_;
    }
  }
}

result<segment_store::open_segment*> segment_store::open(const flush_request& request) {
  auto known = open_by_partition_.find(request.partition);
  if (known != open_by_partition_.end()) {
    if (known->second->name == request.segment) {
      open_.splice(open_.begin(), open_, known->second);
      return &open_.front();
    }
    close_segment(known->second);
  }
  auto evictions = evictions_;
  evict_for_another();
  auto path = segment_path(options_.directory, request.partition, request.segment);
  if (request.creates_segment && garbage_.contains({request.partition, request.segment})) // it may have been set aside
    static_cast<void>(fs_.remove(path));
  auto opened = fs_.open(path, {.create = request.creates_segment, .write = true, .direct = true, .fills_cache = true});
  if (!opened && opened.error() == errc::not_found) { // its directory may be gone too
    directories_.erase(request.partition);
    topic_directories_.erase(request.partition.topic);
  }
  if (!opened)
    return fail(std::move(opened));
  auto size = (*opened)->size();
  if (!size)
    return fail(std::move(size));
  if (*size < request.position)
    return fail(errc::corrupt, path + " ends at " + std::to_string(*size) + ", it should have "
                                   + std::to_string(request.position) + " bytes");
  if (*size > whole_blocks(request.position)) {
    // Room that was made ahead, or a write that nobody waited for any more. It must not look like data one day.
    if (auto cut = (*opened)->truncate(request.position); !cut)
      return fail(std::move(cut));
    size = request.position;
  }
  if (!request.creates_segment)
    if (auto trimmed = trim_index(request); !trimmed)
      return fail(std::move(trimmed));
  open_.push_front({request.partition, request.segment, options_.scheduler->in_background(std::move(*opened)), *size,
                    request.position, evictions});
  open_by_partition_[request.partition] = open_.begin();
  return &open_.front();
}

/// What the index has of a write that nobody waited for any more would lead into the middle of what comes there next.
result<void> segment_store::trim_index(const flush_request& request) {
  auto kept = blocks_.find(request.partition);
  if (kept != blocks_.end() && kept->second.name == request.segment && kept->second.end == request.position)
    return {}; // written by this store
  auto path = index_path(options_.directory, request.partition, request.segment);
  auto trimmed = truncate_index(fs_, path, request.position) ? result<void>{} : fs_.remove(path);
  return !trimmed && trimmed.error() == errc::not_found ? result<void>{} : trimmed;
}

result<std::string> segment_store::last_block(const open_segment& target, const flush_request& request) {
  auto size = static_cast<std::size_t>(request.position % block_size_bytes);
  if (size == 0)
    return std::string{};
  auto kept = blocks_.find(request.partition);
  if (kept != blocks_.end() && kept->second.name == request.segment && kept->second.end == request.position)
    return kept->second.data;
  buffer_.clear();
  auto* to = buffer_.extend(block_size_bytes);
  auto got = target.log->read_at(request.position - size, to, block_size_bytes);
  if (!got && got.error() == errc::io_error) // nothing was written, so only this segment is affected
    return fail(errc::corrupt, got.error().message());
  if (!got)
    return fail(std::move(got));
  if (*got < size)
    return fail(errc::corrupt, target.log->path() + " ends at " + std::to_string(request.position - size + *got)
                                   + ", it should have " + std::to_string(request.position) + " bytes");
  // Kept even beyond the limit: should the write fail, the file's block may be lost.
  forget_block(request.partition);
  blocks_size_bytes_ += size;
  return blocks_
      .insert_or_assign(request.partition, partial_block{request.segment, request.position, std::string{to, size}})
      .first->second.data;
}

/// Large segments grow in steps, so that their blocks lie together; small ones (there may be thousands) don't. Nor
/// does any while segments are evicted, because each eviction gives the space back.
result<void> segment_store::make_room(open_segment& target, std::uint64_t end) {
  auto has_evicted = std::exchange(target.evictions, evictions_) != evictions_;
  if (end <= target.allocated)
    return {};
  auto room_for = [&](std::uint64_t size) {
    return check_room(fs_, options_.directory, size - target.allocated, options_.disk_reserve_bytes);
  };
  if (auto room = room_for(whole_blocks(end)); !room)
    return room;
  if (end < limits::mib || has_evicted)
    return {};
  auto ahead = std::clamp<std::uint64_t>(end / 4, limits::mib, options_.preallocate_max_bytes);
  auto size = whole_blocks(end + ahead);
  if (!room_for(size + 4 * options_.disk_reserve_bytes)) // the journal and other replicas need the last space
    return {};
  if (auto made = target.log->allocate(size); made)
    target.allocated = size;
  else if (made.error().code != errc::no_space) // what is needed now may still fit
    return made;
  return {};
}

/// Only padding is cut, so that a failure leaves the segment as good as it was.
void segment_store::finish(const topic_partition& partition, const finished_segment& segment) {
  auto open = open_by_partition_.find(partition);
  if (open != open_by_partition_.end() && open->second->name == segment.name) {
    open->second->end = segment.size_bytes;
    static_cast<void>(open->second->log->truncate(segment.size_bytes));
    open->second->allocated = segment.size_bytes;
    close_segment(open->second);
    return;
  }
  auto log = fs_.open(segment_path(options_.directory, partition, segment.name), {.write = true, .direct = true});
  if (!log)
    return;
  if (auto size = (*log)->size(); size && *size > segment.size_bytes)
    static_cast<void>((*log)->truncate(segment.size_bytes));
}

void segment_store::note(const flush_request& request) {
  checkpoint_->update(request.partition, request.checkpoint, request.changes);
  dirty_ = true;
  if (request.creates_segment && request.adopted_from.empty()) {
    directories_.insert(request.partition);
    topic_directories_.insert(request.partition.topic);
  }
  if (!request.adopted_from.empty()) {
    removed_.erase(request.partition);
    doomed_.erase(request.partition);
    std::erase(removable_partitions_, request.partition);
  }
  keep_last_block(request);
  for (auto& name : request.removed)
    garbage_.insert({request.partition, name});
  if (request.compacted)
    find_leftovers(request.partition);
  for (auto& segment : request.checkpoint.segments) {
    segment_garbage known{request.partition, segment.name()};
    if (garbage_.erase(known) > 0) // the name was taken again, so it needs another checkpoint before a removal
      std::erase(removable_segments_, known);
  }
}

void segment_store::keep_last_block(const flush_request& request) {
  if (request.batches.empty())
    return;
  auto end = request.position + request.size_bytes;
  auto missing = static_cast<std::size_t>(end % block_size_bytes);
  std::string data;
  data.reserve(missing);
  for (auto it = request.batches.rbegin(); it != request.batches.rend() && missing > 0; ++it) {
    auto part = it->view().substr(it->size() - std::min(missing, it->size()));
    data.insert(0, part);
    missing -= part.size();
  }
  auto before = blocks_.find(request.partition);
  if (missing > 0) { // all of this flush lies in the block that another one began
    if (before == blocks_.end() || before->second.end != request.position || before->second.name != request.segment)
      return forget_block(request.partition);
    data.insert(0, before->second.data);
  }
  forget_block(request.partition);
  if (data.empty() || blocks_size_bytes_ + data.size() > options_.last_blocks_bytes)
    return;
  blocks_size_bytes_ += data.size();
  blocks_[request.partition] = {request.segment, end, std::move(data)};
}

void segment_store::forget_block(const topic_partition& partition) {
  auto found = blocks_.find(partition);
  if (found == blocks_.end())
    return;
  blocks_size_bytes_ -= found->second.data.size();
  blocks_.erase(found);
}

void segment_store::close_segment(open_list::iterator which) {
  if (which->allocated > whole_blocks(which->end))
    static_cast<void>(which->log->truncate(which->end));
  open_by_partition_.erase(which->partition);
  open_.erase(which);
}

void segment_store::close_partition(const topic_partition& partition) {
  auto open = open_by_partition_.find(partition);
  if (open != open_by_partition_.end())
    close_segment(open->second);
}

void segment_store::close() {
  for (auto& segment : open_)
    if (segment.allocated > segment.end)
      static_cast<void>(segment.log->truncate(segment.end));
  open_by_partition_.clear();
  open_.clear();
}

} // namespace troupe::storage
