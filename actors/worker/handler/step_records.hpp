// Walks over the records of a step, which may be in several slices. It runs on the handler's thread.
#pragma once

#include "actors/worker/handler/call_state.hpp"
#include "runtime/worker/instance/handler_step.hpp"

#include <troupe/handler.hpp>

namespace troupe::worker {

/// Moves the cursor to the next slice if it is at its end. False if the step has no further record.
bool find_record(call_state& state, handler_step& step);
/// The outputs from now on are caused by the record at the cursor.
void note_origin(call_state& state, const handler_step& step);

/// Carries out a step of the kind `times`. Throws only retry_later: any other failure happens again at the record's
/// turn.
void read_times(call_state& state, handler_step& step, troupe::detail::any_handler& handler);
/// Of the record after the cursor; -1 if the step has none, or if it has no time.
std::int64_t next_record_time_ms(call_state& state, const handler_step& step, troupe::detail::any_handler& handler);

} // namespace troupe::worker
