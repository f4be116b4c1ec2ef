// What a step machine asks of its actor. Effects are carried out in their order.
#pragma once

#include "runtime/worker/instance/handler_step.hpp"

#include <variant>

namespace troupe::worker {

/// So many times a handler's concurrency may be prepared ahead, so that a slow call or a commit does not idle the rest.
constexpr std::size_t prepare_window_factor = 2;

/// What caused the outputs of a step.
struct output_source {
  std::optional<client::named_partition> input{}; ///< of a stream; empty outside its records
  std::uint64_t delivery = 0;                     ///< in a queue: the id of the record, or 0
  step_slices slices{};
};

namespace effect {

/// Answer with step_machine::returned(), lost() or crashed().
struct run_step {
  handler_step step;
};
/// These records come after those of earlier such effects, so the handler's prepare() may be called for them. It is a
/// hint: a step may bring others, and drop_handler::discards_state forgets all.
struct prepare {
  batch_cursor first;
  std::int64_t end_offset = 0;
  failed_records skipped{};
};
/// The running step should return after its current call.
struct interrupt_step {};
/// Hand what the last step has sent to the producer. Failures go to step_machine::output_failed().
struct write_outputs {
  output_source source;
};
/// A commit is due: hand the outputs that were held back for it to the producer.
struct release_outputs {};
struct drop_handler {
  std::string why;
  bool is_replaced = false;    ///< after instance_history::restart_delay_ms
  bool discards_state = false; ///< the stores, and the outputs that were not handed to the producer
};
/// Commit the store changes with these offsets, and answer with step_machine::committed(). All outputs are written,
/// and no step runs until then.
struct commit {
  client::offset_map offsets;
};
/// The process is about to end. No commit is in flight; make the crash durable without committing any work.
struct record_crash {};
struct warn {
  std::string text;
};
/// Nothing more runs. The status says why: stopped, failed, or restarting from the last commit.
struct end {};

// Only of streams.
struct release_batch {
  std::uint64_t id = 0;
};
using regulate_input = flow_change;
/// Fetch nothing for this long, instead of what an earlier such effect has said.
struct rest_input {
  std::int64_t duration_ms = 0;
};
/// The handler knows the partitions of the last stream_machine::assign(), and its earlier work is committed.
struct confirm_assignment {
  start_offsets starts{};
};

/// The stores hold only committed state, until the next effect.
struct serve_reads {};

// Only of queues.
struct acknowledge {
  std::vector<client::acknowledgement> records;
  std::int32_t acquires = 0; ///< this many more
};
/// Stop acquiring, and answer with queue_machine::drained().
struct drain_queue {};

} // namespace effect

using step_effect =
    std::variant<effect::run_step, effect::prepare, effect::interrupt_step, effect::write_outputs, effect::drop_handler,
                 effect::commit, effect::record_crash, effect::warn, effect::end, effect::release_batch,
                 effect::regulate_input, effect::confirm_assignment, effect::serve_reads, effect::acknowledge,
                 effect::drain_queue, effect::release_outputs, effect::rest_input>;

} // namespace troupe::worker
