#include "runtime/record/batch_inspector.hpp"

namespace troupe::record {

result<std::string_view> batch_inspector::open(const batch_view& batch, decompression_budget& budget,
                                               growing_buffer& into) {
  if (!batch.crc_ok())
    return fail(errc::checksum_mismatch, "the CRC of a produced batch");
  if (batch.compression() == compression::none)
    return batch.records_section();
  auto section = decompress(batch.compression(), batch.records_section(), budget);
  if (!section)
    return fail(section.error() == errc::malformed ? errc::invalid_record : section.error().code,
                section.error().detail);
  into = std::move(*section);
  return into.view();
}

batch_warrant batch_inspector::warrant() const {
  auto base = batch_.base_timestamp().value();
  std::int64_t earliest = 0;
  std::int64_t latest = 0;
  if (!is_regular_ || count_ != batch_.record_count() || __builtin_add_overflow(base, earliest_delta_, &earliest)
      || __builtin_add_overflow(base, latest_delta_, &latest) || earliest < 0
      || latest != batch_.max_timestamp().value())
    return {};
  auto records = records_;
  records.earliest = timestamp_ms{earliest};
  return {batch_.crc(), records};
}

} // namespace troupe::record
