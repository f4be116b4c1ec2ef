// The changes of a consumer or share group that are not committed yet, and the replies that wait for them.
//
// One write is in flight at a time and carries every change so far. A refused write is merged into the next one. So the
// log always holds a state that the group was in, and no member learns of a state that a failover could undo.
#pragma once

#include "runtime/coordinator/group_context.hpp"
#include "runtime/coordinator/group_records.hpp"

#include <map>

namespace troupe::coordinator {

class change_queue {
public:
  void add(consumer_record change);
  void add(share_record change);
  /// The tombstone of the classic group that this one replaces.
  void add(generation_record change) { next_.records[{}] = std::move(change); }
  /// Moves the reply to `ready` now, or once the changes so far are written.
  void reply(given_answer answer, std::vector<given_answer>& ready);

  /// The records to append now; may be empty.
  std::vector<group_record> next_write(std::int64_t now_ms);
  void written(errc code, std::int64_t now_ms, std::vector<given_answer>& ready);

  bool empty() const noexcept { return next_.records.empty() && in_flight_.records.empty(); }
  /// Requests should wait for the write in flight, or the next one could outgrow a batch.
  bool is_full() const noexcept {
    return !in_flight_.records.empty() && next_.member_bytes >= member_metadata_max_bytes;
  }
  /// When a refused write is retried.
  std::int64_t due_ms() const noexcept { return retry_ms_.value_or(no_deadline_ms); }

private:
  struct batch {
    std::map<std::pair<consumer_key, share_key>, group_record> records;
    std::vector<given_answer> replies;
    std::size_t member_bytes = 0; ///< of the records with subscriptions or snapshots, whose size clients choose
  };

  batch next_;
  batch in_flight_;
  std::optional<std::int64_t> retry_ms_;
};

} // namespace troupe::coordinator
