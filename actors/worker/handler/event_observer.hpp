// Decides which records of a step are events, and shows their times to the watermark. It runs on the handler's thread.
#pragma once

#include "actors/worker/handler/arrival.hpp"
#include "actors/worker/handler/instance_time.hpp"

#include <troupe/handler.hpp>

namespace troupe::worker {

class event_observer {
public:
  event_observer(call_state& state, watermark::look_ahead next_time)
      : state_(state), time_(state.time()), next_time_(std::move(next_time)) {}

  /// For each new handler, before its start().
  void adopt(troupe::detail::any_handler& handler, const handler_traits& traits);

  // For each record, in this order.

  /// With the key that the record has in its topic.
  void note_read(const message& input);
  /// Returns the record's time. If it is an event, the watermark moves there, and what is then due comes before it.
  event_instant advance_to(const message& input, arrival kind);
  /// Instead, for a record that goes to another instance.
  void count_forwarded(const message& input, arrival kind);
  /// After the handler, which may have made the record an event by using it for a window, a join or an event timer.
  void end_record(arrival kind);

  /// Likewise after the call for a timer, a window or a result.
  void end_row();
  /// The time of the last record, if it has counted for the watermark.
  std::optional<event_instant> counted_time() const { return counted_time_; }

private:
  void note_event(const message& input, event_instant time, bool is_ask);

  call_state& state_;
  instance_time& time_;
  watermark::look_ahead next_time_;
  troupe::detail::any_handler* handler_ = nullptr;
  std::optional<event_instant> counted_time_;
  /// A record's time counts where it is read, between its neighbours in the input, and not where it is forwarded to.
  bool counts_at_source_ = false;
};

} // namespace troupe::worker
