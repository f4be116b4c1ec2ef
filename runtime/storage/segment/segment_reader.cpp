#include "runtime/storage/segment/segment_reader.hpp"

#include "runtime/base/file_range.hpp"
#include "runtime/storage/log/consumer_view.hpp"
#include "runtime/storage/segment/header_run.hpp"
#include "runtime/storage/segment/index_search.hpp"
#include "runtime/storage/segment/range_source.hpp"
#include "runtime/storage/segment/read_history.hpp"
#include "runtime/storage/segment/segment_files.hpp"
#include "runtime/storage/segment/segment_verification.hpp"
#include "runtime/storage/segment/segment_walk.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

/// Of a segment's index, entries nearer to each other than this are not kept in memory.
constexpr std::uint64_t index_spacing_bytes = 32 * limits::kib;
/// How many chunks a segment may have between two index entries.
constexpr std::uint64_t gap_chunks_max = 32;
/// Smaller reads go through the page cache, where prefetching turns them into large requests to the disk.
constexpr std::uint64_t direct_min_bytes = 256 * limits::kib;
/// The buffer for direct reads gets this fraction of the reader's memory, so a small budget gets no huge page.
constexpr std::size_t staging_share = 8;

/// Whether a batch in [begin, end) begins too far from `begin`. One large batch needs no entries inside it.
bool is_gap_too_long(segment_source& source, std::uint64_t begin, std::uint64_t end, std::size_t chunk_size) {
  auto reach = begin + gap_chunks_max * chunk_size;
  if (end <= reach)
    return false;
  while (begin <= reach) {
    auto size = source.batch_size_at(begin);
    if (size == 0)
      return true;
    begin += size;
  }
  return begin < end;
}

/// How large the next batch of a read may be.
std::size_t room_for_next(const segment_read& order, const segment_batches& out) {
  if (out.size_bytes == 0 && order.at_least_one)
    return std::max(order.max_bytes, order.first_batch_max_bytes);
  return order.max_bytes - std::min(order.max_bytes, out.size_bytes);
}

/// A batch is not loaded only to find that it does not fit. The first one is, unless it is large: its size may be
/// corrupt, or it may be hidden.
bool is_worth_loading(std::size_t size, const segment_read& order, const segment_batches& out) {
  auto first_max = out.size_bytes == 0 ? std::min(order.first_batch_max_bytes, limits::batch_max_bytes) : 0;
  return size <= std::max({room_for_next(order, out), first_max, limits::batch_header_size_bytes});
}

/// How many more bytes of a segment the read can return, apart from a first batch of any size.
std::uint64_t bytes_left(const segment_read& order, const segment_extent& extent, const segment_batches& out) {
  return std::min<std::uint64_t>(order.max_bytes - std::min(order.max_bytes, out.size_bytes), extent.size_bytes);
}

/// The read ends at most one batch before it is full, unless it reaches its limit first.
std::uint64_t likely_bytes(const segment_read& order, const segment_extent& extent, const segment_batches& out,
                           std::uint64_t largest_batch_bytes) {
  auto left = bytes_left(order, extent, out);
  if (largest_batch_bytes > left / 32) // a smaller batch costs less than another system call
    left -= std::min(left, largest_batch_bytes);
  return order.limit < extent.end ? std::min(left, estimated_bytes(extent, out.next, order.limit)) : left;
}

std::vector<index_entry> thinned(const std::vector<index_entry>& entries) {
  std::vector<index_entry> kept;
  for (auto& entry : entries)
    if (kept.empty() || entry.position - kept.back().position >= index_spacing_bytes)
      kept.push_back(entry);
  return kept;
}

} // namespace

bool lacks_entries(chunk_source& source, const std::vector<index_entry>& entries, std::size_t chunk_size) {
  std::uint64_t before = 0;
  for (auto& entry : entries)
    if (is_gap_too_long(source, std::exchange(before, entry.position), entry.position, chunk_size))
      return true;
  return is_gap_too_long(source, before, source.size(), chunk_size);
}

struct segment_reader::open_segment {
  segment_key key;
  std::shared_ptr<file> log;
  std::vector<index_entry> index;  // thinned; loaded only if the file could not be searched
  std::uint64_t indexed_bytes = 0; // the segment's size when the index was loaded; 0: it is not
  std::uint64_t direct_end = 0;    // of the batches that were read directly
  bool is_shared = false;          // some of those were asked for again

