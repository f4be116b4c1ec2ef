#include "runtime/storage/segment/segment_scan.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/storage/segment/salvaging_source.hpp"
#include "runtime/storage/segment/segment_files.hpp"

#include <algorithm>
#include <iterator>

namespace troupe::storage {

namespace {

constexpr std::size_t scan_chunk_bytes = 4 * limits::mib;
/// So many offsets may be cut off after a crash before a producer's last batches are not known any more.
constexpr std::int64_t cut_max = 100'000;

std::optional<partition_id> parse_partition(std::string_view text) {
  auto number = strings::to_number<std::int32_t>(text);
  return number >= 0 ? std::optional{partition_id{*number}} : std::nullopt;
}

/// What the segments up to here add up to.
struct scanned_log {
  partition_checkpoint state;
  epoch_cache epochs;
  producer_state producers;
  offset producers_end{0};        // what they know already
  epoch_cache producers_epochs{}; // and of which history

  void add(const batch_facts& facts, const segment_walk& walk) {
    auto& segment = state.segments.back();
    if (walk.damaged()) // a repair may bring back a larger one
      segment.max_timestamp = unknown_max_timestamp;
    if (segment.size_bytes == 0)
      segment.first_timestamp = facts.max_timestamp;
    if (facts.max_timestamp > segment.max_timestamp.timestamp)
      segment.max_timestamp = {facts.max_timestamp, facts.base};
    segment.size_bytes = walk.position();
    state.flushed_end = facts.end();
    epochs.add(facts.epoch, facts.base);
    state.transactions.append(facts);
    if (facts.control)
      state.transactions.forget_commits_below(offset{(facts.base.value() / cut_max - 1) * cut_max});
    auto known_epoch = producers_epochs.epoch_at(facts.base);
    if (facts.base < producers_end && known_epoch != no_leader_epoch && known_epoch != facts.epoch) {
      producers.truncate(facts.base);
      producers_end = facts.base;
    }
    if (facts.base >= producers_end)
      producers.update(facts, no_timestamp, facts.base - cut_max);
  }
};

class partition_extension {
public:
  partition_extension(file_system& fs, const std::string& directory, const topic_partition& partition,
                      const unknown_batches& what, const std::function<void(const std::string&)>& report)
      : fs_(fs), directory_(directory), partition_(partition), begin_(what.begin), end_(what.end),
        last_segment_(what.last_segment), write_ends_(what.write_ends), report_(report) {}

  result<void> run(partition_checkpoint& state) {
    if (state.log_start < state.flushed_end)
      begin_ = state.flushed_end; // only a log that was empty begins anew, and what is known of another one stays
    confirmed_end_ = state.flushed_end;
    if (auto scanned = scan_segments(state, end_); !scanned)
      return scanned;
    if (write_ends_ && log_.state.flushed_end < end_ && log_.state.flushed_end > confirmed_end_) {
      reports_damage_ = false; // the first scan has reported it
      if (auto scanned = scan_segments(state, confirmed_end_); !scanned)
        return scanned;
    }
    if (log_.state.flushed_end < end_)
      report_(partition_.to_string() + ": offsets " + std::to_string(log_.state.flushed_end.value()) + " to "
              + std::to_string(end_.value() - 1) + " were flushed, and are missing");
    log_.state.epochs = log_.epochs.starts();
    log_.state.producers = log_.producers.snapshot(log_.state.flushed_end);
    log_.state.transactions = log_.state.transactions.as_of(log_.state.flushed_end);
    state = std::move(log_.state);
    return {};
  }

private:
  /// Sets `log_` to the checkpoint and the batches behind it, up to `end`.
  result<void> scan_segments(const partition_checkpoint& state, offset end) {
    auto bases = list_segments(fs_, directory_, partition_);
    if (!bases)
      return fail(std::move(bases));
    std::erase_if(*bases, [&](segment_name name) {
      return name.revision > 0 || (name.base < state.flushed_end && name.base != begin_) || name.base > last_segment_;
    });
    log_ = {state, epoch_cache{state.epochs}, producer_state{state.producers}, state.flushed_end};
    if (begin_ < state.flushed_end)
      log_.state.segments.clear(); // the first one takes the place of whatever lay below
    auto next = bases->begin();
    if (!log_.state.segments.empty() && next != bases->end() && next->base == log_.state.segments.back().base)
      ++next;
    while (log_.state.flushed_end < end) {
      if (!log_.state.segments.empty())
        if (auto scanned = scan(next == bases->end() ? end : std::min(end, next->base));
            !scanned && (scanned.error() != errc::not_found || next != bases->end()))
          return scanned; // a last segment that is missing is reported by run()
      if (next == bases->end() || log_.state.flushed_end >= end)
        break;
      log_.state.segments.push_back({(next++)->base, 0, no_timestamp, {}});
    }
    return {};
  }

