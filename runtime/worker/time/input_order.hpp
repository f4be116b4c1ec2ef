// The earliest timestamp among the records that an instance has yet to handle, as far as a scan has read them. Pure.
//
// For each lane it keeps the minima of the timestamps from each offset on. If those are too many, neighbours are merged
// into the earlier time, so the result may be too early, but is never too late.
#pragma once

#include "runtime/worker/time/clocks.hpp"

#include <troupe/group_types.hpp>

#include <deque>
#include <map>

namespace troupe::worker {

class input_order {
public:
  static constexpr std::size_t minima_max = 1 << 17;

  struct lane_key {
    client::named_partition input;
    std::int64_t origin = 0; ///< the lane of a repartition partition

    bool operator<(const lane_key& other) const {
      return origin != other.origin ? origin < other.origin : input < other.input;
    }
  };
  struct extent {
    offset read{0};    ///< the records before it are added
    offset covered{0}; ///< likewise all that had entered any input before the records below this offset
  };

  /// In the order of the lane's offsets.
  void add(const lane_key& key, offset at, wall_instant time) {
    auto& lane = lanes_[key];
    if (!lane.minima.empty() && time < lane.last_time)
      lane.sorted_from = at;
    lane.last_time = time;
    size_ -= lane.minima.size();
    append(lane.minima, {at, time});
    size_ += lane.minima.size();
    if (size_ > minima_max)
      coarsen();
  }

  extent& extent_of(const client::named_partition& input) { return extents_[input]; }
  std::size_t size() const noexcept { return size_; }

  /// The lane's records before `next` are handled.
  void pass(const lane_key& key, offset next) {
    const auto found = lanes_.find(key);
    if (found == lanes_.end())
      return;
    for (auto& minima = found->second.minima; !minima.empty() && minima.front().last < next; --size_)
      minima.pop_front();
  }

  /// Likewise for all lanes of the inputs.
  void pass(const client::offset_map& positions) {
    for (const auto& [key, lane] : lanes_)
      if (const auto found = positions.find(key.input); found != positions.end())
        pass(key, found->second.next);
  }

  /// Of the next record, which has this offset and timestamp, and of all that are not handled. Empty if no scan covers
  /// that record.
  std::optional<wall_instant> earliest_from(const lane_key& key, offset at, wall_instant time) {
    if (at >= extents_[key.input].covered)
      return std::nullopt;
    pass(key, at);
    const auto own = lanes_.find(key);
    for (auto one = lanes_.begin(); one != lanes_.end(); ++one)
      if (const auto& lane = one->second; !lane.minima.empty() && (one != own || at < lane.sorted_from))
        time = std::min(time, lane.minima.front().time);
    return time;
  }

private:
  /// No record after the previous minimum is earlier.
  struct minimum {
    offset last;
    wall_instant time;
  };
  struct lane_times {
    std::deque<minimum> minima; ///< the offsets and the times rise
    offset sorted_from{0};      ///< no timestamp steps back after this record
    wall_instant last_time{0};
  };

  void append(std::deque<minimum>& minima, minimum next) const {
    while (!minima.empty() && minima.back().time >= next.time)
      minima.pop_back();
    if (!minima.empty() && minima.back().last.value() / grain_ == next.last.value() / grain_)
      minima.back().last = next.last;
    else
      minima.push_back(next);
  }

  void coarsen() {
    grain_ *= 2;
    size_ = 0;
    for (auto& [key, lane] : lanes_) {
      std::deque<minimum> fewer;
      for (const auto& one : lane.minima)
        append(fewer, one);
      size_ += fewer.size();
      lane.minima = std::move(fewer);
    }
  }

  std::map<lane_key, lane_times> lanes_;
  std::map<client::named_partition, extent> extents_;
  std::size_t size_ = 0;
  std::int64_t grain_ = 1; ///< so many offsets share a minimum
};

} // namespace troupe::worker
