// Decides when an instance has read enough of its changelog, and whether that state matches its offsets. Pure.
#pragma once

#include "runtime/worker/time/clocks.hpp"

#include <troupe/record_batch.hpp>

namespace troupe::worker {

class restore_progress {
public:
  enum class mismatch : std::uint8_t {
    none,
    no_offsets,  ///< there is state, but some inputs have no offset
    state_ahead, ///< the changelog has committed records beyond the mark, as after a loss of offsets
  };

  /// `marked_end` is where the changelog ended at the last commit; empty if offsets are missing. It is 0 if an operator
  /// has chosen the offsets, which then match any state.
  restore_progress(std::optional<offset> marked_end, bool is_exactly_once)
      : marked_end_(marked_end), is_exactly_once_(is_exactly_once) {}

  void add(const client::record_batch& records) {
    if (marked_end_ && records.next_offset() <= marked_end_)
      return;
    for (const auto& one : records) {
      last_change_ = wall_instant{one.timestamp.value()};
      last_offset_ = one.offset;
    }
  }
  /// The reader has found nothing after `next`. Returns whether the restore is complete.
  bool add_end(offset next) {
    has_seen_end_ = true;
    return next >= marked_end_;
  }

  bool has_seen_end() const { return has_seen_end_; }
  /// Of the state's last record. These two are known only if there is a mismatch.
  std::optional<wall_instant> last_change() const { return last_change_; }
  offset last_offset() const { return last_offset_; }

  mismatch compare(bool has_state) const {
    if (!marked_end_)
      return has_state ? mismatch::no_offsets : mismatch::none;
    const auto is_ahead = is_exactly_once_ && marked_end_ > offset{0} && last_offset_ >= marked_end_;
    return is_ahead ? mismatch::state_ahead : mismatch::none;
  }

private:
  std::optional<offset> marked_end_;
  bool is_exactly_once_;
  std::optional<wall_instant> last_change_;
  offset last_offset_ = no_offset;
  bool has_seen_end_ = false;
};

} // namespace troupe::worker