  void unload_index() {
    index = std::vector<index_entry>{};
    indexed_bytes = 0;
  }
};

segment_reader::segment_reader(file_system& fs, segment_reader_options options,
                               std::function<void(const std::string&)> on_damage)
    : fs_(fs), options_(std::move(options)), on_damage_(std::move(on_damage)),
      history_(std::make_unique<read_history>(options_.cache_bytes, options_.chunk_size_bytes)) {
  CHECK(options_.chunk_size_bytes > 0 && is_whole_blocks(options_.chunk_size_bytes), "chunks are whole blocks");
  CHECK(options_.open_segments_max > 0);
}

segment_reader::~segment_reader() = default;

void segment_reader::report(const std::string& sentence) const {
  if (on_damage_)
    on_damage_(sentence);
}

result<segment_reader::open_segment*> segment_reader::open(const topic_partition& partition,
                                                           const segment_extent& extent) {
  segment_key key{partition, extent.name()};
  if (auto known = by_key_.find(key); known != by_key_.end()) {
    open_.splice(open_.begin(), open_, known->second);
  } else {
    auto log = fs_.open(segment_path(options_.directory, partition, extent.name()), {.no_read_ahead = true});
    if (!log)
      return fail(std::move(log));
    if (open_.size() >= options_.open_segments_max) {
      by_key_.erase(open_.back().key);
      open_.pop_back();
    }
    open_.push_front({key, options_.scheduler->in_background(std::move(*log)), {}, 0});
    by_key_[key] = open_.begin();
  }
  return &open_.front();
}

std::uint64_t segment_reader::cached_bytes() const noexcept {
  auto total = history_->size_bytes() + staging_.capacity();
  for (const auto& segment : open_)
    total += segment.index.capacity() * sizeof(index_entry);
  return total;
}

/// The last index entry that satisfies `precedes`. The whole index is loaded only if the search meets a fault.
result<index_entry> segment_reader::find_start(open_segment& segment, const segment_extent& extent,
                                               range_source& source, const index_predicate& precedes) {
  const index_range whole{{extent.base, 0, no_timestamp}, extent.size_bytes};
  if (extent.size_bytes > segment.indexed_bytes + options_.chunk_size_bytes)
    segment.unload_index();
  if (segment.indexed_bytes == 0) {
    auto path = index_path(options_.directory, segment.key.first, extent.name());
    auto found = search_index(fs_, path, whole, precedes, read_bytes_);
    if (found && !is_gap_too_long(source, found->first.position, found->end, options_.chunk_size_bytes)
        && source.agrees_with(found->first))
      return found->first;
    if (cached_bytes() > options_.cache_bytes / 2)
      std::ranges::for_each(open_, &open_segment::unload_index);
    if (auto loaded = load_index(segment, extent); !loaded)
      return fail(std::move(loaded));
  }
  return search_index(segment.index, whole, precedes).first;
}

result<void> segment_reader::load_index(open_segment& segment, const segment_extent& extent) {
  auto path = index_path(options_.directory, segment.key.first, extent.name());
  auto file = read_file(fs_, path, index_max_bytes);
  if (!file && file.error() != errc::not_found && file.error() != errc::io_error)
    return fail(std::move(file));
  read_bytes_ += file ? file->size() : 0;
  auto decoded = decode_index(file ? std::string_view{*file} : std::string_view{}, extent.size_bytes);
  for (auto& damage : decoded.damage)
    report(path + " at " + std::to_string(damage.position) + ": " + damage.sentence + "; the index is rebuilt");
  // Entries that were not synced may be missing after a crash; if they are many, walking over the gap takes too long.
  sequential_source headers{*segment.log, options_.chunk_size_bytes, extent.size_bytes};
  auto is_short = lacks_entries(headers, decoded.entries, options_.chunk_size_bytes);
  if (!file)
    report(path + (file.error() == errc::not_found ? " is missing" : " is unreadable") + "; the index is rebuilt");
  else if (is_short && decoded.damage.empty())
    report(path + ": entries are missing; the index is rebuilt");
  segment.index = thinned(decoded.entries);
  segment.indexed_bytes = extent.size_bytes;
  if (!file || is_short || !decoded.damage.empty())
    return rebuild_index(segment, extent);
  return {};
}

