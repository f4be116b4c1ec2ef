// The part of a handler's step that concerns stored time. It runs on the handler's thread.
#pragma once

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
  /// Moves the watermark to the record's time, and returns that time. What is then due comes before the record.
  std::int64_t observe(const message& input);
  /// Calls the handler for the next timer, window or result that is due, or writes its dead letter. False if there is
  /// none. The caller accepts the call or rolls it back.
  bool fire_next(handler_step& step);

  /// Stores what the tasks have done. False if there was nothing.
  bool store_outcomes();

  /// Notes the time of a record that goes to another instance.
  void observe_forwarded(const message& input);
  void call_expired(timer_key of, std::int64_t due_ms);

  /// The handler gets only a fresh one. After a conflicting one, no record is current.
  request_kind begin_record(const message& input, std::int64_t time_ms);
  /// Stores the reply, if the record is an ask.
  void end_record() { finish_request(state_); }
  /// Tells the caller, if the record is an ask, that it is given up.
  void fail_record(const message& input, std::string_view error) { fail_request(state_, input, error); }

private:
  void call_handler(const due_row& due);
  void deliver_result(const due_row& due);
  void send_dead_letter(const due_row& due, const failed_record& failure);
  void note_input_time(std::int64_t time_ms);

  call_state& state_;
  context& context_;
  troupe::detail::any_handler* handler_ = nullptr;
};

} // namespace troupe::worker
