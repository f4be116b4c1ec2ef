// What the intake hands out; see intake.hpp.
#pragma once

#include <troupe/group_types.hpp>
#include <troupe/record_batch.hpp>

#include <deque>
#include <utility>

namespace troupe::worker {

/// How long the other inputs wait for one that delivers nothing, such as a partition without a leader.
constexpr std::int64_t merge_patience_ms = 10'000;

class intake;

struct lane_address {
  std::uint32_t partition = 0;
  std::uint32_t lane = 0;
};

/// Consecutive records of one batch.
struct input_slice {
  client::named_partition input;
  client::record_batch records{};         ///< empty: only progress, up to the current end of the input
  client::record_batch::iterator first{}; ///< into `records`
  offset next = no_offset;
  lane_address lane{};
};

/// An intake that only merges by timestamp. It is kept for programs of 0.6.0.
class input_merger {
public:
  struct flow_change {
    client::named_partition input;
    bool is_paused = false;
    bool needs_confirmation = false; ///< once the batches from before the pause have arrived
    std::optional<offset> next{};    ///< where the reader resumes, if not where it is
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
  std::vector<client::named_partition> take_overdue();
  /// Bounds the memory.
  std::vector<flow_change> take_flow_changes();

private:
  std::shared_ptr<intake> intake_;
  std::map<client::named_partition, offset> ends_; ///< to pass on after the batches
};

} // namespace troupe::worker
