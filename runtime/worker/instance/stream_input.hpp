// Where a stream_machine takes its records from: batches in the order of their arrival, or an intake. Pure.
#pragma once

#include "runtime/worker/instance/slice_queue.hpp"
#include "runtime/worker/instance/step_effects.hpp"
#include "runtime/worker/intake/input_queue.hpp"

namespace troupe::worker {

/// This class itself hands out the batches as they have arrived.
class stream_input {
public:
  struct machine {
    std::string actor;
    std::function<void(step_effect)> emit;
    std::function<void(std::int64_t at_ms)> wake_at;
    std::function<void()> has_progress; ///< which is to be committed
    std::function<void(const client::named_partition&)> reached_end;
    std::function<bool()> may_rewind;
  };
  struct prepare_query {
    std::size_t records = 0; ///< ahead of the handler
    bool is_handler_idle = false;
    std::int64_t now_ms = 0;
  };
  using restrictions = slice_turns::restrictions;

  explicit stream_input(machine owner) : owner_(std::move(owner)) {}
  virtual ~stream_input() = default;

  /// It has the positions of all inputs, and the batches that are not released yet.
  input_queue& queue() noexcept { return queue_; }
  void release_handled();

  virtual void add(client::record_batch records, std::uint64_t id, std::int64_t now_ms);
  virtual void add_end(const client::named_partition& input, offset next) { queue_.add_end(input, next); }
  virtual bool is_empty() { return queue_.current() == nullptr; }
  /// The first record of the next step; null if there is none.
  virtual const batch_cursor* next(restrictions now, std::int64_t now_ms);
  /// Announces the batches that come next, until `announce` refuses one.
  virtual void prepare(prepare_query query, const std::function<bool(const batch_cursor&)>& announce);
  virtual void take_result(const handler_step& step);

  // --- only an intake has these ---

  /// Whether other records can go on while one waits.
  virtual bool has_lanes() const { return false; }
  virtual bool is_forwarding() const { return false; }
  virtual void truncate(const client::named_partition& /*input*/, offset /*next*/) {}
  virtual void confirm_pause(const client::named_partition& /*input*/) {}
  virtual void regulate(std::int64_t /*now_ms*/) {}
  /// Returns when a commit must show the other instances how far this one has forwarded. `is_held` is
  /// step_surroundings::holds_records.
  virtual std::optional<std::int64_t> between_steps(std::int64_t /*now_ms*/, std::int64_t /*interval_ms*/,
                                                    bool /*is_held*/) {
    return {};
  }
  virtual void begin_commit() {}
  /// The records whose times must be read before any can be handled.
  virtual std::vector<input_slice> take_untimed(restrictions /*now*/, std::int64_t /*now_ms*/) { return {}; }
  virtual step_slices slices_for_step(std::int64_t /*now_ms*/,
                                      const std::function<bool(const input_slice&)>& /*may_follow*/) {
    return {};
  }

protected:
  const machine& owner() const noexcept { return owner_; }

private:
  void note_position(const batch_cursor& cursor);

  machine owner_;
  input_queue queue_;
};

/// `lanes` may be null.
std::shared_ptr<stream_input> make_stream_input(std::shared_ptr<intake> lanes, stream_input::machine owner);

} // namespace troupe::worker
