// Calls a handler's prepare() for the coming records, several at a time, and keeps the results until it is their turn.
//
// It outlives a handler that fails, so one bad record does not repeat the calls of the others. Thread-safe.
#pragma once

#include "actors/worker/any_thread/crash_guard.hpp"
#include "runtime/worker/instance/step_effects.hpp"

#include <troupe/handler.hpp>

#include <condition_variable>
#include <deque>
#include <mutex>

#include <caf/fwd.hpp>

namespace troupe::worker {

class prepare_pool : public std::enable_shared_from_this<prepare_pool> {
public:
  /// Each running call holds it.
  struct callee {
    std::shared_ptr<const troupe::detail::any_handler> handler;
    std::function<void(const message&, const crash_report&)> on_crash;
    /// The record as the handler gets it; nothing if it does not. Unset: every record as it is.
    std::function<std::optional<message>(const message&)> select{};
    /// The row of the record's idempotency key; empty: none. Such a record is prepared only once await() admits it.
    std::function<std::string(const message&)> request_row{};
  };

  prepare_pool(caf::actor_system& system, std::size_t concurrency, troupe::detail::schema_access schemas)
      : system_(system), concurrency_(concurrency), schemas_(std::move(schemas)) {}

  /// Records are added in the order in which they will be handled.
  void add(effect::prepare records);
  /// Starts no more calls, and makes take() throw. With `is_stuck`, the running ones get the lowest priority.
  void close(bool is_stuck = false);

  /// Makes await() look at `should_yield` again.
  void wake();

  // --- for the handler's thread ---

  void attach(callee target);
  /// Waits up to `patience` for the running calls, and lets go of the handler. Ignores one that was replaced.
  void detach(const troupe::detail::any_handler* handler, std::chrono::milliseconds patience);
  /// Waits until take() has the record's result, or returns false once `should_yield` is set. Meanwhile it admits the
  /// later records whose idempotency keys are new.
  bool await(const message& input, const std::function<bool(const std::string& row)>& is_known,
             const std::atomic<bool>* should_yield);
  /// Waits for the record's result, or throws its exception. Drops the records that were added before it. After an
  /// exception, the next take() repeats all calls that have failed, because they probably had the same cause.
  std::shared_ptr<void> take(const message& input);

private:
  struct call {
    enum class stage : std::uint8_t { waiting, running, done, unchecked, repeated };

    message input;
    stage now = stage::waiting;
    int thread = 0;
    std::shared_ptr<void> result{};
    std::exception_ptr error{};
    std::string request_row{};
  };

  std::shared_ptr<call> new_call(const message& input);
  void move_to_front(const message& input);
  /// Makes a call of the first record in `coming_`, if that needs one.
  void open_next();
  void admit(const std::function<bool(const std::string&)>& is_known);
  void start_calls();
  void run(const std::shared_ptr<call>& one, std::shared_ptr<const callee> target);

  caf::actor_system& system_;
  const std::size_t concurrency_;
  const troupe::detail::schema_access schemas_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::shared_ptr<const callee> callee_;
  std::deque<std::shared_ptr<call>> window_;
  std::deque<effect::prepare> coming_;
  std::vector<std::shared_ptr<call>> running_; ///< some may have left the window
  bool has_thrown_ = false;
  bool is_closed_ = false;
};

} // namespace troupe::worker
