// Calls the handler for the stored timers, windows and results that are due. It runs on the handler's thread.
#pragma once

#include "actors/worker/handler/event_observer.hpp"
#include "runtime/worker/instance/handler_step.hpp"

namespace troupe::worker {

class due_delivery {
public:
  due_delivery(call_state& state, context& in, const event_observer& events)
      : state_(state), time_(state.time()), context_(in), events_(events) {}

  /// For each new handler, before its start().
  void adopt(troupe::detail::any_handler& handler);
  /// Before each call, so that none sees an expired entry.
  void expire();
  /// Stores what the tasks have done. False if there was nothing.
  bool store_outcomes();

  /// Calls the handler for the next timer, window or result that is due, or writes its dead letter. False if there is
  /// none. The caller accepts the call or rolls it back.
  bool fire_next(handler_step& step);
  /// Likewise for a timer that was due before the record. That of another key fires only if the inputs hold no earlier
  /// record, because a timeout must not overtake a punctual answer. If that is unknown, it requests
  /// a scan, and the step must end if timer_limits::awaits_scan is set.
  bool fire_before(const message& input, arrival kind, event_instant time, handler_step& step);
  /// Before the cursor leaves a record.
  void note_handled(handler_step& step);
  /// Calls the handler for an arrival::replayed_row.
  void fire_replayed(const message& letter);
  void call_expired(timer_key of, std::int64_t due_ms);

  /// Rolls the call back if it deletes an entity whose window or result was due before. Those are fired next.
  bool defers_deletion();
  /// Rolls the call for a row back after retry_later, and lets the row wait.
  void postpone(const retry_later& why, handler_step& step);
  /// Rolls the call for a timer or a window back, and writes its dead letter at once.
  void give_up_row(const failed_record& failure, handler_step& step);
  /// The call for a row has failed, and is to be retried.
  void note_failure();

private:
  /// The rows that an entity gets before the call that deletes it is repeated.
  struct deferred_deletion {
    std::string key;
    due_limits until;
  };

  std::optional<wall_instant> timers_due_before(const message& input, arrival kind, event_instant time);
  std::optional<wall_instant> earliest_to_come(handler_step& step);
  bool fire_of_any_key(wall_instant until, arrival kind, handler_step& step);
  bool fire_of_key(std::string_view key, const due_limits& until, handler_step& step);
  void fire(due_row due, handler_step& step);
  void call_handler(const due_row& due);
  void call_closed(state_table& from, const window::parts& parts);
  void call_with_result(const message& outcome);

  call_state& state_;
  instance_time& time_;
  context& context_;
  const event_observer& events_;
  troupe::detail::any_handler* handler_ = nullptr;
  std::optional<deferred_deletion> deletion_;
};

} // namespace troupe::worker
