// Shows the records of a produced batch to a check that comes before validate_batch(), and vouches for what it saw, so
// that the batch is decompressed and read only once.
#pragma once

#include "runtime/record/batch_warrant.hpp"
#include "runtime/record/compression.hpp"
#include "runtime/record/record_parse.hpp"
#include "runtime/record/record_view.hpp"

namespace troupe::record {

class batch_inspector {
public:
  /// Calls visit(index, record) for every record, or fails. Errors: checksum_mismatch, invalid_record, and those of
  /// decompress().
  template <class Visit>
  static result<batch_warrant> walk(const batch_view& batch, decompression_budget& budget, Visit visit) {
    growing_buffer decompressed;
    auto section = open(batch, budget, decompressed);
    if (!section)
      return fail(std::move(section));
    batch_inspector seen{batch, section->size()};
    const auto* end = section->data() + section->size();
    for (const auto* at = section->data(); at != end;) {
      detail::record_layout layout;
      const auto* next = detail::read_record(at, end, layout);
      if (!next)
        return fail(errc::invalid_record, "a record is corrupt");
      visit(seen.count_, detail::view_of(layout, at, next));
      seen.add(layout);
      at = next;
    }
    return seen.warrant();
  }

private:
  batch_inspector(const batch_view& batch, std::size_t size_bytes) : batch_(batch) { records_.size_bytes = size_bytes; }

  static result<std::string_view> open(const batch_view& batch, decompression_budget& budget, growing_buffer& into);
  /// Empty unless the records agree with the header. validate_batch() then reports or corrects the difference.
  batch_warrant warrant() const;

  void add(const detail::record_layout& record) noexcept {
    is_regular_ = is_regular_ && record.offset_delta == count_;
    records_.all_have_keys = records_.all_have_keys && record.key_size >= 0;
    earliest_delta_ = std::min(earliest_delta_, record.timestamp_delta);
    if (record.timestamp_delta > latest_delta_) {
      latest_delta_ = record.timestamp_delta;
      records_.latest_index = count_;
    }
    ++count_;
  }

  batch_view batch_;
  known_records records_;
  std::int64_t earliest_delta_ = INT64_MAX;
  std::int64_t latest_delta_ = INT64_MIN;
  std::int32_t count_ = 0;
  bool is_regular_ = true;
};

} // namespace troupe::record