  /// Whether the journal knows of a write that ended where the scan is.
  bool is_at_end_of_write() const {
    if (!write_ends_)
      return false;
    const auto& last = log_.state.segments.back();
    const auto write = write_ends_->find(log_.state.flushed_end);
    return write != write_ends_->end() && write->second == segments_end{last.base, last.size_bytes};
  }

  /// Adds the batches of the last segment, from where it ends to `stop`.
  result<void> scan(offset stop) {
    auto& segment = log_.state.segments.back();
    auto path = segment_path(directory_, partition_, segment.name());
    auto file = fs_.open(path, {.direct = true});
    if (!file)
      return fail(std::move(file));
    auto size = (*file)->size();
    if (!size)
      return fail(std::move(size));
    salvaging_source source{file->get(), scan_chunk_bytes, *size};
    std::vector<epoch_start> no_epochs;
    auto at = segment.size_bytes == 0 ? segment.base : std::max(segment.base, log_.state.flushed_end);
    segment_walk walk{source, no_epochs, segment.size_bytes, at, no_offset};
    while (log_.state.flushed_end < stop) {
      auto batch = walk.next();
      if (!batch)
        return fail(std::move(batch));
      if (source.is_all_unreadable())
        return fail(errc::io_error, "no block of " + path + " can be read");
      if (auto& damage = walk.damaged(); damage) {
        if (reports_damage_)
          report_(path + " at " + std::to_string(damage->position) + ": " + damage->sentence);
        log_.state.transactions.note_gap(damage->expected);
      }
      if (!*batch || (*batch)->view.next_offset() > stop)
        break;
      log_.add(facts_of((*batch)->view), walk);
      if (is_at_end_of_write())
        confirmed_end_ = log_.state.flushed_end;
    }
    return {};
  }

  file_system& fs_;
  const std::string& directory_;
  const topic_partition& partition_;
  offset begin_;
  offset end_;
  offset last_segment_;
  const std::map<offset, segments_end>* write_ends_;
  offset confirmed_end_{0}; ///< of the last write that the journal and the segments agree on
  bool reports_damage_ = true;
  const std::function<void(const std::string&)>& report_;
  scanned_log log_;
};

class partition_scan {
public:
  partition_scan(file_system& fs, const std::string& directory, const topic_partition& partition,
                 const rebuild_options& options)
      : fs_(fs), directory_(directory), partition_(partition), options_(options) {
    if (!options.old)
      return;
    auto known = options.old->producers;
    for (auto& producer : known)
      std::erase_if(producer.batches, [&](const remembered_batch& b) { return is_in_journal(b.base); });
    log_.producers = producer_state{std::move(known)};
    log_.producers_end = options.old->flushed_end;
    log_.producers_epochs = epoch_cache{options.old->epochs};
  }

