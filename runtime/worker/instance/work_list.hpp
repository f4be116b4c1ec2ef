// The records that one queue worker holds, and how many it acquires next. Pure.
//
//     waiting -> current -> handled -> (flushed, outputs written) -> acknowledged
#pragma once

#include "runtime/worker/time/clocks.hpp"

#include <troupe/share_types.hpp>

#include <deque>
#include <map>

namespace troupe::worker {

class work_list {
public:
  static constexpr std::int64_t batch_max = 500;
  /// In output_failed(): the output came from flush() or a timer.
  static constexpr std::uint64_t all_handled = 0;

  struct verdict {
    client::acquired_record input;
    client::acknowledge_type type = client::acknowledge_type::accept;
    bool must_repeat = false;
    bool is_failed_run = true; ///< of a release; false if the record has not run, or has crashed the process
    std::string error{};       ///< for its dead letter, so with the text of the record
  };

  /// A batch should take about `batch_ms`, so that a worker does not hoard slow records.
  explicit work_list(std::int64_t batch_ms) : batch_ms_(batch_ms) {}

  void add(std::vector<client::acquired_record> records);
  bool has_waiting() const { return !waiting_.empty(); }
  const client::acquired_record& next_waiting() const { return waiting_.front(); }
  const std::deque<client::acquired_record>& waiting() const { return waiting_; }
  bool has_handled() const { return !handled_.empty(); }

  /// Makes the first waiting record the current one.
  const client::acquired_record& begin(steady_instant now);
  /// The handler has returned. Returns the record's id.
  std::uint64_t end(client::acknowledge_type type, steady_instant now);
  /// The handler has failed. The current record, if any, gets `type` at once; without a type it waits again.
  void failed(std::optional<client::acknowledge_type> type, std::string error = {});
  /// The handler has crashed the process, so the current record, if any, is released at once.
  void crashed();
  /// The input is released, or handled again if its own output was not at fault.
  void output_failed(std::uint64_t id, bool is_blameless, const std::string& error = {});
  /// The handled records wait again, because their handler has failed before its flush().
  void repeat_handled();
  /// Lets other workers have the rest of a batch that was too large. A release uses up a delivery, so only records in
  /// their first one go.
  void release_surplus();
  /// Drops the first waiting records while they have lost their locks. False if there was none.
  bool drop_lost();
  /// The effects of all handled records are durable.
  void settle();

  std::vector<verdict> take_verdicts() { return std::exchange(verdicts_, {}); }
  /// Starts at 1, at most doubles, and returns to 1 after a failure.
  std::int32_t next_batch_size();

private:
  std::int64_t batch_ms_;
  std::deque<client::acquired_record> waiting_;
  std::optional<client::acquired_record> current_;
  std::map<std::uint64_t, verdict> handled_;
  std::vector<verdict> verdicts_;
  std::int64_t batch_size_ = 1;
  steady_instant began_;
  // Since next_batch_size().
  std::int64_t calls_ = 0;
  std::int64_t busy_ms_ = 0;
  bool has_failed_ = false;
};

} // namespace troupe::worker
