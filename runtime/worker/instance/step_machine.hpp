// Decides what a handler does next, and when its work is committed. Pure.
//
//     start -> records and timers in turn -> a commit is due -> flush -> all outputs are written -> commit
//           -> committed -> ...
//
// Events only change the state. After each, the actor calls advance() and carries out its effects until there are none.
// At most one step or one commit is in flight, so a commit always covers whole calls, and only those whose outputs are
// written. stream_machine and queue_machine supply the records, and say what it means to commit them.
//
// The phase only moves forward:
//
//     created -> running -> draining (handles the input that it has) -> finishing (commits and stops) -> ended
#pragma once

#include "runtime/worker/failures/instance_history.hpp"
#include "runtime/worker/failures/trial_gate.hpp"
#include "runtime/worker/instance/input_pacer.hpp"
#include "runtime/worker/instance/step_effects.hpp"

namespace troupe::worker {

struct step_settings {
  std::string actor;
  std::int32_t instance = 0;
  std::shared_ptr<instance_history> history;
  std::shared_ptr<trial_gate> trials;
  std::int64_t commit_interval_ms = 100;
  bool has_dead_letter_topic = false;
  std::size_t concurrency = 0;    ///< 0: no effect::prepare
  bool commits_when_idle = false; ///< the interval is only an upper bound
  bool commits_before_start = false;
  bool is_retiring = false; ///< the handler gets no records and no timers
};

/// What the actor sees when it calls advance().
struct step_surroundings {
  steady_instant now{};
  bool has_handler = false; ///< false while a failed one waits for its replacement
  bool is_writer_idle = true;
  bool is_writer_backed_up = false;
  // Needed only if step_machine::is_handler_idle().
  bool has_due_timer = false;
  std::optional<steady_instant> next_timer{};
  std::size_t store_bytes = 0;
  bool has_idle_timer = false; ///< one that is due once all input is handled
  bool has_held_outputs = false;
  bool holds_records = false; ///< a window or an event timer that comes before them waits for a retry
};

struct output_failure {
  output_source source;
  offset origin = no_offset; ///< of the record that caused it
  diagnostic error{};
  bool is_fault_of_record = false;
  bool is_collateral = false; ///< another record of its batch was rejected
};

struct handler_crash {
  std::optional<client::named_partition> input{}; ///< empty outside a record
  std::int64_t record_offset = 0;
  int signal = 0;
  std::uint64_t timer = 0; ///< as in handler_failure
};

class step_machine {
public:
  enum class phase : std::uint8_t { created, running, draining, finishing, ended };

  virtual ~step_machine() = default;

  void start() { enter(phase::running); }
  void returned(handler_step step, steady_instant now);
  /// The handler timed out or was killed.
  void lost(const handler_failure& failure, steady_instant now);
  void crashed(handler_crash crash) { crash_ = crash_.value_or(std::move(crash)); }
  virtual void output_failed(const output_failure& failure) = 0;
  void committed();
  /// effect::serve_reads follows as soon as the stores hold only committed state, which brings the commit forward.
  void request_read(steady_instant now);
  /// Ends after a last commit; with `drain`, once the input received so far is handled.
  void finish(bool drain);
  /// Ends at once, without effect::end.
  void abandon();

  /// The effects of the events so far or, if there are none, of the next decision. Empty: it waits for an event.
  std::vector<step_effect> advance(const step_surroundings& seen);
  /// When to call advance() even without an event.
  std::optional<steady_instant> take_deadline() { return std::exchange(deadline_, {}); }

  phase current_phase() const noexcept { return phase_; }
  bool is_handler_idle() const noexcept { return has_started_ && !is_busy_; }
  /// An output was rejected, which fails the handler once nothing is in flight.
  bool has_rejection() const noexcept { return rejection_.has_value(); }

protected:
  enum class failure_cause : std::uint8_t { call, handler_lost, output };

  explicit step_machine(step_settings settings) : settings_(std::move(settings)), history_(*settings_.history) {}

  // --- what streams and queues decide; a bool says that they have started something or must wait ---

  /// Before each decision, also during a step.
  virtual void review() {}
  /// Before each decision between steps.
  virtual bool before_step() = 0;
  virtual bool run_start() = 0;
  virtual bool run_assignment() { return false; }
  virtual bool run_records() = 0;
  /// The next record has to wait, but others may not depend on it.
  virtual bool run_other_records() { return false; }
  /// There is no record to handle now.
  virtual bool on_idle() { return false; }
  /// Every input is read to its end and handled.
  virtual bool is_caught_up() { return false; }
  /// Every input is read to its end.
  virtual bool has_read_all() const { return false; }
  virtual bool is_on_trial() const { return false; }
  /// Takes over the progress of a step. Nothing if it has failed and takes all uncommitted work with it.
  virtual std::optional<output_source> take_result(handler_step& step) = 0;
  virtual void on_stop_request() = 0;

