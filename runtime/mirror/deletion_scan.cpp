#include "runtime/mirror/deletion_scan.hpp"

#include "runtime/record/transactional_producer_id.hpp"

#include <algorithm>

namespace troupe::mirror {

namespace {

using metadata::mirror_fault;

std::int64_t entry_bytes(std::string_view key) {
  constexpr std::int64_t map_node_bytes = 128;
  return map_node_bytes + std::ssize(key);
}

} // namespace

deletion_scan::deletion_scan(const local_log& log, const settings& given, const deletion_scan* earlier)
    : paired_read(std::min(std::max(log.start, given.source_start), log.end), true), settings_(given), log_(log),
      taken_end_(log.end) {
  if (earlier) {
    covered_end_ = earlier->remembered_end_;
    for (auto one = earlier->remembered_.lower_bound(log.end); one != earlier->remembered_.end(); ++one)
      remember(one->first, one->second, true);
  }
  if (at_ == log_.end)
    leave_mirror();
}

// --- up to the mirror's end ---

bool deletion_scan::on_local(std::string_view batches) {
  auto end = walk(batches, source_end_, [this](const record::batch_view& batch) {
    auto producer = batch.producer_id();
    auto is_in_transaction = batch.is_transactional() && !batch.is_control() && batch.record_count() > 0
                             && record::is_transactional_producer(producer);
    auto* of = is_in_transaction ? &open_.try_emplace(producer, transaction{log_.end}).first->second : nullptr;
    walk(batch, source_end_, [&](offset at, timestamp_ms time, const record::record_view& record) {
      auto other = find_at_source(batch, at, time, record);
      if (other == counterpart::different)
        fail(mirror_fault::diverged, at);
      if (of)
        of->is_at_source |= other == counterpart::equal;
      if (record.key && !batch.is_control())
        take_record(of, *record.key, {at, time, !record.value, other == counterpart::equal});
    });
    if (auto marker = record::marker_of(batch))
      take_marker(batch.base_offset(), batch.max_timestamp(), *marker);
  });
  if (std::exchange(at_, end) == end)
    return false;
  if (at_ == log_.end)
    leave_mirror();
  return true;
}

void deletion_scan::leave_mirror() {
  gaps_wanted_ = vanished_.size() + log_.open.size();
  for (const auto& one : log_.open) {
    auto& known = open_.try_emplace(one.producer, transaction{log_.end}).first->second;
    gaps_wanted_ += known.records.size();
    if (!known.is_at_source)
      known.doubted = one.epoch;
  }
}

// --- beyond it ---

bool deletion_scan::on_source(std::string_view batches, offset high_watermark) {
  if (at_ < log_.end)
    return note_source(batches, log_.end);
  auto end = walk(batches, offset{INT64_MAX}, [this](const record::batch_view& batch) { take_source_batch(batch); });
  auto has_moved = std::exchange(at_, end) < end;
  // Not an earlier end: by now, the only record that explains a key may be a newer one.
  if (at_ >= high_watermark)
    finish();
  return has_moved || is_done_;
}

void deletion_scan::take_source_batch(const record::batch_view& batch) {
  take_gap(batch.record_count() == 0 ? batch.next_offset() : batch.base_offset(), false);
  if (batch.record_count() == 0)
    return;
  if (remembered_bytes_ > settings_.memory_bytes / 2)
    remembered_end_ = std::min(remembered_end_, batch.base_offset());
  transaction* of = nullptr;
  if (auto marker = record::marker_of(batch); marker && batch.has_producer_id()) {
    marker->producer = mirrored_producer(marker->producer);
    take_marker(batch.base_offset(), batch.max_timestamp(), *marker);
  } else if (batch.is_transactional() && batch.has_producer_id() && !batch.is_control()
             && !is_legacy_batch(batch, settings_.has_legacy_batches)) {
    auto producer = mirrored_producer(batch.producer_id());
    resolve_doubt(producer);
    of = &open_.try_emplace(producer, transaction{batch.base_offset()}).first->second;
  }
  auto take = [&](offset at, timestamp_ms time, const record::record_view& record) {
    take_gap(at, true);
    taken_end_ = std::max(taken_end_, at + 1);
    if (record.key)
      take_record(of, *record.key, {at, time, !record.value, true});
  };
  if (!batch.is_control() && walk(batch, batch.next_offset(), take))
    take_gap(batch.next_offset(), true);
  taken_end_ = batch.next_offset();
}

/// What an earlier scan has remembered counts as if it were still there.
void deletion_scan::take_gap(offset until, bool is_in_batch) {
  auto& gaps = is_in_batch ? inner_gaps_ : gaps_;
  while (taken_end_ < until) {
    auto next = remembered_.lower_bound(taken_end_);
    auto free_end = next == remembered_.end() ? until : std::min(until, next->first);
    for (; taken_end_ < free_end && gaps.size() < gaps_wanted_; ++taken_end_)
      gaps.push_back(taken_end_);
    taken_end_ = free_end;
    if (free_end == until)
      return;
    const auto& [key, time, marker] = next->second;
    if (marker)
      take_marker(free_end, time, *marker);
    else
      apply(key, {.at = free_end, .time = time, .is_tombstone = true, .is_at_source = true});
    ++taken_end_;
  }
}

/// A marker is removed only after all records of its transaction. Whether those were aborted or superseded, an abort
/// has the right effect. It must precede the producer's next batch; without a gap before that, no marker is missing.
void deletion_scan::resolve_doubt(producer_id producer) {
  auto found = open_.find(producer);
  auto epoch = found == open_.end() ? std::nullopt : std::exchange(found->second.doubted, std::nullopt);
  if (!epoch || (gaps_.empty() && fillers_.empty()))
    return;
  if (gaps_.empty())
    return fail(mirror_fault::stale, log_.end);
  fillers_[gaps_.front()] = {{}, settings_.now, {{producer, *epoch, false, 0}}};
  gaps_.pop_front();
  open_.erase(found);
}

void deletion_scan::finish() {
  for (const auto& one : log_.open)
    resolve_doubt(one.producer);
  remembered_end_ = std::min(remembered_end_, at_);
  for (const auto& [producer, undecided] : open_)
    remembered_end_ = std::min(remembered_end_, undecided.first);
  gaps_.insert(gaps_.end(), inner_gaps_.begin(), inner_gaps_.end());
  std::ranges::sort(gaps_);
  if (gaps_.size() < vanished_.size())
    return fail(mirror_fault::stale, log_.end);
  for (auto gap = gaps_.begin(); const auto& [key, record] : std::exchange(vanished_, {}))
    fillers_[*gap++] = {key, record.time};
  fillers_.insert(remembered_.begin(), remembered_.end());
  is_done_ = true;
}

// --- keys ---

void deletion_scan::take_record(transaction* of, std::string_view key, const keyed_record& record) {
  if (!of)
    return apply(key, record);
  auto has_key = [key](const auto& one) { return one.second.records.contains(key); };
  if (!record.is_at_source || record.is_tombstone || vanished_.contains(key) || std::ranges::any_of(open_, has_key))
    keep(of->records, key, record);
}

void deletion_scan::take_marker(offset at, timestamp_ms time, const record::transaction_marker& marker) {
  auto found = open_.find(marker.producer);
  if (at >= log_.end)
    remember(at, {{}, time, marker}, found != open_.end() && found->second.doubted);
  if (marker.commits)
    resolve_doubt(marker.producer);
  auto ended = open_.extract(marker.producer);
  if (!ended)
    return;
  for (const auto& [key, record] : ended.mapped().records) {
    keys_bytes_ -= entry_bytes(key);
    if (marker.commits)
      apply(key, record);
  }
}

/// Of a committed record. Those of transactions come late, so the offsets decide.
void deletion_scan::apply(std::string_view key, const keyed_record& record) {
  auto explains = false;
  auto supersede = [&](records_by_key& records) {
    if (auto older = records.find(key); older != records.end() && older->second.at < record.at) {
      records.erase(older);
      keys_bytes_ -= entry_bytes(key);
      explains = true;
    }
  };
  supersede(vanished_);
  for (auto& [producer, undecided] : open_)
    supersede(undecided.records);
  if (record.is_tombstone && record.at >= log_.end)
    remember(record.at, {std::string{key}, record.time}, explains);
  else if (!record.is_tombstone && !record.is_at_source && !vanished_.contains(key))
    keep(vanished_, key, record);
}

void deletion_scan::keep(records_by_key& into, std::string_view key, const keyed_record& record) {
  if (!is_done_ && into.insert_or_assign(std::string{key}, record).second)
    keys_bytes_ += entry_bytes(key);
  if (keys_bytes_ > settings_.memory_bytes)
    fail(mirror_fault::stale, log_.end);
}

void deletion_scan::remember(offset at, gap_filler filler, bool is_needed) {
  auto size_bytes = entry_bytes(filler.key);
  if ((is_needed || at < remembered_end_) && remembered_.try_emplace(at, std::move(filler)).second)
    remembered_bytes_ += size_bytes;
}

void deletion_scan::fail(mirror_fault fault, offset at) {
  if (!failure_)
    failure_ = {fault, at};
  is_done_ = true;
}

} // namespace troupe::mirror
