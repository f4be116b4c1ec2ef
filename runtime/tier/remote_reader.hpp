// Reads partitions' records from the object store. No call waits: one that lacks something starts its download and
// returns nothing, and the caller repeats it after the next download has ended.
#pragma once

#include "runtime/record/inspect.hpp"
#include "runtime/tier/data_object.hpp"
#include "runtime/tier/download_cache.hpp"

namespace troupe::tier {

/// A partition's part in the store.
struct remote_log {
  metadata::shared_tier_state state;
  manifest_ptr known{}; ///< the manifest that the state names, if the caller has it
};

struct remote_read {
  offset from; ///< at or above the start, and below the end
  std::size_t max_bytes = 0;
  bool at_least_one = false;
  bool for_consumer = true; ///< leaves out the batches that compaction has emptied
  offset ahead_end{0};      ///< the reader will not come here for what lies above
};

struct remote_batches {
  std::vector<bytes> slices{}; ///< of one object
  std::size_t size_bytes = 0;
  offset next{0};
  std::vector<record::aborted_transaction> aborted{};
};

struct remote_record {
  offset at = no_offset; ///< no_offset: there is none
  timestamp_ms timestamp = no_timestamp;
  leader_epoch epoch = no_leader_epoch;
};

/// Nothing: not yet. An error is that of a download, or of a damaged or missing object.
template <class T>
using attempt = result<std::optional<T>>;

class remote_reader {
public:
  /// As for download_cache.
  remote_reader(objects::object_store& store, const clock_port& clock, std::size_t cache_bytes,
                const std::function<void(const result<std::size_t>&)>& on_loaded)
      : indexes_(store, clock, cache_bytes / 8, on_loaded), blocks_(store, clock, cache_bytes / 8 * 7, on_loaded) {}

  attempt<remote_batches> read(const remote_log& log, const remote_read& what);
  /// Whether read() would return something other than "not yet".
  bool prepare(const remote_log& log, const remote_read& what);
  /// The first record in [from, limit) with at least that timestamp. The search may pass `limit` within a block.
  attempt<remote_record> find_by_time(const remote_log& log, timestamp_ms timestamp, offset from, offset limit);
  /// The first record with the largest timestamp.
  attempt<remote_record> find_max_timestamp(const remote_log& log);

  std::size_t cached_bytes() const { return indexes_.size_bytes() + blocks_.size_bytes(); }

private:
  class walk;

  download_cache indexes_; ///< manifests, pages and footers
  download_cache blocks_;
};

} // namespace troupe::tier
