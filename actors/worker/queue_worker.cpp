#include "actors/worker/queue_worker.hpp"

#include "actors/scheduler/deadline_timer.hpp"
#include "actors/supervision/tree.hpp"
#include "actors/worker/processor.hpp"
#include "actors/worker/state_actor.hpp"
#include "runtime/worker/work_list.hpp"

#include <troupe/share_consumer.hpp>

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

using client::acknowledge_type;

/// A batch that takes this much longer than planned gives up its waiting records.
constexpr std::int64_t batch_patience_ms = 1'000;
/// For the other nodes to learn of a crash, before its record is released to them.
constexpr std::chrono::milliseconds crash_announcement_time{500};

/// An instance keeps its member id when it moves, and so its partitions.
client::share_options share_options_of(const placed_settings& actor, std::int32_t number) {
  topic_id id;
  std::ranges::copy("instance-" + std::to_string(number), id.bytes.begin());
  return {.group_id = actor.definition.name,
          .topics = actor.definition.inputs,
          .member_id = actor.is_local ? "" : id.to_string(),
          .renew_locks = true};
}

class queue_worker {
public:
  static constexpr const char* name = "actor_instance";

  queue_worker(caf::event_based_actor* self, instance_settings settings)
      : self_(self), settings_(std::move(settings)), actor_(*settings_.actor), history_(*settings_.history),
        children_(self, name), writer_(self), timer_(self, [this] { advance(); }),
        handler_(self, children_, handler_settings_of(settings_),
                 {[this] { advance(); },
                  [this](const handler_failure& failure) { on_failure(failure, acknowledge_type::release); }}),
        work_(actor_.definition.commit_interval_ms) {}

  caf::behavior start() {
    history_.status->set_state(instance_state::starting);
    self_->set_down_handler([this](const caf::down_msg& down) { children_.on_down(down); });
    children_.log_to(actor_.log);
    // The definition was validated, so neither fails.
    auto consumer =
        client::spawn_share_consumer(self_->system(), *actor_.cluster, share_options_of(actor_, settings_.number),
                                     caf::actor_cast<client::share_worker>(self_));
    auto outputs = client::spawn_producer(self_->system(), *actor_.cluster, processor_producer_options());
    consumer_ = children_.adopt(supervision::tree::actor_client, consumer.value());
    outputs_ = children_.adopt(supervision::tree::actor_client, outputs.value());
    handler_.start();
    return {
        [this](client::records_acquired& acquired) {
          work_.add(std::move(acquired.records));
          is_acquiring_ = false;
          overdue_at_ms_ = timer_.now_ms() + actor_.definition.commit_interval_ms + batch_patience_ms;
          advance();
        },
        [this](const client::acknowledgement_failed& notice) {
          auto text = "records may be delivered again: " + notice.why.message();
          spdlog::warn("queue {}: {}", actor_.definition.name, text);
          if (phase_ != phase::running && error_ == errc::none && !actor_.node)
            error_ = {notice.why.code, text};
        },
        [this](const client::group_failed& notice) {
          error_ = {notice.why.code, "share group '" + actor_.definition.name + "': " + notice.why.message()};
          finish();
        },
        [this](const client::delivery_report& report) {
          writer_.on_report(report);
          advance();
        },
        [this](handler_step& step) { on_step(step); },
        [this](const handler_crashed& crash) { on_crash(crash); },
        [this](client::share_consumer_drained) { enter(phase::drained); },
        [this](client::share_consumer_closed) { quit(); },
        [](const identity_changed&) {}, // acknowledgements carry no generation
        [this](finish_work) { finish(); },
    };
  }

private:
  enum class phase : std::uint8_t {
    running,
    draining, ///< fetches are still in flight
    drained,  ///< handles the remaining records
    stopping, ///< the handler has failed for good
    closing,
  };

  void enter(phase next) {
    phase_ = std::max(phase_, next);
    advance();
  }

  void finish() {
    if (phase_ == phase::running)
      self_->send(consumer_, client::drain_share_consumer{});
    enter(phase::draining);
  }

  // --- steps ---

  bool has_input() const { return work_.has_waiting() && phase_ < phase::stopping; }

