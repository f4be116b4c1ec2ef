#include "runtime/storage/log/consumer_view.hpp"

#include "runtime/record/inspect.hpp"

#include <limits>

namespace troupe::storage {

bool is_hidden_from_consumer(const record::batch_view& batch, offset from, offset limit, bool is_first) {
  if (is_first && batch.next_offset() == limit)
    return false;
  if (batch.record_count() == 0)
    return true;
  if (batch.record_count() > from - batch.base_offset()) // they cannot all lie below `from`
    return false;
  constexpr timestamp_ms any_time{std::numeric_limits<std::int64_t>::min()};
  record::decompression_budget budget;
  auto next = record::find_by_time(batch, any_time, from, budget);
  return next.has_value() && !next->has_value();
}

} // namespace troupe::storage
