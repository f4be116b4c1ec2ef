// The delivery state of the offsets that a share group is working on, as runs of offsets in the same state.
//
//     available -> acquired
//     acquired  -> finished    accepted
//               -> delayed     released, postponed, or its lock expired
//               -> exhausted   the same, at the delivery limit; or abandoned
//               -> rejected
//     delayed   -> available   the release is stored and the back-off is over
//     rejected, exhausted -> finished   copied to the dead-letter topic; at once without one
//
// This class has the transitions. The run_table holds the runs, the retry_scheduler chooses among the available ones,
// and run_snapshots stores them in the form of run_codec.hpp.
#pragma once

#include "runtime/base/cursor.hpp"
#include "runtime/coordinator/group_commands.hpp"
#include "runtime/coordinator/shard.hpp"
#include "runtime/metadata/configs/share_config.hpp"
#include "runtime/share/request.hpp"

#include <memory>
#include <span>
#include <utility>

namespace troupe::share {

/// The first four are stored.
enum class record_state : std::int8_t { available, finished, rejected, exhausted, acquired, delayed };

/// Numbers of offsets, for metrics.
struct delivery_counts {
  std::uint64_t delivered = 0;
  std::uint64_t accepted = 0;
  std::uint64_t released = 0;
  std::uint64_t rejected = 0;
  std::uint64_t expired = 0;
  std::uint64_t exhausted = 0;
  std::uint64_t dead_lettered = 0;
  std::uint64_t lost = 0; ///< removed by retention or compaction before they were finished
};

/// This many records may wait for a retry, without counting against the lock limit.
constexpr std::int64_t waiting_records_max = 100'000;

/// Since the group's offsets were last reset.
struct failure_totals {
  std::int64_t failed = 0;                  ///< rejected, or delivered too often
  std::int64_t discarded = 0;               ///< of those, without a dead letter
  timestamp_ms discarded_at = no_timestamp; ///< of the latest
  std::int64_t waiting = 0;                 ///< have had a failed delivery, and get another
  timestamp_ms waiting_since = no_timestamp;
  std::int64_t lost = 0;               ///< as in delivery_counts
  timestamp_ms lost_at = no_timestamp; ///< when the latest was noticed
};

/// A postponed record is spent once it has had as many deliveries as the delivery limit. It is still retried, but a
/// worker that must end leaves it in the queue.
struct spent_records {
  offset below = no_offset;              ///< every lower offset is finished, spent, or held up by spent ones
  timestamp_ms failed_at = no_timestamp; ///< every spent record has failed at this time or later
  friend bool operator==(const spent_records&, const spent_records&) = default;
};

/// The failed deliveries of a record.
struct retry_history {
  std::int32_t postponed = 0; ///< the deliveries up to the last one that was postponed
  timestamp_ms first = no_timestamp;
  timestamp_ms last = no_timestamp;
  friend bool operator==(const retry_history&, const retry_history&) = default;
};

struct window_context {
  const metadata::share_config& config;
  std::int64_t now_ms;
  std::uint64_t next_write; ///< the sequence of the state write that will carry a change
  std::uint64_t stored;     ///< that of the last committed one
  delivery_counts& counts;
  timestamp_ms wall = no_timestamp;
};

/// The offsets [first, end).
struct offset_run {
  offset first;
  offset end;
  std::int16_t deliveries = 0;
  record_state state = record_state::available;
  retry_history retries = {};
};

/// The records that one fetch may acquire next.
struct delivery_turn {
  bool is_for_postponed = false; ///< otherwise for those that were released or never delivered
  offset from{0};
  std::optional<timestamp_ms> skips_spent_since = {}; ///< as in fetch_budget
};

/// Why a read has returned no records although the log has them.
enum class read_delay : std::uint8_t { pending, failed };

struct run_status;

class delivery_window {
public:
  explicit delivery_window(offset start);
  delivery_window(const delivery_window& other);
  delivery_window(delivery_window&&) noexcept;
  delivery_window& operator=(const delivery_window& other);
  delivery_window& operator=(delivery_window&&) noexcept;
  ~delivery_window();

