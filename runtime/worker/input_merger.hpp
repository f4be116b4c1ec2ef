// Merges the inputs of an instance by timestamp. Pure.
//
// The record with the lowest timestamp goes first, as long as every other input either has a record waiting or is known
// to be at its end. Each input keeps its own order, and the input that is listed first wins a tie.
#pragma once

#include <troupe/group_types.hpp>
#include <troupe/record_batch.hpp>

#include <deque>
#include <utility>

namespace troupe::worker {

/// How long the other inputs wait for one that delivers nothing, such as a partition without a leader.
constexpr std::int64_t merge_patience_ms = 10'000;

/// Consecutive records of one batch.
struct input_slice {
  client::named_partition input;
  client::record_batch records{};         ///< empty: only progress, up to the current end of the input
  client::record_batch::iterator first{}; ///< into `records`
  offset next = no_offset;
};

class input_merger {
public:
  struct flow_change {
    client::named_partition input;
    bool is_paused = false;
  };

  explicit input_merger(const std::vector<client::named_partition>& inputs);

  void add(client::record_batch records);
  /// The input has no records from `next` on, for now.
  void add_end(const client::named_partition& input, offset next);
  /// The records to handle next; nothing if there are none, or if another input may have earlier ones.
  std::optional<input_slice> take(std::int64_t now_ms);

  /// When take() stops waiting, if it does wait.
  std::optional<std::int64_t> due_at_ms() const;
  /// The inputs that take() has stopped waiting for.
  std::vector<client::named_partition> take_overdue() { return std::exchange(overdue_, {}); }
  /// Bounds the memory: an input is paused while it has two batches here.
  std::vector<flow_change> take_flow_changes() { return std::exchange(flow_changes_, {}); }

private:
  struct lane {
    client::named_partition input;
    std::deque<client::record_batch> batches{};
    client::record_batch::iterator head{}; ///< into the first batch
    std::optional<offset> end{};           ///< to pass on after the batches
    bool is_awaited = true;                ///< it may have more than `batches`
    bool is_paused = false;
  };

  void regulate(lane& which);
  input_slice cut(lane& from, const lane* rival);

  std::vector<lane> lanes_;
  std::map<client::named_partition, std::size_t> lane_of_;
  std::optional<std::int64_t> waits_since_ms_;
  std::vector<client::named_partition> overdue_;
  std::vector<flow_change> flow_changes_;
};

} // namespace troupe::worker
