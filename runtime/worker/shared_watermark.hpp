// The watermark of instances that get records from each other through the repartition topic. Pure.
//
// Each commit has the latest time that its instance has read from the inputs. An instance that is behind may still
// forward records from that time on, so the earliest such time bounds the watermark of all. One that has read all of
// its inputs holds up nobody.
#pragma once

#include "runtime/worker/crash_mark.hpp"

#include <troupe/group_types.hpp>

#include <algorithm>

namespace troupe::worker {

using end_offsets = std::map<client::named_partition, offset>;

/// `commits` were fetched before `input_ends`. The result holds for an instance once it has handled all that its
/// repartition partition had after that.
inline std::int64_t shared_watermark_ms(const client::offset_map& commits, const end_offsets& input_ends) {
  std::int64_t latest_ms = 0;
  auto bound_ms = INT64_MAX;
  for (const auto& [input, end] : input_ends) {
    const auto commit = commits.find(input);
    const auto has_commit = commit != commits.end();
    const auto time_ms = has_commit ? parse_crash_mark(commit->second.metadata).time : 0;
    latest_ms = std::max(latest_ms, time_ms);
    if ((has_commit ? commit->second.next : offset{0}) < end)
      bound_ms = std::min(bound_ms, time_ms);
  }
  return std::min(latest_ms, bound_ms);
}

} // namespace troupe::worker
