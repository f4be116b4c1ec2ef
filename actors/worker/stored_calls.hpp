// The part of a handler's step that concerns stored time. It runs on the handler's thread.
#pragma once

#include "actors/worker/dead_letters.hpp"
#include "actors/worker/request_calls.hpp"
#include "runtime/worker/handler_step.hpp"

#include <troupe/handler.hpp>

namespace troupe::worker {

class stored_calls {
public:
  stored_calls(call_state& state, context& in) : state_(state), context_(in) {}

  /// Before start().
  void adopt(troupe::detail::any_handler& handler);
  /// Before each call, so that none sees an expired entry.
  void expire();
  /// Returns the record's time. If it is an event, the watermark moves there, and what is then due comes before it.
  std::int64_t observe(const message& input, arrival kind);
  /// Calls the handler for the next timer, window or result that is due, or writes its dead letter. False if there is
  /// none. The caller accepts the call or rolls it back.
  bool fire_next(handler_step& step);
  /// Rolls that call back after retry_later, and lets its row wait.
  void postpone(const retry_later& why, handler_step& step);
  /// Calls the handler for an arrival::replayed_row.
  void fire_replayed(const message& letter);

  /// Stores what the tasks have done. False if there was nothing.
  bool store_outcomes();

  /// Notes the time of a record that goes to another instance.
  void observe_forwarded(const message& input, arrival kind);
  void call_expired(timer_key of, std::int64_t due_ms);

  /// The handler gets only a fresh one. After a conflicting one, no record is current.
  request_kind begin_record(const message& input, std::int64_t time_ms);
  /// Stores the reply, if the record is an ask.
  void end_record(arrival kind);
  /// Between calls. Idleness counts from the last step that had an event.
  void end_step();
  /// Tells the caller, if the record is an ask, that it is given up.
  void fail_record(const message& input, std::string_view error) { fail_request(state_, input, error); }

private:
  void call_handler(const due_row& due);
  void call_closed(state_table& from, const window::parts& parts);
  void call_with_result(const message& outcome);
  void note_event(std::int64_t time_ms, bool is_ask);
  void note_input_time(std::int64_t time_ms);

  call_state& state_;
  context& context_;
  troupe::detail::any_handler* handler_ = nullptr;
  bool has_event_ = false;
};

} // namespace troupe::worker