  virtual bool has_uncommitted() const = 0;
  virtual bool needs_commit() const = 0;
  /// Whether records wait that can join the next commit.
  virtual bool has_records() { return false; }
  /// The handler has flushed and its outputs are written. committed() must follow.
  virtual void commit() = 0;
  virtual void on_committed() {}

  /// Whether the input since the last commit is still at hand.
  virtual bool can_repeat() const = 0;
  virtual void on_failure(const handler_failure& failure, failure_cause cause, bool lost_work) = 0;
  virtual void on_crash(const handler_crash& crash) = 0;
  virtual void on_abandoned() {}
  /// In order, after the last commit.
  virtual void on_stopped() {}

  // --- what they may do ---

  void emit(step_effect what) { effects_.push_back(std::move(what)); }
  void run(step_request request, std::optional<batch_cursor> cursor = {});
  void interrupt();
  void enter(phase next);
  void wake_at(std::optional<steady_instant> at);
  /// Takes the next move toward a commit. False if there is nothing to commit.
  bool checkpoint();
  /// Commits before the next step, instead of at the end of the interval.
  void request_commit() { is_commit_due_ = true; }
  /// For a commit that covers no work of the handler. The next step needs a flush again.
  void skip_flush() { needs_flush_ = false; }
  /// Commits within the interval, even if that interrupts a step.
  void schedule_commit();
  void commit_by(steady_instant at);
  void reject_output(handler_failure failure);
  void forget_rejection() { rejection_.reset(); }
  /// Timers wait until a step of records has run.
  void prefer_records() { timers_had_turn_ = true; }
  /// Whether work that may crash the process can start now. If not, the status says why.
  bool enter_trial(const std::string& why, bool is_certain);
  /// Lets the next trial start, if this one has. With `even_waiting`, also gives up its place in the queue.
  void leave_trial(bool even_waiting = false);

  const step_settings& settings() const noexcept { return settings_; }
  instance_history& history() const noexcept { return history_; }
  const step_surroundings& seen() const noexcept { return seen_; }
  step_kind last_step() const noexcept { return last_step_; }
  /// The next record has asked for a retry, and no record was handled since.
  bool is_retrying() const noexcept { return retries_ > 0; }
  bool is_backing_off() const noexcept { return seen_.now < retry_at_; }
  bool has_started() const noexcept { return has_started_; }
  bool has_flush() const noexcept { return has_flush_; }
  bool needs_flush() const noexcept { return needs_flush_; }

private:
  void decide();
  void run_next();
  bool run_timers();
  void commit_when_idle();
  void note_commit_time();
  void pace_input();
  void serve_caller(steady_instant now);
  std::int64_t caller_patience_ms() const;
  void back_off(const handler_step& step);
  void show_need_of_operator(bool is_needed);
  void watch_remedy();
  void fail_handler(const handler_failure& failure, failure_cause cause, bool lost_work);
  void stop();

  const step_settings settings_;
  instance_history& history_;
  step_surroundings seen_;
  std::vector<step_effect> effects_;
  std::optional<steady_instant> deadline_;
  phase phase_ = phase::created;
  bool must_decide_again_ = false;

  // The handler.
  step_kind last_step_ = step_kind::start;
  bool has_started_ = false;
  bool is_busy_ = false;
  bool has_flush_ = false;
  bool needs_flush_ = false;
  bool follows_commits_ = false; ///< it is told of the next commit
  bool must_tell_commit_ = false;
  std::optional<steady_instant> remedied_at_; ///< unless it throws before
  bool timers_had_turn_ = false;
  std::int64_t retries_ = 0; ///< in a row
  bool is_retrying_forward_ = false;
  std::optional<steady_instant> retry_at_;
  std::optional<handler_failure> rejection_;
  std::optional<handler_crash> crash_;

  std::optional<steady_instant> commit_at_;
  std::optional<steady_instant> checkpoint_since_;
  std::int64_t last_commit_ms_ = 0; ///< how long it took
  std::int64_t work_ = 0;           ///< the records and timers with an effect since the last commit
  std::optional<steady_instant> rests_until_;
  input_pacer pacer_;
  bool is_commit_due_ = false;
  bool is_committing_ = false;
  bool has_readers_ = false;
  bool has_replies_ = false; ///< that are not committed

  std::shared_ptr<trial_gate::ticket> ticket_;
  std::string trial_status_;
  bool is_in_trial_ = false;
};

} // namespace troupe::worker
