#include "runtime/storage/segment/segment_reader.hpp"

#include "runtime/base/check.hpp"
#include "runtime/storage/fs/aligned_buffer.hpp"
#include "runtime/storage/log/consumer_view.hpp"
#include "runtime/storage/segment/segment_files.hpp"
#include "runtime/storage/segment/segment_verification.hpp"
#include "runtime/storage/segment/segment_walk.hpp"

#include <algorithm>

namespace troupe::storage {

namespace {

/// Of a segment's index, entries nearer to each other than this are not kept in memory.
constexpr std::uint64_t index_spacing_bytes = 32 * limits::kib;
/// How many chunks a segment may have between two index entries.
constexpr std::uint64_t gap_chunks_max = 32;

constexpr std::uint64_t block_floor(std::uint64_t position) { return position - position % block_size_bytes; }

/// Whether a batch in [begin, end) begins too far from `begin`. One large batch needs no entries inside it.
bool is_gap_too_long(chunk_source& source, std::uint64_t begin, std::uint64_t end, std::size_t chunk_size) {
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
  std::uint64_t number; // of the open file, for the cache
  std::unique_ptr<file> log;
  std::vector<index_entry> index;  // thinned
  std::uint64_t indexed_bytes = 0; // the segment's size when the index was loaded
  std::uint64_t last_read_at = 0;  // walked_bytes_ after the last read; 0: none
  std::uint64_t ahead_next = 0;    // the position of the next batch to read ahead
  std::uint64_t ahead_end = 0;     // no batch that begins here or later is read ahead; 0: nothing is
  std::uint64_t ahead_limit = 0;   // nor one that ends after this
  std::uint64_t size_bytes = 0;    // as of the last read
};

/// Begins at any block, so that a batch lies in one chunk and is served without a copy.
struct segment_reader::chunk {
  std::uint64_t begin = 0;
  bytes data;

  bool contains(std::uint64_t position, std::size_t size) const {
    return position >= begin && position + size <= begin + data.size();
  }
};

class segment_reader::source final : public segment_source {
public:
  enum class purpose : std::uint8_t { serve, read_ahead };

  source(segment_reader& reader, open_segment& segment, std::uint64_t size, purpose why = purpose::serve)
      : segment_source(size), reader_(reader), segment_(segment), purpose_(why) {}

