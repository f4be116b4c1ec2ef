// Counts a handler's failures and decides between a retry, a dead letter and giving up.
#pragma once

#include "runtime/worker/failures/diagnostic.hpp"

#include <troupe/group_types.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace troupe::worker {

struct failure_policy {
  std::int64_t max_restarts = -1; ///< in a row; -1: no limit
  std::int64_t max_attempts = 0;  ///< of a record before it is a dead letter; 0: there are no dead letters
  std::int64_t backoff_ms = 10;
  std::int64_t backoff_max_ms = 10'000;
  bool is_queue = false;             ///< the broker counts the attempts of each record
  std::int64_t max_ask_attempts = 0; ///< of an ask, whose caller is then told; 0: as max_attempts
};

struct handler_failure {
  diagnostic error;
  std::optional<client::named_partition> input{}; ///< empty: in a timer or a hook
  std::int64_t record_offset = 0;
  bool is_undecodable = false;                ///< a retry would fail again
  bool is_instance_fault = false;             ///< such as a full store; never makes the record a dead letter
  std::optional<std::size_t> full_at_bytes{}; ///< the size of the stores, if they had no room
  std::uint64_t timer = 0;                    ///< the id of a stored timer or window, or 0
  bool is_ask = false;
  bool is_outage = false;      ///< of another system, so it does not count against max_restarts
  bool needs_operator = false; ///< to end that outage

  /// One printable line of bounded length.
  diagnostic describe() const;
};

struct failed_record {
  std::int64_t attempts = 0;
  std::string error{}; ///< for the dead letter, so with the text of the record
  bool is_dead_letter = false;
  std::int64_t instance_faults = 0;           ///< these are not attempts
  std::optional<std::size_t> full_at_bytes{}; ///< of the last failure
};

/// By offset.
using failed_records = std::map<std::int64_t, failed_record>;
/// By id.
using failed_timers = std::map<std::uint64_t, failed_record>;

class failure_tracker {
public:
  explicit failure_tracker(failure_policy policy) : policy_(policy) {}

  /// The delay before the restart, or nothing if the policy allows none.
  std::optional<std::int64_t> failed(const handler_failure& failure, std::int64_t now_ms);
  /// The delay after so many failures in a row.
  std::int64_t backoff_ms(std::int64_t in_a_row) const;
  /// The records that must go to the dead-letter topic instead of the handler.
  failed_records dead_letters(const client::named_partition& input) const;
  failed_timers dead_timers() const;
  /// The next commit covers their dead letters.
  void dead_timers_written() { forgets_dead_timers_ = true; }
  /// The first record from `record_offset` on that found the stores full, with their size at the time.
  std::optional<std::pair<std::int64_t, std::size_t>> next_without_room(const client::named_partition& input,
                                                                        std::int64_t record_offset) const;
  /// Forgets the records below these offsets. Until then they may be read again.
  void committed(const client::offset_map& offsets);
  /// In a queue: a record was accepted, which ends a row of failures.
  void succeeded() { other_failures_ = 0; }

private:
  failed_record* find_or_add(const handler_failure& failure);

  failure_policy policy_;
  std::map<client::named_partition, failed_records> records_;
  failed_timers timers_;
  bool forgets_dead_timers_ = false;
  std::int64_t other_failures_ = 0;
  std::int64_t outages_ = 0;
  std::int64_t restarted_ms_ = 0;
};

} // namespace troupe::worker
