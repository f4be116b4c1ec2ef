#include "actors/worker/handler/step_records.hpp"

#include "actors/worker/failures/dead_letters.hpp"
#include "actors/worker/intake/repartition.hpp"

namespace troupe::worker {

namespace {

bool has_next_slice(const handler_step& step) { return step.slices && step.slice + 1 < step.slices->size(); }

std::int64_t readable_time_ms(call_state& state, const handler_step& step, const message& input,
                              troupe::detail::any_handler& handler) {
  if (step.dead_letters.contains(input.offset()) || arrival_of(state, input) == arrival::replayed_row
      || forwarded_timer(state.settings, input))
    return -1;
  try {
    return handler.time_of(as_input(state.settings, input));
  } catch (const retry_later&) {
    throw;
  } catch (...) {
    return -1;
  }
}

} // namespace

/// What a step says about its asks is of one partition, so it does not leave that.
bool find_record(call_state& state, handler_step& step) {
  if (!step.cursor->is_at_end())
    return true;
  if (!has_next_slice(step) || (step.has_passed_ask && (*step.slices)[step.slice + 1].input != step.cursor->input()))
    return false;
  step.cursor.emplace((*step.slices)[++step.slice]).use_schemas(state.settings.schemas);
  state.progress.slice.store(step.slice, std::memory_order_relaxed);
  return true;
}

void note_origin(call_state& state, const handler_step& step) {
  const auto at = state.progress.record_offset.load(std::memory_order_relaxed);
  state.outputs.set_origin(offset{step.slices ? at * step_slices_max + static_cast<std::int64_t>(step.slice) : at});
}

void read_times(call_state& state, handler_step& step, troupe::detail::any_handler& handler) {
  step.cursor->use_schemas(state.settings.schemas);
  for (; (step.times_ms.empty() || !state.progress.should_yield) && find_record(state, step); step.cursor->advance()) {
    const auto& input = step.cursor->current();
    state.progress.record_offset.store(input.offset(), std::memory_order_relaxed);
    step.times_ms.push_back(readable_time_ms(state, step, input, handler));
    state.stores.accept();
    ++state.progress.calls;
  }
}

std::int64_t next_record_time_ms(call_state& state, const handler_step& step, troupe::detail::any_handler& handler) {
  auto next = *step.cursor;
  if (next.advance(); next.is_at_end() && has_next_slice(step))
    next = batch_cursor{(*step.slices)[step.slice + 1]};
  next.use_schemas(state.settings.schemas);
  const auto is_safe = !next.is_at_end() && step.records_max == UINT64_MAX && next.current().offset() < step.end_offset;
  return is_safe && arrival_of(state, next.current()) == arrival::record
             ? readable_time_ms(state, step, next.current(), handler)
             : -1;
}

} // namespace troupe::worker
