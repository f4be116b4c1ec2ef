// The watermark of instances that get records from each other through the repartition topic. Pure.
//
// Each commit has the latest time that its instance has read from the inputs. An instance that is behind may still
// forward records from that time on, so the earliest such time bounds the watermark of all. One that has read all of
// its inputs holds up nobody.
#pragma once

#include "runtime/worker/crash_mark.hpp"

#include <troupe/group_types.hpp>

#include <algorithm>
#include <deque>

namespace troupe::worker {

using end_offsets = std::map<client::named_partition, offset>;

inline bool has_unread_input(const client::offset_map& commits, const end_offsets::value_type& input_end) {
  const auto commit = commits.find(input_end.first);
  return (commit != commits.end() ? commit->second.next : offset{0}) < input_end.second;
}

/// `commits` were fetched before `input_ends`. The result holds for an instance once it has handled all that its
/// repartition partition had after that.
inline std::int64_t shared_watermark_ms(const client::offset_map& commits, const end_offsets& input_ends) {
  std::int64_t latest_ms = 0;
  auto bound_ms = INT64_MAX;
  for (const auto& input_end : input_ends) {
    const auto commit = commits.find(input_end.first);
    const auto time_ms = commit != commits.end() ? parse_crash_mark(commit->second.metadata).time : 0;
    latest_ms = std::max(latest_ms, time_ms);
    if (has_unread_input(commits, input_end))
      bound_ms = std::min(bound_ms, time_ms);
  }
  return std::min(latest_ms, bound_ms);
}

/// The shared watermarks that wait until an instance has handled its repartition partition up to their `end`.
class watermark_queue {
public:
  void add(offset end, std::int64_t time_ms, bool is_all_input_read) {
    idle_from_ = is_all_input_read ? std::optional{end} : std::nullopt;
    if (time_ms <= (waiting_.empty() ? reached_ms_ : waiting_.back().second))
      return;
    if (waiting_.size() == waiting_max)
      waiting_.pop_back();
    waiting_.emplace_back(end, time_ms);
  }

  /// The progress of the other instances could not be read.
  void note_unknown() { idle_from_.reset(); }

  std::int64_t time_ms_at(offset handled) {
    for (; !waiting_.empty() && waiting_.front().first <= handled; waiting_.pop_front())
      reached_ms_ = waiting_.front().second;
    return reached_ms_;
  }

  /// Whether no instance has a record left to forward. Only then may the watermark follow the clock.
  bool is_idle_at(offset handled) const { return idle_from_ && *idle_from_ <= handled; }

private:
  /// Beyond that, the latest one is replaced.
  static constexpr std::size_t waiting_max = 1'000;

  std::deque<std::pair<offset, std::int64_t>> waiting_;
  std::int64_t reached_ms_ = 0;
  std::optional<offset> idle_from_;
};

} // namespace troupe::worker
