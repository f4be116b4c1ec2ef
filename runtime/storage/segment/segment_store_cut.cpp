// The part of the segment store that takes the end of a partition away.
#include "runtime/storage/checkpoint_writer.hpp"
#include "runtime/storage/segment/index_search.hpp"
#include "runtime/storage/segment/salvaging_source.hpp"
#include "runtime/storage/segment/segment_files.hpp"
#include "runtime/storage/segment/segment_store.hpp"
#include "runtime/storage/segment/segment_walk.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

constexpr std::size_t cut_chunk_bytes = 64 * limits::kib;

/// Finds out from the index what a walk from the start of a segment would.
struct indexed_segment {
  file_system& fs;
  std::string index;
  segment_source& source;
  const std::vector<epoch_start>& epochs;
  segment_extent extent;

  /// The last entry that satisfies `precedes`, or the start of the segment if that entry or its batch is damaged.
  index_entry find(const index_predicate& precedes) const {
    const index_entry first{extent.base, 0, no_timestamp};
    std::uint64_t read_bytes = 0;
    auto found = search_index(fs, index, {first, extent.size_bytes}, precedes, read_bytes);
    if (!found)
      return first;
    auto walk = walk_from(found->first);
    auto batch = walk.next();
    return batch && *batch && !walk.damaged() && (*batch)->view.base_offset() == found->first.base ? found->first
                                                                                                   : first;
  }

  /// The index has the largest timestamp before an entry, but not its batch.
  timestamp_position max_timestamp_before(const index_entry& end) const {
    if (end.max_timestamp == no_timestamp)
      return {};
    auto walk = walk_from(find([&](const index_entry& entry) { return entry.max_timestamp < end.max_timestamp; }));
    while (walk.position() < end.position) {
      auto batch = walk.next();
      if (!batch || !*batch || walk.damaged())
        break;
      if ((*batch)->view.max_timestamp() == end.max_timestamp)
        return {end.max_timestamp, (*batch)->view.base_offset()};
    }
    return unknown_max_timestamp;
  }

  segment_walk walk_from(const index_entry& start) const {
    return {source, epochs, start.position, start.base, extent.end};
  }
};

} // namespace

// The bytes behind the cut go when the checkpoint is durable; until then they are behind the segment's size, as padding
// is. The index loses its entries for them at once, durably: they would name places in what is written there next.
result<segment_cut_result> segment_store::cut(const segment_cut& request) {
  if (removed_.contains(request.partition))
    return fail(errc::unknown_topic_or_partition, request.partition.to_string() + " was deleted");
  close_partition(request.partition);
  forget_block(request.partition);
  auto after = request.checkpoint;
  std::vector<segment_name> gone;
  while (after.segments.size() > 1 && after.segments.back().base >= request.end) {
    gone.push_back(after.segments.back().name());
    after.segments.pop_back();
  }
  if (!after.segments.empty()) {
    auto end = cut_last(request, after.segments.back(), gone.empty() ? after.flushed_end : gone.back().base);
    if (!end)
      return fail(std::move(end));
    after.flushed_end = *end;
  }
  std::erase_if(after.epochs, [&](const epoch_start& e) { return e.start >= after.flushed_end; });
  after.log_start = std::min(after.log_start, after.flushed_end);
  after.settled = std::min(after.settled, after.flushed_end);
  after.transactions = after.transactions.as_of(after.flushed_end);
  checkpoint_->update(request.partition, after);
  dirty_ = true;
  if (!after.segments.empty())
    cuts_[request.partition] = after.segments.back();
  for (auto& name : gone)
    garbage_.insert({request.partition, name});
  return segment_cut_result{request.partition, after.flushed_end, std::move(after.segments)};
}

/// Nobody would read it, unless the checkpoint is lost one day.
void segment_store::trim_cuts() {
  for (auto& [partition, segment] : std::exchange(cuts_, {})) {
    if (open_by_partition_.contains(partition)) // it is written to again, and was trimmed for that
      continue;
    auto log = fs_.open(segment_path(options_.directory, partition, segment.name()), {.write = true});
    if (log && (*log)->truncate(segment.size_bytes))
      static_cast<void>((*log)->sync());
  }
}

/// Where the log ends then.
result<offset> segment_store::cut_last(const segment_cut& request, segment_info& last, offset last_end) {
  auto path = segment_path(options_.directory, request.partition, last.name());
  auto log = fs_.open(path, {});
  if (!log && log.error() != errc::not_found)
    return fail(std::move(log));
  salvaging_source from{log ? log->get() : nullptr, cut_chunk_bytes, last.size_bytes};
  const indexed_segment segment{fs_,
                                index_path(options_.directory, request.partition, last.name()),
                                from,
                                request.checkpoint.epochs,
                                {last.base, last_end, last.size_bytes}};
  auto start = segment.find(
      [&](const index_entry& entry) { return entry.base < request.end && entry.max_timestamp != unknown_timestamp; });
  auto kept = last;
  kept.size_bytes = start.position;
  kept.max_timestamp = segment.max_timestamp_before(start);
  auto walk = segment.walk_from(start);
  auto end = start.base;
  while (true) {
    auto next = walk.next();
    if (!next)
      return fail(std::move(next));
    if (from.is_all_unreadable())
      return fail(errc::io_error, "no block of " + path + " can be read");
    if (auto& damage = walk.damaged()) {
      auto reached = *next ? (*next)->view.base_offset() : last_end;
      if (reached > request.end)
        break;
      kept.size_bytes = damage->end;
      kept.max_timestamp = unknown_max_timestamp;
      end = reached;
    }
    if (!*next || (*next)->view.next_offset() > request.end)
      break;
    auto& [position, view, data] = **next;
    if (view.max_timestamp() > kept.max_timestamp.timestamp)
      kept.max_timestamp = {view.max_timestamp(), view.base_offset()};
    kept.size_bytes = position + data.size();
    end = view.next_offset();
  }
  if (kept.size_bytes == 0)
    kept.first_timestamp = no_timestamp;
  else if (last.max_timestamp.batch < end) // which may have rotted
    kept.max_timestamp = last.max_timestamp;
  if (auto cut = truncate_index(fs_, segment.index, kept.size_bytes); !cut)
    return fail(std::move(cut));
  last = kept;
  return end;
}

} // namespace troupe::storage
