// The part of a handler's step that concerns stored time. It runs on the handler's thread.
#pragma once

#include "actors/worker/handler/arrival.hpp"
#include "actors/worker/handler/dead_letters.hpp"
#include "actors/worker/handler/request_calls.hpp"
#include "runtime/worker/instance/handler_step.hpp"
#include "runtime/worker/time/watermark.hpp"

#include <troupe/handler.hpp>

namespace troupe::worker {

class stored_calls {
public:
  stored_calls(call_state& state, context& in, watermark::look_ahead next_time_ms)
      : state_(state), context_(in), watermark_(state.event_time()), next_time_ms_(std::move(next_time_ms)) {}

  /// Before start().
  void adopt(troupe::detail::any_handler& handler, const handler_traits& traits);
  /// Before each call, so that none sees an expired entry.
  void expire();
  /// Before a record is observed, with the key that it has in its topic.
  void note_read(const message& input);
  /// Returns the record's time. If it is an event, the watermark moves there, and what is then due comes before it.
  std::int64_t observe(const message& input, arrival kind);
  /// Calls the handler for the next timer, window or result that is due, or writes its dead letter. False if there is
  /// none. The caller accepts the call or rolls it back.
  bool fire_next(handler_step& step);
  /// Likewise for a timer of the record's key that was due before the record, even if other keys have not got so far.
  bool fire_before(const message& input, arrival kind, std::int64_t time_ms, handler_step& step);
  /// Before such a call is accepted. False if defers_deletion() has rolled it back.
  bool end_row();
  /// Rolls the call back if it deletes an entity whose window or result was due before. Those are fired next.
  bool defers_deletion();
  /// Rolls that call back after retry_later, and lets its row wait.
  void postpone(const retry_later& why, handler_step& step);
  /// Calls the handler for an arrival::replayed_row.
  void fire_replayed(const message& letter);

  /// Stores what the tasks have done. False if there was nothing.
  bool store_outcomes();

  /// For a type that closes in rounds, a record's time counts where it is read, between its neighbours in the input.
  void observe_forwarded(const message& input, arrival kind);
  void call_expired(timer_key of, std::int64_t due_ms);

  /// The handler gets only a fresh one. After a conflicting one, no record is current.
  request_kind begin_record(const message& input, std::int64_t time_ms);
  /// Stores the reply, if the record is an ask.
  void end_record(arrival kind);
  /// Tells the caller, if the record is an ask, that it is given up.
  void fail_record(const message& input, std::string_view error) { fail_request(state_, input, error); }

private:
  void call_handler(const due_row& due);
  void call_closed(state_table& from, const window::parts& parts);
  void call_with_result(const message& outcome);
  void fire(due_row due, handler_step& step);
  bool fire_of_key(std::string_view key, const key_deadlines& until, handler_step& step);
  void note_event(const message& input, std::int64_t time_ms, bool is_ask);

  call_state& state_;
  context& context_;
  watermark& watermark_;
  watermark::look_ahead next_time_ms_;
  std::optional<std::pair<std::string, key_deadlines>> before_deletion_;
  std::optional<std::int64_t> event_ms_; ///< of the current record, if it has counted for the watermark
  troupe::detail::any_handler* handler_ = nullptr;
  bool counts_at_source_ = false;
};

} // namespace troupe::worker
