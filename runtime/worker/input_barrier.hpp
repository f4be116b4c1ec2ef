// Waits until some partitions are handled up to the ends that they had at one moment. Pure.
#pragma once

#include "runtime/worker/shared_watermark.hpp"

namespace troupe::worker {

/// A partition that makes no progress for this long is not waited for until it moves again. It exceeds the default
/// timeout of an actor's transactions, behind which committed records may lie.
constexpr std::int64_t barrier_patience_ms = 60'000;

class input_barrier {
public:
  void await(const client::partition_set& partitions) {
    for (const auto& one : partitions)
      ends_[one] = unknown_end;
  }
  client::partition_set without_end() const {
    client::partition_set found;
    for (const auto& [one, end] : ends_)
      if (end == unknown_end)
        found.insert(one);
    return found;
  }
  void note_ends(const end_offsets& found) {
    for (const auto& [one, end] : found)
      if (const auto awaited = ends_.find(one); awaited != ends_.end())
        awaited->second = end;
  }

  /// `position_of` gives the next offset to handle. Returns the partitions that have just used up their patience.
  template <class Position>
  std::vector<client::named_partition> check(const Position& position_of, std::int64_t now_ms) {
    std::vector<client::named_partition> stalled;
    std::erase_if(ends_, [&](const auto& awaited) {
      const auto& [one, end] = awaited;
      const offset position = position_of(one);
      if (position >= end) {
        behind_.erase(one);
        return true;
      }
      auto& last = behind_[one];
      if (last.position != position)
        last = {position, now_ms};
      if (now_ms - last.since_ms >= barrier_patience_ms && !std::exchange(last.is_stalled, true))
        stalled.push_back(one);
      return last.is_stalled;
    });
    return stalled;
  }
  bool is_passed() const noexcept { return ends_.empty(); }

private:
  static constexpr offset unknown_end{INT64_MAX};

  struct progress {
    offset position = no_offset;
    std::int64_t since_ms = 0;
    bool is_stalled = false;
  };

  end_offsets ends_;
  std::map<client::named_partition, progress> behind_;
};

} // namespace troupe::worker
