// What lies behind a troupe::context. It has no lock: the handler's thread owns it during a step, and the instance's
// actor between steps. The handler_step message passes it from one to the other. After a timeout it is left to the
// thread that did not return.
//
// The exceptions are `settings`, which is constant, `progress`, which is atomic, and `new_outcomes`.
#pragma once

#include "actors/worker/any_thread/actor_directory.hpp"
#include "actors/worker/any_thread/output_buffer.hpp"
#include "actors/worker/handler/output_causes.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/base/random.hpp"
#include "runtime/metadata/actor_definition.hpp"
#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/failures/failure_tracker.hpp"
#include "runtime/worker/intake/batch_cursor.hpp"
#include "runtime/worker/intake/shared_table.hpp"
#include "runtime/worker/time/time_rows.hpp"

#include <troupe/context.hpp>

#include <algorithm>
#include <atomic>
#include <deque>
#include <set>

namespace troupe {
struct cluster_access;
class handler_type;
} // namespace troupe

namespace troupe::worker {

class failed_topic_access;
class watermark;
struct instance_time;

constexpr std::size_t call_output_max_bytes = 64 * limits::mib;
constexpr std::size_t timers_max = 100'000;
constexpr std::chrono::milliseconds timer_delay_max = std::chrono::years{100};

inline std::chrono::milliseconds bounded_delay(std::chrono::milliseconds delay) {
  return std::clamp(delay, {}, timer_delay_max);
}

/// Fails the current call for a limit or a mistake in the definition, which never makes its record a dead letter.
/// `why` is shown to every operator.
template <class Exception>
[[noreturn]] void throw_instance_fault(state_store& stores, const std::string& why, bool is_store_full = false) {
  stores.note_fault({why, {}, is_store_full, why});
  throw Exception{why};
}

/// Throws std::length_error if a change of the stores has met a limit. An entry that is too large is the fault of
/// its record, so that one key cannot block the others.
template <class T>
void require_stored(state_store& stores, const result<T>& stored) {
  if (!stored && stored.error() == errc::too_large)
    throw std::length_error{stored.error().detail};
  if (!stored)
    throw_instance_fault<std::length_error>(stores, stored.error().detail, stored.error() == errc::no_space);
}

class timer_queue {
public:
  /// A period of 0 makes it fire once.
  context::timer_id add(std::int64_t due_ms, std::int64_t period_ms, context::timer_action action);
  void cancel(context::timer_id id);
  std::size_t size() const noexcept { return timers_.size(); }
  std::optional<std::int64_t> next_due_ms() const;
  std::optional<std::int64_t> last_due_ms() const;
  /// Removes or reschedules the earliest timer that is due; null if there is none. Missed periods are skipped.
  std::shared_ptr<context::timer_action> pop(std::int64_t now_ms);

private:
  struct timer {
    std::int64_t due_ms;
    std::int64_t period_ms;
    std::shared_ptr<context::timer_action> action;
  };

  std::map<context::timer_id, timer> timers_;
  std::set<std::pair<std::int64_t, context::timer_id>> schedule_;
  context::timer_id last_id_ = 0;
};

/// What the ids of durable calls are made from: see runtime/worker/calls/call_ids.hpp.
struct call_id_source : random_source {
  using random_source::random_source;
  using random_source::operator=;

  std::uint64_t sequence = 0; ///< of the latest ordered call
};

using input_marks = std::map<client::named_partition, input_mark>;

struct call_settings {
  metadata::actor_definition definition;
  std::int32_t instance = 0;
  const clock_port* clock = nullptr; ///< null: the system clock
  bool has_stores = false;
  bool commits_manually = false;
  std::shared_ptr<const actor_directory> actors{}; ///< null outside a node
  shared_tables tables{};
  bool repartitions = false; ///< through the last of definition.inputs
  troupe::detail::schema_access schemas{};
  bool forwards = false; ///< the records of foreign keys, through the same topic
  bool is_entity = false;
  std::int32_t homes = 0; ///< the instances among which the keys are divided; 0: keys have no home
  std::int64_t idempotency_ms = 0;
  std::shared_ptr<const cluster_access> cluster{}; ///< null in a consumer
  std::shared_ptr<const input_marks> marks{};      ///< as committed before the instance has started; null in a consumer
  bool merges_forwarded = false;                   ///< the intake merges the records of all instances by time
  bool passes_time_on = false;                     ///< as in handler_traits
  std::string replay_topic{};                      ///< among definition.inputs; empty: the actor reads none
  std::shared_ptr<failed_topic_access> failed_topic{}; ///< null in a test_handler, which has every topic

