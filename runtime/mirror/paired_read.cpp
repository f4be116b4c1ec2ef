#include "runtime/mirror/paired_read.hpp"

#include "runtime/base/crc32c.hpp"
#include "runtime/mirror/mirrored_batches.hpp"

#include <algorithm>

namespace troupe::mirror {

namespace {

/// Compressed batches can hold far more records than their size suggests.
constexpr std::int64_t walked_records_max = 250'000;

/// Of the content, because compaction encodes a batch again.
std::uint32_t digest_of(timestamp_ms time, const record::record_view& record) {
  auto digest = crc32c(std::to_string(time.value()) + (record.value ? "+" : "-"));
  for (auto part : {record.key.value_or(""), record.value.value_or(""), record.raw_headers})
    digest = crc32c(part, digest);
  return digest;
}

} // namespace

offset paired_read::walk(std::string_view batches, offset until, const batch_visitor& visit) const {
  auto end = at_;
  std::int64_t records = 0;
  for (record::batch_cursor cursor{batches}; auto batch = cursor.next();) {
    if (end >= until || records >= walked_records_max || !has_valid_offsets(*batch) || !batch->crc_ok())
      break;
    if (batch->next_offset() <= end)
      continue;
    if (batch->base_offset() < until)
      visit(*batch);
    records += batch->record_count();
    end = std::min(batch->next_offset(), until);
  }
  return end;
}

bool paired_read::walk(const record::batch_view& batch, offset until, const record_visitor& visit) const {
  record::decompression_budget budget;
  auto records = record::batch_records::open(batch, budget);
  if (!records)
    return false;
  while (auto record = records->next())
    if (auto at = records->offset_of(*record); at >= at_ && at < until && batch.contains(at))
      visit(at, records->timestamp_of(*record), *record);
  return records->ok();
}

bool paired_read::note_source(std::string_view batches, offset until) {
  digests_.clear();
  source_end_ = walk(batches, until, [&](const record::batch_view& batch) {
    walk(batch, until, [this](offset at, timestamp_ms time, const record::record_view& record) {
      digests_.emplace_back(at, digest_of(time, record));
    });
  });
  std::ranges::sort(digests_);
  return awaits_local();
}

paired_read::counterpart paired_read::find_at_source(const record::batch_view& batch, offset at, timestamp_ms time,
                                                     const record::record_view& record) const {
  auto found = std::ranges::lower_bound(digests_, std::pair{at, std::uint32_t{0}});
  if (found == digests_.end() || found->first != at)
    return counterpart::missing;
  if (found->second == digest_of(time, record))
    return counterpart::equal;
  // The link may have put it into a gap that another replica of the source does not have yet.
  return is_compacted_ && (batch.is_control() || !record.value) ? counterpart::missing : counterpart::different;
}

} // namespace troupe::mirror