// It serves from memory if the file can't be replaced.
result<void> segment_reader::rebuild_index(open_segment& segment, const segment_extent& extent) {
  return make_index(*segment.log, extent).transform([&](std::vector<index_entry> entries) {
    segment.index = std::move(entries);
    static_cast<void>(store_index(segment.key, segment.index));
  });
}

result<segment_findings> segment_reader::verify(const segment_check& check) {
  if (check.what != segment_check::kind::index)
    return verify_segments(fs_, options_, check);
  return replace_index(check.partition, check.segments.front()).transform([] { return segment_findings{}; });
}

result<void> segment_reader::replace_index(const topic_partition& partition, const segment_extent& extent) {
  forget(partition);
  auto log = fs_.open(segment_path(options_.directory, partition, extent.name()), {.direct = true});
  if (!log)
    return fail(std::move(log));
  return make_index(*options_.scheduler->in_background(std::move(*log)), extent).and_then([&](const auto& entries) {
    return store_index({partition, extent.name()}, entries);
  });
}

// The flusher may append meanwhile: what is lost so is walked over. It may also remove the segment.
result<void> segment_reader::store_index(const segment_key& key, const std::vector<index_entry>& entries) {
  std::string encoded;
  for (auto& entry : entries)
    encode_index_entry(entry, encoded);
  auto path = index_path(options_.directory, key.first, key.second);
  auto written = write_file_atomically(fs_, path, encoded);
  if (written && !fs_.exists(segment_path(options_.directory, key.first, key.second)).value_or(true))
    return fs_.remove(path);
  return written;
}

result<std::vector<index_entry>> segment_reader::make_index(const file& log, const segment_extent& extent) const {
  sequential_source from{log, options_.chunk_size_bytes, extent.size_bytes};
  std::vector<epoch_start> no_epochs;
  segment_walk walk{from, no_epochs, 0, extent.base, extent.end};
  std::vector<index_entry> entries;
  auto newest = no_timestamp;
  while (true) {
    auto batch = walk.next();
    if (!batch)
      return fail(std::move(batch));
    if (walk.damaged())
      newest = unknown_timestamp;
    if (!*batch)
      break;
    auto& [position, view, data] = **batch;
    if (entries.empty() || position - entries.back().position >= index_spacing_bytes)
      entries.push_back({view.base_offset(), position, newest});
    newest = std::max(newest, view.max_timestamp());
  }
  return entries;
}

bool segment_reader::read_ahead() {
  auto step = history_->take_prefetch();
  if (auto segment = step ? by_key_.find(step->segment) : by_key_.end(); step && segment != by_key_.end())
    segment->second->log->prefetch(step->begin, step->end - step->begin);
  return step.has_value();
}

void segment_reader::forget(const topic_partition& partition) {
  history_->forget(partition);
  auto it = by_key_.lower_bound({partition, segment_name{}});
  while (it != by_key_.end() && it->first.first == partition) {
    open_.erase(it->second);
    it = by_key_.erase(it);
  }
}

result<segment_batches> segment_reader::read(const segment_read& order) {
  rot_.reset();
  segment_batches out;
  out.next = order.from;
  for (auto& extent : order.segments) {
    if (extent.end <= out.next)
      continue;
    if (auto done = read_segment(order, extent, out); !done) {
      auto failure = note_failure(order.partition, extent, out.next, done.error());
      if (!out.batches.empty())
        return out;
      return failure;
    }
    if (out.next < extent.end) // full, or at the limit
      break;
  }
  return out;
}