  bool has_repartition_topic() const noexcept { return repartitions || forwards; }
};

/// Any thread may read it, also during a step.
struct call_progress {
  std::atomic<std::uint64_t> calls{0};
  std::atomic<std::int64_t> record_offset{0};
  std::atomic<std::uint64_t> timer{0};           ///< the due_row::id() of the current call, or 0
  std::atomic<bool> is_ask{false};               ///< the caller waits for a reply to the current record
  std::atomic<std::size_t> slice{0};             ///< as handler_step::slice
  std::atomic<bool> should_yield{false};         ///< ends the step after the current call
  std::atomic<int> thread{0};                    ///< the kernel's id of the handler's own thread
  std::atomic<bool> has_turn{false};             ///< a source that is a CAF actor wants to be called
  std::atomic<bool> is_between_turns{false};     ///< the handler is a CAF actor, and none of its calls is open
  mutable std::atomic<bool> has_late_use{false}; ///< it has used a context or a store after its call
  // A record that makes a durable call waits while this much is open. The task_runner sets both.
  std::atomic<std::size_t> open_calls_max{SIZE_MAX};
  std::atomic<std::size_t> open_calls_max_bytes{SIZE_MAX};
};

/// The members of call_state that last for one call of the handler. accept() and roll_back() end it.
struct current_call {
  const message* record = nullptr;                 ///< null in a timer, a window or a hook
  const message* stored_record = nullptr;          ///< that record as its topic has it
  bool has_come_back = false;                      ///< the record is of the repartition topic
  bool is_from_replay_topic = false;               ///< likewise
  std::optional<std::int64_t> record_time_ms;      ///< the event time of the record, window or event timer
  std::optional<std::int64_t> timer_due_ms;        ///< of a stored timer, by the clock that it was set for
  std::optional<std::string_view> key;             ///< of the record, timer or window
  std::optional<client::acknowledge_type> verdict; ///< set while a queue worker handles a record
  std::optional<std::string> stored_cause;         ///< of a timer, window or result; see output_causes.hpp
  bool is_migrating = false;
  bool follows_commit = false; ///< it is committed(), which may not send
  bool deletes_entity = false;

  // Its caller; see request_calls.hpp.
  std::string idempotent_key; ///< in the table of requests; empty: none
  std::string deferred;       ///< likewise, after reply_later()
  std::int64_t awaited_until_ms = 0;
  std::string reply;
  bool has_replied = false;

  // What it refers to, because the call of a CAF actor outlasts the function that begins it.
  message held_record;
  due_row held_row;

  // These count only once it is accepted.
  client::offset_map tentative_commits;
  std::uint64_t tentative_late_records = 0;
  std::int64_t tentative_reached_ms = 0;

  bool is_replay = false;              ///< it is for a replayed dead letter
  std::optional<std::string> lateness; ///< the error of the dead letter that its record becomes when it ends
};

/// The members of call_state that the calls of a step add to, and that the instance takes when the step returns.
struct current_step {
  output_buffer outputs;
  client::offset_map manual_commits; ///< by context::commit()
  std::uint64_t late_records = 0;
  diagnostic warning;                 ///< for the log and the status
  std::optional<std::string> problem; ///< by context::report_problem()
  bool has_new_gauges = false;
  bool has_new_replies = false; ///< a caller waits for the next commit
  bool wants_commit = false;    ///< by context::commit_now()
  bool wants_stop = false;
};

class call_state : public current_call, public current_step {
public:
  struct typed_store {
    std::string name;
    const std::type_info* type;
    std::shared_ptr<void> object;
  };

  explicit call_state(call_settings given);

  const clock_port& clock() const;
  std::int64_t monotonic_ms() const { return clock().monotonic_ns() / ns_per_ms; }
  std::int64_t wall_ms() const { return clock().wall().value(); }

  /// One of these ends each call.
  void accept();
  void roll_back();

  /// "orders-3 offset 17"
  std::string record_name() const;
  /// For the log and the status. Only the first one of an instance's run counts.
  void warn_once(diagnostic text);
  /// For text that may quote a record. A program outside a node reads the input with its own permissions, and has no
  /// other place for errors than its log, so there the summary is the full text. Any thread may call it.
  diagnostic quoting(std::string summary, std::string text) const;
  diagnostic describe_row(const due_row& row) const { return quoting(row.kind_name(), row.to_string()); }
  /// The stored timers, the windows and the watermark; see instance_time.hpp.
  instance_time& time() { return *time_; }
  watermark& event_time();

  const call_settings settings;
  call_progress progress;
  output_causes causes;

  // The state.
  state_store stores;
  std::vector<typed_store> typed_stores;
  std::map<std::string, std::int64_t> window_floors; ///< what window_table::apply_grace() has returned, by name
  std::int64_t reached_ms = 0;                       ///< by context::report_progress(); 0: the handler reports none
  std::int64_t reset_at_ms = 0;                      ///< as input_mark::reset
  client::offset_map committed_offsets;              ///< only for a type that acts exactly once
  bool has_warned = false;
  bool has_told = false;
  std::deque<std::string> delivered_replies; ///< the ids of those that a caller has read, the oldest first

  // The handler.
  std::shared_ptr<const handler_type> type;   ///< null in a test_handler, where no task runs
  bool takes_timers = false;                  ///< it has expired()
  bool takes_windows = false;                 ///< it has closed()
  bool sends_replies_to_outputs = false;      ///< it sends the same value to all outputs if there is no reply-to header
  timer_queue timers;                         ///< those in memory, which end with it
  std::map<std::string, std::int64_t> gauges; ///< by context::report_gauge(); they end with it
  std::shared_ptr<void> caller;               ///< behind actor_calls

  // Durable calls.
  /// For a type whose results are internal data: turns one into the record for its dead letter.
  outgoing_message (*letter_of_result)(outgoing_message) = nullptr;
  call_id_source call_ids{0};
  /// The value of progress.calls when a handler last found no open durable call.
  std::optional<std::uint64_t> first_caller;
  std::vector<call_outcome> new_outcomes; ///< belongs to the instance, also during a step
  std::vector<call_outcome> outcomes;     ///< to store in this step

private:
  void end_call();

  std::shared_ptr<instance_time> time_;
};

} // namespace troupe::worker
