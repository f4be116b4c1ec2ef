// Holds an instance's stored timers back until it has handled the input that was committed before they were due. Part
// of the instance's state.
//
// A round notes the time, lists the ends of the inputs, and waits until they are handled. If other instances forward
// records, it waits for their inputs too, and then for the repartition topic. No timestamp of a producer is used.
#pragma once

#include "actors/scheduler/deadline_timer.hpp"
#include "actors/worker/instance.hpp"
#include "runtime/worker/input_barrier.hpp"

namespace troupe::worker {

class timer_gate {
public:
  struct owner {
    /// The next offset to handle in one of the instance's own partitions.
    std::function<offset(const client::named_partition&)> position;
    /// cleared_ms() may have a new result.
    std::function<void()> wake;
  };

  timer_gate(caf::event_based_actor* self, const instance_settings& instance, owner events)
      : self_(self), instance_(instance), owner_(std::move(events)), timer_(self, owner_.wake) {}

  /// Timers that are due by the returned time may fire. Call it after each event while a later one is due.
  std::int64_t cleared_ms(bool exchanges_records);

private:
  void begin_round(bool includes_others);
  void look_up();
  void check_positions();

  caf::event_based_actor* self_;
  const instance_settings& instance_;
  owner owner_;
  deadline_timer timer_;
  input_barrier barrier_;
  client::offset_map commits_; ///< of the other instances
  std::optional<std::int64_t> round_ms_;
  std::int64_t cleared_ms_ = INT64_MIN;
  std::int64_t next_look_up_ms_ = INT64_MIN;
  bool awaits_others_ = false;
  bool is_looking_up_ = false;
  bool has_failed_ = false; ///< to read the commits
};

} // namespace troupe::worker
