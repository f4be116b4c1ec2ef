// A partition's log as clients see it, where that is not the local log: its start is decided elsewhere, and its older
// records may be elsewhere. A plain topic has none.
#pragma once

#include "actors/storage/disk_messages.hpp"
#include "runtime/storage/log/epoch_cache.hpp"

#include <optional>
#include <string_view>

namespace troupe {

class whole_log {
public:
  /// The offsets that need not be in the local log.
  struct remote_range {
    offset start;
    offset end;
    leader_epoch last_epoch; ///< of the record before `end`
  };

  struct compaction_bounds {
    offset end{INT64_MAX};            ///< no record from here on is compacted
    offset tombstones_end{INT64_MAX}; ///< tombstones and transaction markers from here on stay
  };

  virtual ~whole_log() = default;

  virtual offset start() const = 0;
  virtual std::optional<remote_range> remote() const = 0;
  /// Whether records may leave the local log without being deleted, now or soon.
  virtual bool outlasts_local() const = 0;
  /// Retention may remove the local records below this.
  virtual offset removable_end() const = 0;
  /// Starts to remove the local records below `end`. False unless they all remain in the whole log.
  virtual bool evict_local(offset end) const = 0;
  /// Only if outlasts_local(): why local records are being removed, for the node's log.
  virtual std::string_view deletion_cause() const = 0;
  virtual compaction_bounds compactable() const { return {}; }

  /// False if the epoch ended below the local log, at an offset that is not known here.
  virtual bool knows_end_of(leader_epoch epoch) const = 0;
  virtual storage::epoch_end end_offset_for(leader_epoch epoch) const = 0;
  virtual leader_epoch epoch_at(offset at) const = 0;
  /// Whether the transaction that begins at `first` is known to have committed, though the local log lacks its marker.
  virtual bool has_committed(producer_id producer, offset first) const = 0;

  /// Completes `reply` for a fetch at or above start() and below the local log, and sends it.
  virtual void fetch_remote(const fetch_request& request, fetch_reply reply) const = 0;
  /// Each returns false if only the local log needs to be searched. Otherwise `search` comes back to the actor, unless
  /// a remote record answers it.
  virtual bool search_remote(const search_missed& search) const = 0;
  virtual bool resume_remote_search(const search_missed& search) const = 0;
  /// Starts the remote half of a search for the largest timestamp. Returns who gets the reply of the local half.
  virtual partition_client search_remote_max_timestamp(const list_offset_request& request) const = 0;
};

} // namespace troupe
