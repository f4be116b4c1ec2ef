// What happens to each record and each timer, on a node and in a test_handler. It runs on the handler's thread.
//
//     note -> route (another instance may get it) -> observe its time -> fire what is due -> admit a request -> handle
#pragma once

#include "actors/worker/handler/due_delivery.hpp"
#include "actors/worker/handler/request_calls.hpp"

namespace troupe::worker {

class record_steps {
protected:
  record_steps(const std::shared_ptr<call_state>& state, const handler_traits& traits)
      : state_(*state), context_(state), traits_(traits) {}
  ~record_steps() = default;

  /// For each new `handler_`. With `holds_records`, its calls outlast the functions that begin them.
  void adopt(bool holds_records = false);

  /// For each new `step_`.
  void begin_step();

  // Each carries out `step_` or a part of it. After an exception, the caller rolls the call back.
  void handle_records();
  void fire_timers();
  void tell_commit();
  /// Throws only retry_later: any other failure happens again at the record's turn.
  void read_times();
  template <class F>
  void call(const F& user_code) {
    due_.expire();
    user_code();
    end_call(&record_steps::accept_call);
  }

  void count_call();
  void accept_call();
  void record_handled();
  bool should_yield() const;

  /// Takes the record, unless it belongs to another instance. False if the step must end or wait.
  virtual bool route(const message& input);
  /// For the record at the cursor, which cannot be handled.
  virtual void send_dead_letter(const message& input, const failed_record& failure) = 0;
  /// Whether the call goes on in a CAF actor. The step then resumes with `on_response_`.
  virtual bool is_awaited() const { return false; }
  /// Calls a source that is a CAF actor, if it wants that.
  virtual bool take_turn() { return false; }
  /// False if the step yields instead.
  virtual bool await_prepared() { return true; }
  virtual std::shared_ptr<void> take_prepared(const message& input) { return handler_->prepare(input); }

  call_state& state_;
  context context_;
  const handler_traits traits_;
  event_observer events_{state_, [this] { return next_time(); }};
  due_delivery due_{state_, context_, events_};
  std::shared_ptr<troupe::detail::any_handler> handler_;
  handler_step step_;
  arrival arrival_ = arrival::record; ///< of the record at the cursor
  void (record_steps::*on_response_)() = nullptr;

private:
  bool end_call(void (record_steps::*end)());
  bool take(const message& input);
  void handle(const message& input);
  bool find_record();
  void note_origin();
  request_kind begin_record(const message& input, event_instant time);
  std::optional<event_instant> readable_time(const message& input);
  std::optional<event_instant> next_time();

  std::string new_key_; ///< of the record at the cursor
  bool holds_records_ = false;
};

} // namespace troupe::worker