  result<rebuilt_partition> run() {
    auto bases = list_segments(fs_, directory_, partition_);
    if (!bases)
      return fail(std::move(bases));
    drop(*bases, [&](segment_name name) { return name.base > options_.journal_start && is_in_journal(name.base); });
    // Only whole segments get the name of a revision: the newest one holds all that those before it did.
    while (!bases->empty()) {
      auto first = bases->front();
      for (auto& name : *bases)
        if (name.base == first.base)
          first = name;
      drop(*bases, [&](segment_name name) { return name.base == first.base && name != first; });
      result<segment_name> next = bases->size() > 1 ? (*bases)[1] : segment_name{no_offset};
      if (first.revision > 0)
        next = find_next(first, *bases);
      if (!next)
        return fail(std::move(next));
      auto taken = take(first, *next);
      if (!taken)
        return fail(std::move(taken));
      bases->erase(bases->begin(), bases->begin() + static_cast<std::ptrdiff_t>(*taken));
      if (first.revision > 0)
        drop(*bases, [&](segment_name name) { return name.base < log_.state.flushed_end; });
    }
    auto& state = log_.state;
    if (state.segments.empty())
      state.flushed_end = std::max(offset{0}, options_.journal_start);
    state.log_start = state.segments.empty() ? state.flushed_end : state.segments.front().base;
    if (options_.old)
      state.log_start = std::max(state.log_start, options_.old->log_start);
    state.epochs = log_.epochs.starts();
    state.producers = log_.producers.snapshot(state.flushed_end);
    state.transactions = state.transactions.as_of(state.flushed_end);
    return rebuilt_partition{std::move(state), std::move(leftovers_)};
  }

private:
  bool is_in_journal(offset o) const { return options_.journal_start != no_offset && o >= options_.journal_start; }

  template <class Predicate>
  void drop(std::vector<segment_name>& names, Predicate is_leftover) {
    std::copy_if(names.begin(), names.end(), std::back_inserter(leftovers_), is_leftover);
    std::erase_if(names, is_leftover);
  }

  /// What follows a compacted segment. Of those that begin within it the ones that it was made from end there, too; one
  /// that goes further was begun when the journal had taken the place of its end. That cannot be a compacted one,
  /// because compaction starts at the first segment: such a file is an input whose discarded end is still on disk.
  result<segment_name> find_next(segment_name compacted, const std::vector<segment_name>& names) {
    auto end = end_of(compacted);
    if (!end)
      return fail(std::move(end));
    for (auto& name : names) {
      if (name.base <= compacted.base || name.base >= *end || name.revision > 0)
        continue;
      auto other = end_of(name);
      if (!other)
        return fail(std::move(other));
      if (*other > *end)
        return name;
    }
    return segment_name{no_offset};
  }

  result<offset> end_of(segment_name name) {
    auto before = log_;
    auto scanned = scan(name, no_offset);
    auto after = std::exchange(log_, std::move(before));
    return scanned ? result<offset>{after.state.flushed_end} : fail(std::move(scanned));
  }

  /// Takes a segment, and says how many files that were.
  result<std::size_t> take(segment_name name, segment_name next) {
    auto base = name.base;
    if (!log_.state.segments.empty() && base > log_.state.flushed_end)
      options_.report(partition_.to_string() + ": offsets " + std::to_string(log_.state.flushed_end.value()) + " to "
                      + std::to_string(base.value() - 1) + " are missing");
    auto before = log_;
    auto overlaps = scan(name, next.base);
    if (!overlaps)
      return fail(std::move(overlaps));
    if (!*overlaps)
      return std::size_t{1};
    // This one goes on where the next one begins: a roll was interrupted, and done otherwise after the restart. Of
    // two that hold the same, the one that goes further is kept.
    auto cut = log_;
    log_ = before;
    if (auto whole = scan(name, no_offset); !whole)
      return fail(std::move(whole));
    auto whole = std::exchange(log_, cut);
    if (auto other = scan(next, no_offset); !other)
      return fail(std::move(other));
    auto is_leftover = log_.state.flushed_end <= whole.state.flushed_end;
    if (is_leftover)
      leftovers_.push_back(next);
    log_ = is_leftover ? std::move(whole) : std::move(cut);
    return std::size_t{is_leftover ? 2u : 1u};
  }

