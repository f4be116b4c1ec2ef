#include "runtime/mirror/mirrored_batches.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/record/batch_parts.hpp"
#include "runtime/record/builder.hpp"
#include "runtime/record/thin_batch.hpp"
#include "runtime/record/transactional_producer_id.hpp"
#include <troupe/check.hpp>

#include <algorithm>

namespace troupe::mirror {

namespace {

using metadata::mirror_fault;

constexpr std::int64_t id_step = std::int64_t{1} << 53;
/// Reaching it from 0 takes 8 MiB of empty batches.
constexpr offset source_offset_max{std::int64_t{1} << 48};

const gap_fillers no_fillers;

bytes batch_of(const gap_filler& filler) {
  if (filler.marker)
    return record::build_marker(*filler.marker, filler.time);
  record::batch_builder builder;
  CHECK(builder.add(filler.time, filler.key, std::nullopt).has_value(), "the key has been in a batch");
  return builder.build();
}

class batch_copier {
public:
  explicit batch_copier(const copy_rules& rules)
      : rules_(rules), fillers_(rules.fillers ? *rules.fillers : no_fillers), lost_(rules.lost),
        own_(rules.own.begin(), rules.own.end()) {
    out_.end = rules.log_end;
  }

  copied_batches run(std::string_view records, offset fill_until) && {
    record::batch_cursor cursor{records};
    while (auto batch = cursor.next())
      if (!take(*batch))
        return std::move(out_);
    auto rest = records.substr(cursor.position());
    if (rest.size() > record::position::magic && rest[record::position::magic] >= 0
        && rest[record::position::magic] < record::magic_v2)
      out_.failure = {mirror_fault::old_format, out_.end};
    else if (!cursor.ok() && cursor.error() != errc::end_of_input)
      refuse("is malformed");
    else if (fill_until > source_offset_max)
      refuse("is followed by a gap that is too large");
    else if (fill_until > out_.end)
      fill(fill_until, no_leader_epoch);
    return std::move(out_);
  }

private:
  bool refuse(const char* what) {
    out_.problem = "the source's batch at offset " + std::to_string(out_.end.value()) + " " + what;
    return false;
  }

  bool take(const record::batch_view& batch) {
    if (!has_valid_offsets(batch))
      return refuse("has offsets that are out of range");
    if (batch.next_offset() <= out_.end)
      return true;
    if (!batch.crc_ok())
      return refuse("has a wrong checksum");
    if (batch.record_count() == 0) // it may begin below the log end
      return fill(batch.next_offset(), batch.partition_leader_epoch());
    if (batch.base_offset() < out_.end)
      out_.failure = {mirror_fault::diverged, batch.base_offset()};
    else if (batch.size() > limits::large_batch_max_bytes)
      out_.failure = {mirror_fault::too_large, batch.base_offset()};
    if (out_.failure || !fill(batch.base_offset(), batch.partition_leader_epoch()))
      return false;
    auto has_gaps = batch.record_count() <= batch.last_offset_delta();
    if (out_.is_at_gap = has_gaps && batch.next_offset() > rules_.gaps_end; out_.is_at_gap)
      return false;
    note_epoch(batch.partition_leader_epoch());
    out_.size_bytes += static_cast<std::int64_t>(batch.size());
    out_.records += batch.record_count();
    out_.batches.push_back(has_gaps ? with_fillers(restamped(batch)) : restamped(batch));
    out_.end = batch.next_offset();
    return true;
  }

  void note_epoch(leader_epoch at_source) {
    if (out_.epochs.empty() || out_.epochs.back().epoch != at_source)
      out_.epochs.push_back({at_source, out_.end, rules_.epoch});
  }

