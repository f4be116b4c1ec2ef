// One member's request to one share-partition: it acknowledges, then fetches or closes.
#pragma once

#include "runtime/base/types.hpp"

#include <atomic>
#include <memory>
#include <optional>
#include <vector>

namespace troupe::share {

/// How long a request waits for the coordinator or the disk, beyond its own wait for records.
constexpr std::int64_t stall_max_ms = 5'000;

/// Kafka's numbers, and then Troupe's own. <troupe/share_types.hpp> describes them.
enum class acknowledge_type : std::int8_t { gap, accept, release, reject, renew, postpone = 100, abandon };

struct acknowledgement {
  offset first;
  offset last;
  acknowledge_type type = acknowledge_type::accept;
  std::string error{}; ///< why the record at `first` has failed, if its worker has said so
};

/// Whether a fetch gets postponed records or the others. The numbers are those of ShareFetch.
enum class retry_order : std::int8_t { by_partition, retries_first, new_first, new_only };

/// The limits of one ShareFetch. Its partitions draw on them concurrently, so nothing is acquired that cannot be sent.
struct fetch_budget {
  std::atomic<std::int64_t> records{0};    ///< a partition takes all, and puts back what it has not used
  std::atomic<std::int64_t> size_bytes{0}; ///< may be exceeded by one batch
  std::int64_t min_bytes = 0;
  std::int64_t wait_ms = 0;
  bool is_exact = false;  ///< do not round `records` up to the end of a batch
  bool postpones = false; ///< see client::share_options
  retry_order order = retry_order::by_partition;
  std::optional<timestamp_ms> skips_spent_since = {}; ///< see client::acquire_records
  bool starts_at_earliest = false;                    ///< this and the next two are as in client::share_options
  bool runs_in_parallel = false;
  bool defaults_to_earliest = false;
  bool defaults_to_committed = false; ///< unless the group sets share.isolation.level
};

struct request {
  std::string member;
  std::vector<acknowledgement> acknowledgements = {}; ///< ascending and disjoint; all apply or none does
  std::shared_ptr<fetch_budget> fetch = {};           ///< null: acquire nothing
  bool is_first = false;                              ///< the session has just added the partition
  bool closes = false;                                ///< release what the member still holds
  bool resumes = false;                               ///< load the stored state, although no member fetches
  bool undoes_deliveries = false;                     ///< with `closes`: those deliveries do not count
};

} // namespace troupe::share