  /// Adds the batches of a segment below `stop`; true if there are more.
  result<bool> scan(segment_name name, offset stop) {
    auto base = name.base;
    auto path = segment_path(directory_, partition_, name);
    auto file = fs_.open(path, {.write = true, .direct = true});
    if (!file)
      return fail(std::move(file));
    auto size = (*file)->size();
    if (!size)
      return fail(std::move(size));
    if (auto synced = (*file)->sync(); !synced)
      return fail(std::move(synced));
    log_.state.segments.push_back({base, 0, no_timestamp, {}, name.revision});
    log_.state.flushed_end = base;
    sequential_source source{**file, scan_chunk_bytes, *size};
    std::vector<epoch_start> no_epochs;
    segment_walk walk{source, no_epochs, 0, base, no_offset};
    while (!is_in_journal(log_.state.flushed_end)) {
      auto batch = walk.next();
      if (!batch)
        return fail(std::move(batch));
      if (auto& damage = walk.damaged(); damage) {
        options_.report(path + " at " + std::to_string(damage->position) + ": " + damage->sentence);
        log_.state.transactions.note_gap(damage->expected);
      }
      if (!*batch)
        break;
      auto facts = facts_of((*batch)->view);
      if (stop != no_offset && facts.base >= stop)
        return true;
      // What an older leader wrote there, before the log was cut, or what the journal has.
      if (facts.epoch < log_.epochs.last() || is_in_journal(facts.base))
        break;
      log_.add(facts, walk);
    }
    return false;
  }

  file_system& fs_;
  const std::string& directory_;
  const topic_partition& partition_;
  const rebuild_options& options_;
  std::vector<segment_name> leftovers_;
  scanned_log log_;
};

} // namespace

result<std::vector<topic_partition>> list_partitions(file_system& fs, const std::string& directory) {
  std::vector<topic_partition> found;
  auto topics = fs.list(directory + "/topics");
  if (!topics) {
    if (topics.error().code == errc::not_found)
      return found;
    return fail(std::move(topics));
  }
  for (auto& topic : *topics) {
    auto id = topic_id::parse(topic);
    if (!id)
      continue;
    auto names = fs.list(topic_directory(directory, *id));
    if (!names)
      return fail(std::move(names));
    for (auto& name : *names)
      if (auto number = parse_partition(name))
        found.push_back({*id, *number});
  }
  std::sort(found.begin(), found.end());
  return found;
}

result<std::vector<segment_name>> list_segments(file_system& fs, const std::string& directory,
                                                const topic_partition& partition) {
  std::vector<segment_name> found;
  auto names = fs.list(partition_directory(directory, partition));
  if (!names) {
    if (names.error().code == errc::not_found)
      return found;
    return fail(std::move(names));
  }
  for (auto& name : *names)
    if (auto segment = segment_of_file(name, ".log"))
      found.push_back(*segment);
  std::sort(found.begin(), found.end());
  return found;
}

void read_append_times(const file_system& fs, const std::string& directory, const topic_partition& partition,
                       partition_checkpoint& state) {
  for (auto& segment : state.segments)
    if (segment.size_bytes > 0)
      segment.appended_at = fs.modified_at(segment_path(directory, partition, segment.name()));
}

result<void> extend_partition(file_system& fs, const std::string& directory, const topic_partition& partition,
                              const unknown_batches& what, partition_checkpoint& state,
                              const std::function<void(const std::string&)>& report) {
  return partition_extension{fs, directory, partition, what, report}.run(state);
}

result<rebuilt_partition> rebuild_partition(file_system& fs, const std::string& directory,
                                            const topic_partition& partition, const rebuild_options& options) {
  return partition_scan{fs, directory, partition, options}.run();
}

} // namespace troupe::storage