  result<bytes> range(std::uint64_t position, std::size_t size) override {
    CHECK(position <= this->size() && size <= this->size() - position, "nothing is read beyond a segment's end");
    if (!current_.contains(position, size)) {
      auto found = reader_.chunk_with(segment_, position, size, this->size(), current_);
      if (!found)
        return fail(std::move(found));
      current_ = std::move(*found);
      if (purpose_ == purpose::serve && current_.begin > 0 && position - current_.begin < block_size_bytes)
        if (auto previous = reader_.cache_.covering(segment_.number, current_.begin - 1))
          reader_.cache_.passed(*previous);
    }
    return current_.data.slice(position - current_.begin, size);
  }

private:
  segment_reader& reader_;
  open_segment& segment_;
  purpose purpose_;
  chunk current_;
};

segment_reader::segment_reader(file_system& fs, segment_reader_options options,
                               std::function<void(const std::string&)> on_damage)
    : fs_(fs), options_(std::move(options)), on_damage_(std::move(on_damage)), cache_(options_.cache_bytes) {
  CHECK(options_.chunk_size_bytes > 0 && is_whole_blocks(options_.chunk_size_bytes), "chunks are whole blocks");
  CHECK(options_.open_segments_max > 0);
}

segment_reader::~segment_reader() = default;

void segment_reader::report(const std::string& sentence) const {
  if (on_damage_)
    on_damage_(sentence);
}

result<segment_reader::open_segment*> segment_reader::open(const topic_partition& partition,
                                                           const segment_extent& extent, offset from) {
  segment_key key{partition, extent.name()};
  if (auto known = by_key_.find(key); known != by_key_.end()) {
    open_.splice(open_.begin(), open_, known->second);
  } else {
    auto log = fs_.open(segment_path(options_.directory, partition, extent.name()), {.no_read_ahead = true});
    if (!log)
      return fail(std::move(log));
    if (open_.size() >= options_.open_segments_max) {
      cache_.erase_file(open_.back().number);
      by_key_.erase(open_.back().key);
      open_.pop_back();
    }
    open_.push_front({key, next_file_++, options_.scheduler->in_background(std::move(*log)), {}, 0});
    by_key_[key] = open_.begin();
  }
  auto& segment = open_.front();
  // A segment that is written to has grown: what its index did not say yet is walked over, up to a chunk of it.
  auto is_indexed = !segment.index.empty() && from < segment.index.back().base;
  if (segment.indexed_bytes == 0
      || (!is_indexed && extent.size_bytes > segment.indexed_bytes + options_.chunk_size_bytes))
    if (auto loaded = load_index(segment, extent); !loaded)
      return fail(std::move(loaded));
  return &segment;
}

result<void> segment_reader::load_index(open_segment& segment, const segment_extent& extent) {
  auto path = index_path(options_.directory, segment.key.first, extent.name());
  auto file = read_file(fs_, path, index_max_bytes);
  if (!file && file.error() != errc::not_found && file.error() != errc::io_error)
    return fail(std::move(file));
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
  return make_index(*segment.log, extent).map([&](std::vector<index_entry> entries) {
    segment.index = std::move(entries);
    static_cast<void>(store_index(segment.key, segment.index));
  });
}

result<segment_findings> segment_reader::verify(const segment_check& check) {
  if (check.what != segment_check::kind::index)
    return verify_segments(fs_, options_, check);
  return replace_index(check.partition, check.segments.front()).map([] { return segment_findings{}; });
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

/// A new chunk has room for a whole number of batches of the size that is asked for, and for the next header. Its start
/// is taken from the chunk before it, so no block is read twice and little is copied.
result<segment_reader::chunk> segment_reader::chunk_with(open_segment& segment, std::uint64_t position,
                                                         std::size_t size, std::uint64_t size_bytes,
                                                         const chunk& current) {
  auto key = cache_.covering(segment.number, position);
  auto partial = key ? chunk{key->number, cache_.find(*key).value_or(bytes{})} : current;
  if (partial.contains(position, size))
    return partial;
  auto begin = block_floor(position);
  auto end = begin + options_.chunk_size_bytes;
  if (size > limits::batch_header_size_bytes || end < position + size)
    end = whole_blocks(position + std::max(size, options_.chunk_size_bytes / size * size)
                       + limits::batch_header_size_bytes);
  auto known = partial.contains(position, 1) ? partial.data.view().substr(begin - partial.begin) : std::string_view{};
  known = known.substr(0, block_floor(known.size()));
  auto read = read_blocks(*segment.log, begin, end, size_bytes, known);
  if (!read)
    return fail(std::move(read));
  read_bytes_ += read->size() - known.size();
  cache_.put({segment.number, begin}, *read);
  return chunk{begin, std::move(*read)};
}

/// From a segment's second read on, expects another one like [begin, end). Read-ahead gets half of the cache, and each
/// segment a part of that in proportion to its share of the reads, so chunks are not evicted before they are used.
void segment_reader::plan_read_ahead(open_segment& segment, std::uint64_t begin, std::uint64_t end,
                                     std::uint64_t size_bytes) {
  if (end <= begin)
    return;
  auto chunk_size = options_.chunk_size_bytes;
  walked_bytes_ += std::max<std::uint64_t>(end - begin, chunk_size);
  auto previous = std::exchange(segment.last_read_at, walked_bytes_);
  auto share = previous == 0 ? 0 : (end - begin) * (options_.cache_bytes / 2) / (walked_bytes_ - previous);
  segment.size_bytes = size_bytes;
  segment.ahead_next = end;
  segment.ahead_end = share == 0 ? 0 : end + (end - begin);
  segment.ahead_limit = end + std::min(share, options_.cache_bytes / 2);
}

// Like a read, it ends with the header that follows its last batch. The sizes in the headers are not verified yet.
bool segment_reader::read_ahead() {
  auto segment = std::find_if(open_.rbegin(), open_.rend(), [](auto& one) { return one.ahead_end > 0; });
  if (segment == open_.rend())
    return false;
  source from{*this, *segment, segment->size_bytes, source::purpose::read_ahead};
  auto& next = segment->ahead_next;
  for (auto before = read_bytes_; read_bytes_ == before;) {
    auto size = from.batch_size_at(next);
    if (size == 0 || next >= segment->ahead_end || next + size > segment->ahead_limit || !from.range(next, size)) {
      segment->ahead_end = 0;
      break;
    }
    next += size;
  }
  return true;
}

void segment_reader::forget(const topic_partition& partition) {
  auto it = by_key_.lower_bound({partition, segment_name{}});
  while (it != by_key_.end() && it->first.first == partition) {
    cache_.erase_file(it->second->number);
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
  auto segment = open(order.partition, extent, out.next);
  if (!segment)
    return fail(std::move(segment));
  source from{*this, **segment, extent.size_bytes};
  auto start = index_floor((*segment)->index, extent.base, out.next);
  segment_walk walk{from, order.epochs, start.position, start.base, extent.end};
  bytes run; // batches that were checked in the same memory become one slice: it is not read again
  auto flush_run = [&] {
    if (!run.empty())
      out.batches.push_back(std::exchange(run, {}));
  };
  while (out.next < order.limit) {
    auto room = room_for_next(order, out);
    // A batch is not loaded only to find that it does not fit. The first one is, unless it is large: its size may be
    // corrupt, or it may be hidden.
    auto worth_loading = std::max(room, out.size_bytes > 0 ? limits::batch_header_size_bytes : limits::batch_max_bytes);
    if (walk.expected() >= out.next && from.size() > worth_loading
        && from.batch_size_at(walk.position()) > worth_loading)
      break;
    auto batch = walk.next();
    if (!batch) {
      flush_run();
      return fail(std::move(batch));
    }
    auto reached = *batch ? (*batch)->view.base_offset() : extent.end;
    if (auto& damage = walk.damaged(); damage && reached > out.next) {
      flush_run();
      return note_rot(**segment, *damage, reached);
    }
    if (!*batch) {
      out.next = std::max(out.next, extent.end);
      break;
    }
    auto& found = **batch;
    if (found.view.last_offset() < out.next)
      continue;
    auto is_hidden = order.high_watermark
                     && is_hidden_from_consumer(found.view, order.from, *order.high_watermark, out.size_bytes == 0);
    if (found.view.next_offset() > order.limit || (!is_hidden && found.data.size() > room))
      break;
    out.next = found.view.next_offset();
    if (is_hidden)
      continue;
    out.size_bytes += found.data.size();
    if (!run.extend(found.data)) {
      flush_run();
      run = std::move(found.data);
    }
  }
  flush_run();
  plan_read_ahead(**segment, start.position, walk.position(), extent.size_bytes);
  return {};
}

/// `reached`: the offset from which on the segment is good again.
tl::unexpected<error> segment_reader::note_rot(const open_segment& segment, const segment_walk::damage& damage,
                                               offset reached) {
  auto& [partition, name] = segment.key;
  rot_ = {partition, name, damage.position, damage.end - damage.position, damage.expected, reached};
  return fail(errc::corrupt, segment.log->path() + " at " + std::to_string(damage.position) + ": " + damage.sentence);
}

tl::unexpected<error> segment_reader::note_failure(const topic_partition& partition, const segment_extent& extent,
                                                   offset from, const error& why) {
  if (!rot_ && !may_pass(why))
    rot_ = {partition, extent.name(), 0, 0, std::max(from, extent.base), extent.end};
  if (!may_pass(why)) { // the disk may be right, and only a cache wrong
    static_cast<void>(fs_.open(segment_path(options_.directory, partition, extent.name()), {.drops_cache = true}));
    if (auto known = by_key_.find({partition, extent.name()}); known != by_key_.end())
      cache_.erase_file(known->second->number);
  }
  return tl::unexpected{why};
}

result<time_match> segment_reader::find_by_time(const segment_time_search& order) {
  rot_.reset();
  time_match out;
  out.next = order.from;
  for (auto& extent : order.segments) {
    if (extent.end <= out.next || extent.size_bytes == 0)
      continue;
    auto segment = open(order.partition, extent, extent.end);
    if (!segment)
      return note_failure(order.partition, extent, out.next, segment.error());
    source from{*this, **segment, extent.size_bytes};
    auto start = index_floor((*segment)->index, extent.base, out.next);
    // Up to an entry whose maximum is below the timestamp there is nothing to be found.
    for (auto& entry : (*segment)->index)
      if (entry.position > start.position && entry.max_timestamp < order.timestamp)
        start = entry;
    segment_walk walk{from, order.epochs, start.position, start.base, extent.end};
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
