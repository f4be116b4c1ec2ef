// Where a stream_machine takes its records from: batches in the order of their arrival, or an intake. Pure.
#pragma once

#include "runtime/worker/instance/slice_queue.hpp"
#include "runtime/worker/instance/step_effects.hpp"
#include "runtime/worker/intake/input_queue.hpp"

namespace troupe::worker {

/// What has happened to the input since the machine last asked.
struct input_news {
  std::vector<step_effect> effects{};
  std::optional<steady_instant> wake_at{};
  bool has_progress = false; ///< which is to be committed
  std::vector<client::named_partition> ends_reached{};
};

/// This class itself hands out the batches as they have arrived.
class stream_input {
public:
  struct prepare_query {
    std::size_t records = 0; ///< ahead of the handler
    bool is_handler_idle = false;
    steady_instant now{};
  };
  using restrictions = slice_turns::restrictions;

  virtual ~stream_input() = default;

  /// It has the positions of all inputs, and the batches that are not released yet.
  input_queue& queue() noexcept { return queue_; }
  /// The other methods add to it, and the machine takes it after each of them.
  input_news& news() noexcept { return news_; }

  virtual void add(client::record_batch records, std::uint64_t id, steady_instant now);
  virtual void add_end(const client::named_partition& input, offset next) { queue_.add_end(input, next); }
  virtual bool is_empty() { return queue_.current() == nullptr; }
  /// The first record of the next step; null if there is none.
  virtual const batch_cursor* next(restrictions limits, steady_instant now);
  /// Announces the batches that come next, until `announce` refuses one.
  virtual void prepare(prepare_query query, const std::function<bool(const batch_cursor&)>& announce);
  virtual void take_result(const handler_step& step);

  // --- only an intake has these ---

  /// Whether other records can go on while one waits.
  virtual bool has_lanes() const { return false; }
  virtual bool is_forwarding() const { return false; }
  virtual void truncate(const client::named_partition& /*input*/, offset /*next*/) {}
  virtual void regulate(steady_instant /*now*/) {}
  /// Returns when a commit must show the other instances how far this one has forwarded. `is_held` is
  /// step_surroundings::holds_records.
  virtual std::optional<steady_instant> between_steps(steady_instant /*now*/, std::int64_t /*interval_ms*/,
                                                      bool /*is_held*/) {
    return {};
  }
  virtual void begin_commit() {}
  /// The records whose times must be read before any can be handled.
  virtual std::vector<input_slice> take_untimed(restrictions /*limits*/, steady_instant /*now*/) { return {}; }
  virtual step_slices slices_for_step(steady_instant /*now*/,
                                      const std::function<bool(const input_slice&)>& /*may_follow*/) {
    return {};
  }

private:
  void note_position(const batch_cursor& cursor);

  input_news news_;
  input_queue queue_;
};

/// `lanes` may be null.
std::unique_ptr<stream_input> make_stream_input(std::shared_ptr<intake> lanes, std::string actor);

} // namespace troupe::worker
