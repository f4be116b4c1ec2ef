// Compares a mirror partition with its source, record by record, at both isolation levels.
//
// Either side may lack what its own retention has deleted, and the mirror may lag. In a compacted topic, a committed
// record may be missing on one side only if it is a tombstone or a later record has its key.
#pragma once

#include "actors/operations/link/log_reader.hpp"

namespace troupe::operations {

struct comparison_rules {
  bool is_compacted = false; ///< on either side
  /// Reads only short ranges spread over the log, and only the last shows whether compaction explains a missing record.
  bool is_sampled = false;
  offset expired_below{0};        ///< the mirror's retention may have deleted the offsets below this one
  offset promoted_at = no_offset; ///< the mirror's records from here on are its own
  /// The limit on keys that wait for a later record. Beyond it the log is read again for the other keys.
  std::size_t pending_keys_max = 500'000;
  /// Called with the number of records that were compared since the last call.
  std::function<void(std::int64_t)> on_progress{};
};

struct log_difference {
  offset at;
  std::string message; ///< quotes no key or value, which may be confidential
};

struct log_comparison {
  log_bounds source{};
  log_bounds mirror{};
  std::int64_t records = 0;                   ///< found equal
  std::int64_t compacted = 0;                 ///< records that one side has removed by compaction
  std::int64_t lag = 0;                       ///< offsets that the mirror has yet to copy
  std::optional<log_difference> difference{}; ///< the first
};

result<log_comparison> compare_logs(log_reader& source, log_reader& mirror, const comparison_rules& rules);

} // namespace troupe::operations
