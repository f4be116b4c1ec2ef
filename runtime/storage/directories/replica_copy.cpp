#include "runtime/storage/directories/replica_copy.hpp"

#include "runtime/storage/segment/segment_files.hpp"
#include "runtime/storage/segment/segment_store.hpp"

#include <algorithm>

namespace troupe::storage {

std::string staging_root(const std::string& directory) { return directory + "/future"; }

std::uint64_t replica_copy::copied_bytes() const {
  std::uint64_t total = 0;
  for (const auto& [name, size_bytes] : copied_)
    total += size_bytes;
  return total;
}

result<std::uint64_t> replica_copy::step(std::size_t size_bytes) {
  if (pending_.empty())
    if (auto begun = begin_pass(); !begun)
      return fail(std::move(begun));
  auto copied = pending_.empty() ? result<std::uint64_t>{0} : copy_next(size_bytes);
  if (!copied && copied.error() == errc::not_found && missing_ != pending_.back().name()) {
    missing_ = pending_.back().name(); // retention or compaction was faster
    pending_.clear();
    return 0;
  }
  pass_bytes_ += copied.value_or(0);
  has_caught_up_ = copied && pending_.empty() && pass_bytes_ <= step_max_bytes;
  if (pending_.empty())
    buffer_ = aligned_buffer{};
  return copied;
}

result<void> replica_copy::begin_pass() {
  auto known = load_checkpoint(fs_, options_.source, &options_.partition);
  if (!known)
    return fail(std::move(known));
  return aim_at(known->state.partitions[options_.partition]);
}

result<void> replica_copy::aim_at(const partition_checkpoint& wanted) {
  pass_bytes_ = 0;
  pass_end_ = wanted.flushed_end;
  pending_.clear();
  for (auto segment = wanted.segments.rbegin(); segment != wanted.segments.rend(); ++segment)
    if (auto has = copied_.find(segment->name()); has == copied_.end() || has->second != segment->size_bytes)
      pending_.push_back(*segment);
  return fs_.make_directories(partition_directory(options_.staging, options_.partition)).and_then([&] {
    return remove_others(wanted.segments);
  });
}

result<void> replica_copy::remove_others(const std::vector<segment_info>& kept) {
  std::set<segment_name> names;
  for (const auto& segment : kept)
    names.insert(segment.name());
  for (auto has = copied_.begin(); has != copied_.end();) {
    if (names.contains(has->first)) {
      ++has;
      continue;
    }
    for (auto* path_of : {&segment_path, &index_path})
      if (auto gone = fs_.remove(path_of(options_.staging, options_.partition, has->first));
          !gone && gone.error() != errc::not_found)
        return gone;
    has = copied_.erase(has);
  }
  return {};
}

result<std::uint64_t> replica_copy::copy_next(std::size_t size_bytes) {
  auto segment = pending_.back();
  auto has = copied_.find(segment.name());
  auto done = has == copied_.end() || has->second > segment.size_bytes ? 0 : has->second;
  auto from = done - done % block_size_bytes;
  auto end = std::min<std::uint64_t>(segment.size_bytes, from + whole_blocks(std::min(size_bytes, step_max_bytes)));
  auto copied = copy_range(segment, from, end);
  if (!copied)
    return copied;
  copied_[segment.name()] = end;
  if (end < segment.size_bytes)
    return copied;
  if (auto indexed = copy_index(segment.name()); !indexed)
    return fail(std::move(indexed));
  pending_.pop_back();
  copied_end_ = pending_.empty() ? pass_end_ : pending_.back().base;
  return copied;
}

/// With direct I/O, like the flusher: the page cache could hold an older state of the last block.
result<std::uint64_t> replica_copy::copy_range(const segment_info& segment, std::uint64_t from, std::uint64_t end) {
  auto source = fs_.open(segment_path(options_.source, options_.partition, segment.name()), {.direct = true});
  if (!source)
    return fail(std::move(source));
  auto size = static_cast<std::size_t>(end - from);
  buffer_.clear();
  auto reader = options_.source_scheduler->in_background(std::move(*source));
  auto got = reader->read_at(from, buffer_.extend(whole_blocks(size + 1)), whole_blocks(size));
  if (!got)
    return fail(std::move(got));
  if (*got < size)
    return fail(errc::corrupt, reader->path() + " is shorter than " + std::to_string(end) + " bytes");
  buffer_.shrink_to(size);
  buffer_.pad();
  auto target = check_room(fs_, options_.staging, size, options_.disk_reserve_bytes).and_then([&] {
    return fs_.open(segment_path(options_.staging, options_.partition, segment.name()),
                    {.create = true, .write = true, .direct = true});
  });
  if (!target)
    return fail(std::move(target));
  auto writer = options_.target_scheduler->in_background(std::move(*target));
  auto written = size == 0 ? result<void>{} : writer->write_at(from, buffer_.view());
  if (written && end == segment.size_bytes)
    written = writer->truncate(end);
  return written.and_then([&] { return writer->sync(); }).transform([&] { return std::uint64_t{size}; });
}

/// Readers rebuild an index that is missing.
result<void> replica_copy::copy_index(segment_name name) {
  constexpr std::size_t index_max_bytes = 16 * limits::mib;
  auto entries = read_file(fs_, index_path(options_.source, options_.partition, name), index_max_bytes);
  auto path = index_path(options_.staging, options_.partition, name);
  if (entries)
    return write_file_atomically(fs_, path, *entries);
  auto gone = fs_.remove(path);
  return !gone && gone.error() == errc::not_found ? result<void>{} : gone;
}

result<partition_checkpoint> replica_copy::finish(recovered_partition source, const log_options& options,
                                                  timestamp_ms now) {
  if (source.begins_at)
    return fail(errc::busy, "the log is being truncated");
  if (auto aimed = aim_at(source.checkpoint); !aimed)
    return fail(std::move(aimed));
  while (!pending_.empty())
    if (auto copied = copy_next(step_max_bytes); !copied)
      return fail(std::move(copied));
  buffer_ = aligned_buffer{};
  auto state = write_tail(std::move(source), options, now);
  if (!state)
    return state;
  return remove_others(state->segments)
      .and_then([&] { return fs_.sync_directory(partition_directory(options_.staging, options_.partition)); })
      .transform([&] { return std::move(*state); });
}

result<partition_checkpoint> replica_copy::write_tail(recovered_partition source, const log_options& options,
                                                      timestamp_ms now) {
  auto state = source.checkpoint;
  auto with_whole_states = options;
  with_whole_states.reports_changes = false;
  partition_log log{options_.partition, with_whole_states, std::move(source)};
  log.settle(std::clamp(state.settled, log.log_start(), log.log_end()));
  segment_store_options staged;
  staged.directory = options_.staging;
  segment_store store{fs_, std::move(staged), {}};
  while (auto order = log.next_flush(now, true)) {
    auto done = std::move(store.flush({&*order, 1}).front());
    if (!done)
      return fail(std::move(done));
    log.on_flushed(done);
    state = std::move(order->checkpoint);
  }
  store.close();
  return state;
}

} // namespace troupe::storage