result<void> segment_reader::read_segment(const segment_read& order, const segment_extent& extent,
                                          segment_batches& out) {
  if (extent.size_bytes == 0) {
    out.next = std::max(out.next, extent.end);
    return {};
  }
  auto opened = open(order.partition, extent);
  if (!opened)
    return fail(std::move(opened));
  auto& segment = **opened;
  if (order.allows_file_ranges && take_file_range(order, extent, segment, out))
    return {};
  auto cursor = history_->find(segment.key, out.next);
  auto direct = cursor ? open_if_cold(segment, cursor->position,
                                      std::min(bytes_left(order, extent, out),
                                               extent.size_bytes - std::min(extent.size_bytes, cursor->position)))
                       : nullptr;
  range_source source{direct ? *direct : *segment.log, extent.size_bytes, options_.chunk_size_bytes, staging_,
                      read_bytes_};
  result<index_entry> start = index_entry{out.next, cursor ? cursor->position : 0};
  if (cursor) {
    auto end = cursor->position + bytes_left(order, extent, out);
    // A reader that is never idle still turns small fetches into large requests to the disk.
    if (auto step = history_->take_prefetch({segment.key, cursor->position, end}))
      segment.log->prefetch(step->begin, step->end - step->begin);
    source.expect(cursor->position + likely_bytes(order, extent, out, cursor->largest_batch_bytes), end);
  }
  if (!cursor || !source.agrees_with(*start)) {
    start = find_start(segment, extent, source, [&](const index_entry& entry) { return entry.base <= out.next; });
    if (!start)
      return fail(std::move(start));
    cursor = read_history::cursor{start->position};
  }
  auto next = take_batches(order, extent, segment, source, *start, cursor->largest_batch_bytes, out);
  if (!next)
    return fail(std::move(next));
  if (direct)
    segment.direct_end = next->position;
  history_->advance(segment.key, *cursor, *next, direct ? 0 : extent.size_bytes);
  return {};
}

/// What is not in the page cache is read directly, until a second consumer asks for the same bytes of the segment.
/// Null for any other read.
std::unique_ptr<file> segment_reader::open_if_cold(open_segment& segment, std::uint64_t position,
                                                   std::uint64_t size_bytes) {
  segment.is_shared |= position < segment.direct_end;
  if (segment.is_shared || size_bytes < direct_min_bytes
      || segment.log->cached_bytes(position, size_bytes) > size_bytes / 2)
    return nullptr;
  auto log = fs_.open(segment.log->path(), {.direct = true});
  if (!log || !(*log)->is_direct())
    return nullptr;
  staging_.reserve(
      std::clamp<std::size_t>(options_.cache_bytes / staging_share, direct_min_bytes, huge_page_size_bytes));
  return options_.scheduler->in_background(std::move(*log));
}

/// Adds the large batches that continue an earlier read, if they are in the page cache, without loading them. Returns
/// whether nothing more is to be read from the segment.
bool segment_reader::take_file_range(const segment_read& order, const segment_extent& extent,
                                     const open_segment& segment, segment_batches& out) {
  auto cursor = history_->find(segment.key, out.next);
  // A range keeps its descriptor open, also after the segment has been evicted.
  auto has_descriptor =
      segment.log->descriptor() >= 0 && std::cmp_less_equal(loans_.use_count(), options_.open_segments_max / 4);
  if (!cursor || !has_descriptor || cursor->position >= extent.size_bytes)
    return false;
  auto room = std::min(bytes_left(order, extent, out), extent.size_bytes - cursor->position);
  if (room < header_run::batch_min_bytes || segment.log->cached_bytes(cursor->position, room) < room)
    return false;
  auto run = read_header_run(*segment.log, {out.next, cursor->position}, room, std::min(order.limit, extent.end),
                             order.epochs);
  if (run.size_bytes == 0)
    return false;
  auto loan = std::make_shared<std::pair<std::shared_ptr<file>, std::shared_ptr<int>>>(segment.log, loans_);
  out.batches.push_back(bytes_for({std::move(loan), segment.log->descriptor(), cursor->position, run.size_bytes}));
  run.place_headers(out.batches.back());
  out.size_bytes += run.size_bytes;
  out.next = run.end;
  history_->advance(segment.key, *cursor, {run.end, cursor->position + run.size_bytes}, extent.size_bytes);
  return run.is_complete;
}