  void advance() {
    if (phase_ == phase::closing)
      return;
    if (output_failure_ && !handler_.is_busy())
      return on_failure(*std::exchange(output_failure_, {}), {});
    auto is_overdue = timer_.now_ms() >= overdue_at_ms_;
    if (is_overdue)
      work_.release_surplus();
    else
      timer_.set(overdue_at_ms_);
    if (!needs_flush_ && writer_.is_idle() && (is_overdue || !has_started_ || (!has_input() && !handler_.is_busy())))
      work_.settle();
    auto is_done = !has_input() && !work_.has_handled() && !handler_.is_busy();
    acknowledge(is_done && has_started_ && phase_ == phase::running && !is_acquiring_);
    if (is_done && phase_ >= phase::drained)
      close();
    else if (handler_.is_running() && !handler_.is_busy())
      run_next();
  }

  void run_next() {
    using enum handler_step::kind;
    if (!has_started_)
      return run({start});
    if (!has_input() && needs_flush_)
      return run({flush});
    if (writer_.is_backed_up() || (!has_input() && work_.has_handled()))
      return;
    if ((step_ != timers || !has_input()) && handler_.has_due_timer())
      run({timers});
    else if (has_input() && may_handle(work_.next_waiting()))
      run({records, {}, batch_cursor{work_.begin(timer_.now_ms())}});
  }

  bool may_handle(const client::acquired_record& input) {
    const record_id record{input.batch.topic(), input.batch.partition().value(), input.record->offset.value()};
    if (actor_.trials->has_crashed(actor_.definition.name, record))
      return handler_.enter_trial(record.to_string() + ": the handler has crashed a process", true);
    handler_.leave_trial(true);
    return true;
  }

  void run(handler_step step) {
    step_ = step.what;
    auto& verdict = handler_.state().verdict;
    verdict = step.cursor ? std::optional{acknowledge_type::accept} : std::nullopt;
    handler_.run(std::move(step));
  }

  void on_step(handler_step& step) {
    using enum handler_step::kind;
    if (!handler_.step_returned())
      return;
    if (step.failure) {
      auto type = step.failure->is_undecodable ? acknowledge_type::reject : acknowledge_type::release;
      auto is_to_blame = step.failure->input && !step.failure->is_instance_fault;
      return on_failure(*step.failure, is_to_blame ? std::optional{type} : std::nullopt);
    }
    if (step.what == records)
      handler_.leave_trial();
    auto& state = handler_.state();
    if (step.what == start) {
      has_flush_ = step.has_flush;
      history_.status->set_state(instance_state::running);
    }
    has_started_ = step.what != stop;
    if (step.what == records || step.what == flush)
      needs_flush_ = has_flush_ && step.what == records;
    write_outputs(step.what == records ? work_.end(*state.verdict, timer_.now_ms()) : work_list::all_handled);
    state.wants_stop ? finish() : advance();
  }

  void write_outputs(std::uint64_t input) {
    auto observe = [this, input](const client::delivery& delivery, const result<void>& outcome) {
      if (outcome)
        return;
      work_.output_failed(input, !is_fault_of_record(delivery));
      if (!delivery.is_collateral && has_started_)
        output_failure_ = {.error = outcome.error().detail, .is_instance_fault = !is_fault_of_record(delivery)};
    };
    for (auto& [topic, sent] : handler_.state().outputs.take())
      writer_.write(outputs_, topic, std::move(sent.records), observe);
  }

  /// `type` is for the record that the handler was given, if that is to blame.
  void on_failure(const handler_failure& failure, std::optional<acknowledge_type> type) {
    handler_.leave_trial(true);
    work_.failed(type);
    if (needs_flush_ && step_ != handler_step::kind::records
        && !failure.is_instance_fault) // repeating them could fail for ever
      work_.output_failed(work_list::all_handled, false);
    if (std::exchange(needs_flush_, false))
      work_.repeat_handled();
    has_started_ = false;
    output_failure_.reset();
    auto restarts = handler_.fail(failure, true);
    handler_.discard_state();
    auto would_never_drain = failure.is_instance_fault && phase_ != phase::running;
    enter(restarts && !would_never_drain ? phase_ : phase::stopping);
  }

