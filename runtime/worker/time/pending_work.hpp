// What an instance has yet to do for the input that it has committed. Pure.
#pragma once

#include "runtime/worker/state/state_order.hpp"

#include <array>

namespace troupe::worker {

/// A scan of this store returns one row for each instance: its number, and its encoded pending_work.
constexpr std::string_view pending_work_store = "__troupe.pending";

/// INT64_MAX means that there is none.
struct pending_work {
  std::int64_t now_ms = 0;       ///< by its node's clock
  std::int64_t source_ms = 0;    ///< by context::report_progress()
  std::int64_t call_ms = 0;      ///< when the oldest call was made whose result is not handled
  std::int64_t event_ms = 0;     ///< the latest event time, which the watermark will reach; 0: none
  std::int64_t event_due_ms = 0; ///< no window or event timer is due before this
  std::int64_t idle_due_ms = 0;  ///< when idleness closes that
  std::int64_t shared = 0;       ///< 1: the event times of all instances move its watermark
};

constexpr std::array pending_work_members{
    &pending_work::now_ms,       &pending_work::source_ms,   &pending_work::call_ms, &pending_work::event_ms,
    &pending_work::event_due_ms, &pending_work::idle_due_ms, &pending_work::shared};

inline std::string encode_pending_work(const pending_work& work) {
  std::string row;
  for (const auto member : pending_work_members)
    append_time(row, work.*member);
  return row;
}

inline pending_work decode_pending_work(std::string_view row) {
  pending_work work;
  for (std::size_t index = 0; const auto member : pending_work_members)
    work.*member = read_time(row, index++ * time_bytes);
  return work;
}

} // namespace troupe::worker
