// What compaction makes of a batch: some of its records, or none. The offsets that it covers stay the same.
#pragma once

#include "runtime/base/bytes.hpp"
#include "runtime/record/batch_view.hpp"
#include "runtime/record/record_view.hpp"
#include <troupe/error.hpp>

#include <cstdint>
#include <functional>
#include <map>

namespace troupe::record {

struct thinned_batch {
  std::int32_t record_count = 0; ///< how many are left
  bytes data;                    ///< the batch; empty if all or none of its records are left
};

/// Those records of a batch that `keeps` says yes to, byte for byte and compressed as they were. It is asked once for
/// each, in order. Errors: those of `decompress`; malformed if a record is damaged; too_large if the codec, with its
/// default level, makes more of the rest than a batch may have.
result<thinned_batch> thin_batch(const batch_view& batch, const std::function<bool(const record_view&, offset)>& keeps);

/// The batch with a tombstone at each of these offsets that has no record; it must cover them all. They get the time of
/// the first record. Errors as those of thin_batch().
result<bytes> with_tombstones(const batch_view& batch, const std::map<offset, std::string_view>& keys);

/// The batch without records: still of the same producer, with the same sequence numbers. It has no time.
bytes without_records(const batch_view& batch);
/// Says that nothing is left of the offsets [base, last].
bytes empty_batch(offset base, offset last, leader_epoch epoch);

} // namespace troupe::record
