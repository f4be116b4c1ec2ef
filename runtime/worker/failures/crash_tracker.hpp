// Counts the crashes of a handler across processes, and decides how carefully its next records are handled. Pure.
//
// A fatal signal names its record, because the dying process commits that (crashed()). SIGKILL and _exit() name
// nothing, and look like an ordinary kill -9. They are narrowed down by a probation, which each start commits:
//
//     no start is on record    full speed
//     one unfinished start     each of the first records is committed as `trying` and handled alone; then small batches
//     two or more              the same, as a trial
//
// A start is finished once it has caught up, has lasted probation_ms, or stops in order. A trial is work that may crash
// the process, so it needs the trial_gate. Every retry of a suspect record is one.
#pragma once

#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/failures/failure_tracker.hpp"

#include <utility>
#include <vector>

namespace troupe::worker {

constexpr std::int64_t probation_ms = 10'000;
/// Crashes outside a record are in a row if the instance has not run this long between them.
constexpr std::int64_t fault_memory_ms = 600'000;
/// Records that a careful start handles alone, and the size of its batches afterwards.
constexpr std::uint64_t careful_records = 100;

struct crash_policy {
  std::int64_t max_attempts = 3;
  bool has_dead_letters = false;
  std::int64_t epoch = 0; ///< a change grants new attempts
};

/// How a call of the handler may proceed.
struct crash_verdict {
  enum class kind : std::uint8_t {
    run,
    presumed_trial, ///< the process ended, and the cause is not known
    certain_trial,  ///< this handler has crashed a process
    refuse,
  };

  kind what = kind::run;
  std::string why{};                          ///< unless it may simply run
  bool is_alone = false;                      ///< commit try_alone() first
  std::optional<std::uint64_t> records_max{}; ///< commit after so many
  std::optional<std::int64_t> end_offset{};   ///< of the first record that needs a verdict of its own
};

class crash_tracker {
public:
  explicit crash_tracker(crash_policy policy) : policy_(policy) {}

  /// Takes over what the previous owner of an input has committed.
  void load(const client::named_partition& input, const client::group_offset& commit);
  /// The mark to commit with the offset `next`.
  input_mark mark(const client::named_partition& input, offset next) const;
  /// Whether the marks must be committed before the handler continues. Resets that.
  bool take_change() { return std::exchange(has_changed_, false); }
  /// Forgets the records below these offsets.
  void committed(const client::offset_map& offsets);

  // --- starts ---

  crash_verdict judge_start() const;
  /// Before the first call of the handler. Only the first one counts.
  void begin_probation(client::partition_set inputs);
  /// Everything up to the current end of the input is handled.
  void reached_end(const client::named_partition& input) { behind_.erase(input); }
  /// The handler has run for this long.
  void running_for(std::int64_t time_ms);
  /// The running time at which running_for() has something to do, if any.
  std::optional<std::int64_t> next_review_ms() const;
  /// The instance stops in order.
  void end_probation();
  /// Whether all of the handler's work is a trial, and not just its suspect records.
  bool is_on_trial() const { return is_on_probation_ && (found_starts_ > 1 || has_faults()); }

  // --- records ---

  crash_verdict judge(const client::named_partition& input, std::int64_t record_offset) const;
  /// Those that are not given to the handler.
  failed_records dead_letters(const client::named_partition& input) const;
  void try_alone(const client::named_partition& input, std::int64_t record_offset);
  /// The record was not handled after all.
  void cancel_try();
  /// A step has returned or failed without a crash, after handling so many records.
  void survived(std::uint64_t handled);
  /// The process is about to end. `input` is empty outside a record.
  void crashed(const std::optional<client::named_partition>& input, std::int64_t record_offset, int signal);
  /// Grants new attempts to the next process.
  void forgive();

  // --- stored timers, windows and results, by due_row::id() ---

  /// With crashed() outside a record. 0: the call was for none of them.
  void crashed_in(std::uint64_t timer) { crashed_timer_ = timer; }
  std::uint64_t crashed_timer() const { return faults_ > 0 ? crashed_timer_ : 0; }
  /// Those that are not given to the handler.
  failed_timers dead_timers() const;
  void gave_up(std::uint64_t timer);

  // --- durable calls, by their ids ---

  /// The next crashed() outside a record counts against this call.
  void blame_call(std::string_view id) { blamed_call_ = name_hash(id); }
  /// Before the start. Forgets the crashes of other calls, and returns the positions of the calls to give up. Without a
  /// dead-letter topic there are none, and judge_start() refuses instead.
  std::vector<std::size_t> judge_calls(const std::vector<std::string_view>& open_ids);
  /// Its task has returned, or the call has ended.
  void forget_call(std::string_view id) { calls_.erase(name_hash(id)); }

private:
  bool has_faults() const { return faults_ > 0 || !calls_.empty(); }
  bool is_trying() const;
  /// An end without a signal may have had another cause, so it takes two of them.
  std::int64_t attempts_allowed(bool is_certain) const;
  bool is_exhausted(const input_mark& record) const { return record.crashes >= attempts_allowed(record.signal != 0); }

  crash_policy policy_;
  std::map<client::named_partition, input_mark> records_;
  client::partition_set behind_;
  std::map<std::int64_t, std::int64_t> calls_; ///< as input_mark::calls
  std::optional<std::int64_t> blamed_call_;
  std::string exhausted_call_;
  std::int64_t found_starts_ = 0;
  std::int64_t starts_ = 0;
  std::int64_t faults_ = 0;
  std::uint64_t handled_ = 0;
  std::uint64_t crashed_timer_ = 0;
  std::uint64_t skipped_timer_ = 0;
  bool has_begun_ = false;
  bool is_on_probation_ = false;
  bool has_changed_ = false;
};

} // namespace troupe::worker