  /// A gap counts as part of the epoch that follows it: the one before may have ended inside it.
  bool fill(offset wanted, leader_epoch at_source) {
    auto until = std::min(wanted, std::max(out_.end, rules_.gaps_end));
    auto lost = std::exchange(lost_, {});
    if (until > out_.end)
      note_epoch(at_source);
    for (auto& marker : abort_markers(lost.first(std::min(lost.size(), static_cast<std::size_t>(until - out_.end))),
                                      out_.end, rules_.epoch, rules_.now)) {
      out_.batches.push_back(std::move(marker));
      ++out_.end;
    }
    for (auto one = fillers_.lower_bound(out_.end); one != fillers_.end() && one->first < until; ++one) {
      cover(one->first);
      out_.batches.push_back(batch_of(one->second));
      record::assign_offsets(out_.batches.back(), out_.end, rules_.epoch);
      ++out_.end;
    }
    cover(until);
    out_.is_at_gap = until < wanted;
    return !out_.is_at_gap;
  }

  void cover(offset until) {
    while (out_.end < until) {
      auto end = std::min(until, out_.end + INT32_MAX);
      out_.batches.push_back(record::empty_batch(out_.end, end - 1, rules_.epoch));
      out_.end = end;
    }
  }

  bytes with_fillers(bytes data) const {
    auto batch = *record::batch_view::parse(data.view());
    std::map<offset, std::string_view> keys;
    for (auto one = fillers_.lower_bound(out_.end); one != fillers_.end() && batch.contains(one->first); ++one)
      if (!one->second.marker)
        keys.emplace(one->first, one->second.key);
    return keys.empty() ? data : record::with_tombstones(batch, keys).value_or(data);
  }

  producer_id local_producer(const record::batch_view& batch) {
    auto is_marker_of = [&](const open_transaction& one) {
      return mirrored_producer(one.producer) == batch.producer_id();
    };
    auto own = batch.is_control() ? std::ranges::find_if(own_, is_marker_of) : own_.end();
    if (own == own_.end())
      return mirrored_producer(batch.producer_id());
    auto id = own->producer;
    own_.erase(own);
    return id;
  }

  bytes restamped(const record::batch_view& batch) {
    auto copy = bytes::copy_of(batch.data());
    record::assign_offsets(copy, batch.base_offset(), rules_.epoch);
    if (!batch.has_producer_id())
      return copy;
    auto* data = copy.mutable_data();
    store_be(data + record::position::producer_id, local_producer(batch).value());
    if (is_legacy_batch(batch, rules_.has_legacy_batches))
      store_be(data + record::position::attributes,
               static_cast<std::int16_t>(batch.attributes() & ~record::attribute::transactional));
    record::store_crc(data, copy.size());
    return copy;
  }

  const copy_rules& rules_;
  const gap_fillers& fillers_;
  std::span<const open_transaction> lost_;
  std::vector<open_transaction> own_;
  copied_batches out_;
};

} // namespace

producer_id mirrored_producer(producer_id id) {
  if (!record::is_mirrored_producer(id))
    return record::mirrored_ids_begin + id.value() % id_step;
  return record::mirrored_ids_begin
         + (id - record::mirrored_ids_begin + id_step) % (record::mirrored_ids_end - record::mirrored_ids_begin);
}

bool has_valid_offsets(const record::batch_view& batch) {
  return batch.base_offset() >= offset{0} && batch.base_offset() <= source_offset_max && batch.last_offset_delta() >= 0;
}

bool is_legacy_batch(const record::batch_view& batch, bool has_legacy_batches) {
  return has_legacy_batches && !batch.is_control() && !record::is_transactional_producer(batch.producer_id());
}

copied_batches copy_batches(std::string_view records, const copy_rules& rules, offset fill_until) {
  return batch_copier{rules}.run(records, fill_until);
}

std::vector<bytes> abort_markers(std::span<const open_transaction> open, offset at, leader_epoch epoch,
                                 timestamp_ms now) {
  std::vector<bytes> markers;
  for (const auto& one : open) {
    markers.push_back(record::build_marker({one.producer, one.epoch, false, 0}, now));
    record::assign_offsets(markers.back(), at, epoch);
    ++at;
  }
  return markers;
}

} // namespace troupe::mirror