  /// The broker counts a delivery for good only once it is released, and it may be about to end with this process.
  void on_crash(const handler_crashed& crash) {
    std::optional<crashed_record> record;
    if (crash.input)
      record = crashed_record{system_clock{}.wall().value(),
                              actor_.definition.name,
                              {crash.input->topic, crash.input->partition.value(), crash.record_offset}};
    actor_.trials->note_crash(crash.report, std::move(record));
    if (!handler_.is_current(crash) || std::exchange(phase_, phase::closing) == phase::closing)
      return;
    work_.failed(acknowledge_type::release);
    if (!needs_flush_ && writer_.is_idle())
      work_.settle();
    auto delay = actor_.node ? crash_announcement_time : std::chrono::milliseconds{0};
    supervision::run_after(self_, delay, [this, report = crash.report] {
      acknowledge(false);
      self_->request(consumer_, caf::infinite, client::close_share_consumer{})
          .then([report](client::share_consumer_closed) {}, [](const caf::error&) {});
    });
  }

  // --- acknowledgements ---

  void acknowledge(bool acquires_more) {
    std::vector<client::acknowledgement> all;
    for (const auto& one : work_.take_verdicts()) {
      all.push_back({one.input.id, one.type});
      count(one);
    }
    is_acquiring_ |= acquires_more;
    if (acquires_more)
      self_->send(consumer_, client::acquire_records{work_.next_batch_size(), std::move(all)});
    else if (!all.empty())
      self_->send(consumer_, client::acknowledge_records{std::move(all)});
  }

  void count(const work_list::verdict& one) {
    const auto& definition = actor_.definition;
    const auto& input = one.input;
    if (one.type == acknowledge_type::accept) {
      history_.failures.succeeded();
      history_.status->update([](instance_status& status) { ++status.handled; });
    } else if (one.type == acknowledge_type::reject || input.delivery_count == definition.max_attempts) {
      history_.status->update([](instance_status& status) { ++status.dead_letters; });
      if (definition.dead_letter_topic.empty() && !actor_.is_local)
        spdlog::warn("queue {}: discarding {}-{} offset {}: set dead_letter_topic to keep failed records",
                     definition.name, input.batch.topic(), input.batch.partition().value(),
                     input.record->offset.value());
    }
  }

  // --- ending ---

  void close() {
    if (!writer_.is_idle())
      return;
    if (has_started_)
      return run({handler_step::kind::stop});
    phase_ = phase::closing;
    self_->send(consumer_, client::close_share_consumer{});
  }

  /// The parent learns the outcome from the status. After an error, a node restarts the instance and a job fails.
  void quit() {
    auto status = history_.status->get();
    if (status.state == instance_state::failed) {
      error_.detail = status.last_error;
    } else if (error_ == errc::none) {
      history_.status->set_state(instance_state::stopped);
    } else if (!actor_.node) {
      history_.failure_code = error_.code;
      history_.note_failure(error_.detail, std::nullopt);
    }
    history_.exit_reason = error_.detail;
    self_->quit(caf::make_error(caf::sec::runtime_error, error_.detail));
  }

  caf::event_based_actor* self_;
  instance_settings settings_;
  const placed_settings& actor_;
  instance_history& history_;
  supervision::supervisor children_;
  output_writer writer_;
  deadline_timer timer_;
  handler_slot handler_;
  work_list work_;
  client::share_consumer_actor consumer_;
  client::producer_actor outputs_;
  phase phase_ = phase::running;
  handler_step::kind step_ = handler_step::kind::start; ///< the latest one
  std::optional<handler_failure> output_failure_;       ///< fails the handler once its call has returned
  error error_;
  std::int64_t overdue_at_ms_ = 0;
  bool has_started_ = false; ///< the current handler
  bool has_flush_ = false;
  bool needs_flush_ = false;
  bool is_acquiring_ = false;
};

} // namespace

caf::actor spawn_queue_worker(caf::actor_system& system, instance_settings settings) {
  return spawn_state<queue_worker>(system, std::move(settings));
}

} // namespace troupe::worker