  /// Error: malformed.
  static result<delivery_window> restore(const coordinator::share_state& state, const window_context& context);
  /// Call it before store(), and store both together. Nothing: the last one still serves. Empty: none is needed.
  std::optional<std::string> take_snapshot();
  void store(coordinator::share_state& into) const;
  /// Whether something that must be stored has happened since the last call.
  bool take_change() { return std::exchange(has_changed_, false); }

  offset start() const;
  offset end() const;
  /// No first delivery begins at or above it. Finished offsets, and those that wait for a retry, move it forward.
  offset limit(const metadata::share_config& config) const;
  /// Decides whose turn it is in that fetch, or in one without preferences, and returns the first run to deliver. The
  /// log has nothing from `log_end` on. Call it after every change.
  std::optional<offset_run> choose_next(offset log_end, const window_context& context,
                                        const fetch_budget* fetch = nullptr);
  /// The latest choice. resume() returns to it after those for other fetches.
  delivery_turn turn() const;
  void resume(const delivery_turn& turn);
  /// The first run of the chosen turn at or after `from`; an empty one at end() if the window may grow.
  std::optional<offset_run> next_available(offset from, const metadata::share_config& config) const;
  /// The first stored run at or after `from` that waits for the dead-letter topic.
  std::optional<offset_run> next_dead(offset from, const window_context& context) const;
  /// The one of those runs to read next.
  std::optional<offset_run> choose_dead(const window_context& context);
  /// The chosen run cannot be read now, so it gives up its turn.
  void defer(const offset_run& run, read_delay why, const window_context& context);

  /// The next batch has replayed dead letters, so only a read_committed read may extend the window.
  bool awaits_commit() const { return awaits_commit_; }
  void set_awaits_commit(bool awaits) { awaits_commit_ = awaits; }
  /// A reset has set the start, and the log has not reached it yet.
  bool awaits_start() const { return awaits_start_; }
  void set_awaits_start(bool awaits) { awaits_start_ = awaits; }

  /// The log has offsets up to `end`.
  void extend(offset end);
  /// The log has nothing to deliver in [first, end). Locks stay. Returns how many offsets that finishes.
  std::uint64_t skip(offset first, offset end);
  /// As skip(), for records that retention or compaction has removed. The next advance() counts them as lost.
  void lose(offset first, offset end);
  /// The log has lost the offsets from `end` on.
  void truncate(offset end);
  /// Locks [first, end), which is available and lies in one run. `shares_worker` is fetch_budget::runs_in_parallel.
  void acquire(offset first, offset end, const std::string& member, const window_context& context,
               bool shares_worker = false);
  /// Errors: invalid_record_state, invalid_request.
  result<void> acknowledge(const std::string& member, std::span<const acknowledgement> all,
                           const window_context& context);
  void release(const std::string& member, const window_context& context);
  /// As release(), but the deliveries do not count.
  void undo_deliveries(const std::string& member);
  /// Applies changes of the config, and ends locks and delays. Returns when to call it again.
  std::int64_t advance(const window_context& context);

  /// Aborts if the indexes do not match the runs. It reads all of them.
  void check_invariants() const;

private:
  struct parts;

  std::vector<offset_run> held_by(const std::string& member) const;
  result<void> check(const std::string& member, const acknowledgement& one, const window_context& context) const;
  void settle(run_status& one, std::uint64_t size, acknowledge_type type, const window_context& context);
  void retry(run_status& one, std::uint64_t size, const window_context& context);
  void interrupt(run_status& one, std::uint64_t size, const window_context& context);
  void delay(run_status& one, const window_context& context);
  void give_up(run_status& one, std::uint64_t size, record_state why, const window_context& context);
  void discard(run_status& one, std::uint64_t size, const window_context& context);
  void finish(run_status& one);
  void follow_backoff(const metadata::share_config& config);
  void count_losses(const window_context& context);
  void sum_up_spent(const metadata::share_config& config);

  std::unique_ptr<parts> parts_;
  failure_totals failures_; ///< except for the waiting records, which the table counts
  bool awaits_commit_ = false;
  bool awaits_start_ = false;
  bool has_changed_ = false;
};

failure_totals failures_of(const coordinator::share_state& state);
/// Nothing if no record is spent, or if metadata.version did not allow storing that.
std::optional<spent_records> spent_records_of(const coordinator::share_state& state);

/// Whether a stored state has records that wait for the dead-letter topic.
bool has_dead_records(const coordinator::share_state& state);

} // namespace troupe::share