/// Adds batches to `out` until it is full, and returns the first one that it has not taken.
result<index_entry> segment_reader::take_batches(const segment_read& order, const segment_extent& extent,
                                                 const open_segment& segment, range_source& source,
                                                 const index_entry& start, std::size_t& largest_batch_bytes,
                                                 segment_batches& out) {
  segment_walk walk{source, order.epochs, start.position, start.base, extent.end};
  while (true) {
    const index_entry next{walk.expected(), walk.position()};
    if (out.next >= order.limit)
      return next;
    if (next.base >= out.next) {
      auto size = source.batch_size_at(next.position);
      largest_batch_bytes = std::max(largest_batch_bytes, size);
      if (!is_worth_loading(size, order, out))
        return next;
      source.expect(next.position + likely_bytes(order, extent, out, largest_batch_bytes),
                    next.position + bytes_left(order, extent, out));
    }
    auto batch = walk.next();
    if (!batch)
      return fail(std::move(batch));
    auto reached = *batch ? (*batch)->view.base_offset() : extent.end;
    if (auto& damage = walk.damaged(); damage && reached > out.next)
      return note_rot(segment, *damage, reached);
    if (!*batch) {
      out.next = std::max(out.next, extent.end);
      return next;
    }
    auto& found = **batch;
    if (found.view.last_offset() < out.next)
      continue;
    auto is_hidden = order.high_watermark
                     && is_hidden_from_consumer(found.view, order.from, *order.high_watermark, out.size_bytes == 0);
    if (found.view.next_offset() > order.limit || (!is_hidden && found.data.size() > room_for_next(order, out)))
      return next;
    out.next = found.view.next_offset();
    if (is_hidden)
      continue;
    out.size_bytes += found.data.size();
    if (out.batches.empty() || !out.batches.back().extend(found.data))
      out.batches.push_back(std::move(found.data));
  }
}

/// `reached`: the offset from which on the segment is good again.
std::unexpected<error> segment_reader::note_rot(const open_segment& segment, const segment_walk::damage& damage,
                                                offset reached) {
  auto& [partition, name] = segment.key;
  rot_ = {partition, name, damage.position, damage.end - damage.position, damage.expected, reached};
  return fail(errc::corrupt, segment.log->path() + " at " + std::to_string(damage.position) + ": " + damage.sentence);
}

std::unexpected<error> segment_reader::note_failure(const topic_partition& partition, const segment_extent& extent,
                                                    offset from, const error& why) {
  if (!rot_ && !may_pass(why))
    rot_ = {partition, extent.name(), 0, 0, std::max(from, extent.base), extent.end};
  if (!may_pass(why)) // the disk may be right, and only a cache wrong
    static_cast<void>(fs_.open(segment_path(options_.directory, partition, extent.name()), {.drops_cache = true}));
  return std::unexpected{why};
}

result<time_match> segment_reader::find_by_time(const segment_time_search& order) {
  rot_.reset();
  time_match out;
  out.next = order.from;
  for (auto& extent : order.segments) {
    if (extent.end <= out.next || extent.size_bytes == 0)
      continue;
    auto segment = open(order.partition, extent);
    if (!segment)
      return note_failure(order.partition, extent, out.next, segment.error());
    range_source from{*(*segment)->log, extent.size_bytes, options_.chunk_size_bytes, staging_, read_bytes_};
    // Up to an entry whose maximum is below the timestamp there is nothing to be found.
    auto start = find_start(**segment, extent, from, [&](const index_entry& entry) {
      return entry.base <= out.next || entry.max_timestamp < order.timestamp;
    });
    if (!start)
      return note_failure(order.partition, extent, out.next, start.error());
    from.expect(start->position + block_size_bytes, start->position + block_size_bytes);
    segment_walk walk{from, order.epochs, start->position, start->base, extent.end};
    while (true) {
      auto batch = walk.next();
      if (!batch)
        return note_failure(order.partition, extent, walk.expected(), batch.error());
      auto reached = *batch ? (*batch)->view.base_offset() : extent.end;
      if (auto& damage = walk.damaged(); damage && reached > order.from && damage->expected < order.limit)
        return note_rot(**segment, *damage, reached);
      if (!*batch)
        break;
      auto& view = (*batch)->view;
      if (view.next_offset() > order.limit) {
        out.next = std::max(out.next, order.limit);
        return out;
      }
      if (view.last_offset() >= order.from && view.max_timestamp() >= order.timestamp) {
        out.batch = (*batch)->data;
        out.next = view.next_offset();
        return out;
      }
    }
    out.next = std::max(out.next, extent.end);
  }
  return out;
}

} // namespace troupe::storage
