#include "actors/worker/handler/handler_host.hpp"

#include "actors/scheduler/actor_status.hpp"
#include "actors/scheduler/blocking_pool.hpp"
#include "actors/scheduler/deadline_timer.hpp"
#include "actors/worker/any_thread/state_actor.hpp"
#include "actors/worker/handler/caf_handler.hpp"
#include "actors/worker/handler/dead_letters.hpp"
#include "actors/worker/handler/record_steps.hpp"
#include "actors/worker/handler/repartition.hpp"
#include "actors/worker/handler/wrong_node.hpp"
#include "runtime/base/secrets.hpp"
#include "runtime/base/text.hpp"
#include "runtime/memory/free_memory.hpp"
#include "runtime/worker/state/run_id.hpp"
#include "runtime/worker/state/state_version.hpp"
#include "runtime/worker/time/invariants.hpp"

#include <troupe/blocking.hpp>
#include <troupe/refusal.hpp>

#include <spdlog/spdlog.h>
#include <sys/prctl.h>
#include <unistd.h>

namespace troupe::worker {

namespace {

/// A process gives this many handlers a thread of their own, whether they ask for it or not. The others share the pool.
constexpr int own_threads_max = 32;
/// Decoding can take a hundred times a record's size. After records of this size, a pause returns that to the system.
constexpr std::size_t large_record_bytes = 64 << 10;
constexpr std::int64_t large_record_pause_ms = 1'000;

constexpr auto handler_failed = "the handler has failed";

std::atomic<int> handlers_with_own_thread{0};

void announce_crash(const caf::actor& owner, handler_crashed crash) {
  auto where = crash.input ? "at " + crash.input->to_string() + " offset " + std::to_string(crash.record_offset)
                           : "outside a record";
  const auto& calls = crash.of->settings;
  auto signal = crash.report->signal;
  caf::anon_send(owner, std::move(crash));
  spdlog::error("actor {}: instance {} crashed the process with signal {} {}", calls.definition.name, calls.instance,
                signal, where);
}

class handler_host final : record_steps {
public:
  static constexpr const char* name = "actor_handler";

  handler_host(caf::event_based_actor* self, handler_host_settings settings)
      : record_steps(settings.state, settings.type.traits()), self_(self), settings_(std::move(settings)) {}
  ~handler_host() {
    if (auto guard = guard_thread(); handler_)
      destroy_handler();
    handlers_with_own_thread -= is_detached_;
  }

  caf::behavior start() {
    if (is_detached_)
      ::prctl(PR_SET_NAME, name);
    return {[this](handler_step& step) {
      step_ = std::move(step);
      state_.progress.is_ask = false;
      begin_step();
      resume();
    }};
  }

private:
  std::optional<crash_guard> guard_thread() {
    if (!settings_.has_own_thread)
      return std::nullopt;
    return std::optional<crash_guard>{std::in_place, [this](const crash_report& report) { on_crash(report); }};
  }

  void resume() {
    auto guard = guard_thread();
    state_.progress.thread = guard ? ::gettid() : 0;
    try {
      run_or_fail();
    } catch (const broken_invariant& thrown) { // neither the handler nor its record is at fault
      step_.result.broken_invariant = thrown.what();
    }
    state_.progress.thread = 0;
    if (is_awaited())
      return;
    state_.event_time().end_step(wall_now(state_));
    undecodable_.report(state_);
    self_->send(settings_.owner, std::exchange(step_, {}));
  }

  void run_or_fail() {
    try {
      run_or_refuse();
    } catch (const broken_invariant&) {
      throw;
    } catch (const wrong_node& thrown) {
      self_->send(settings_.owner, caf::leave_atom_v);
      on_retry(thrown);
    } catch (const retry_later& thrown) {
      on_retry(thrown);
    } catch (const decode_error& thrown) {
      on_undecodable(thrown);
    } catch (const std::exception& thrown) {
      on_failure({.error = error_of(thrown)});
    } catch (...) {
      on_failure({.error = "the handler threw an exception that is not a std::exception"});
    }
  }

  /// An error of start() cannot quote a record if the instance has none within reach. It then tells every operator of a
  /// wrong option or a missing file.
  diagnostic handler_error(std::string summary, std::string text) const {
    const auto has_stored_records = has_handler_state(state_.stores) || !state_.settings.definition.tables.empty();
    if (step_.request.what == step_kind::start && !has_stored_records)
      return {std::move(text)};
    return state_.quoting(std::move(summary), std::move(text));
  }

  diagnostic error_of(const std::exception& thrown) const {
    if (const auto* undecodable = dynamic_cast<const decode_error*>(&thrown);
        undecodable != nullptr && !undecodable->expected().empty())
      return handler_error("cannot decode it as " + undecodable->expected(), thrown.what());
    if (const auto* shown = dynamic_cast<const outage*>(&thrown)) {
      const std::string why = shown->what();
      return shown->record_text().empty() ? why : state_.quoting(why, why + ": " + shown->record_text());
    }
    const auto is_retry = dynamic_cast<const retry_later*>(&thrown) != nullptr;
    return handler_error(is_retry ? "the handler has asked for a retry" : handler_failed, thrown.what());
  }

  /// On another thread, while this one waits in its signal handler.
  void on_crash(const crash_report& report) {
    handler_crashed crash{.of = &state_, .report = report, .timer = state_.progress.timer};
    if (step_.cursor && !step_.cursor->is_at_end() && !step_.result.failure && state_.progress.timer == 0) {
      crash.input = step_.cursor->input();
      crash.record_offset = step_.cursor->position().next.value();
    }
    announce_crash(settings_.owner, std::move(crash));
  }

  prepare_pool::callee as_callee() const {
    return {handler_,
            [owner = settings_.owner, state = settings_.state](const message& input, const crash_report& report) {
              const client::named_partition from{std::string{input.topic()}, partition_id{input.partition()}};
              announce_crash(owner, {state.get(), from, input.offset(), report, true});
            },
            [state = settings_.state](const message& input) { return as_handled(*state, input); },
            [state = settings_.state](const message& input) { return request_row_of(state->settings, input, input); }};
  }

  void run_or_refuse() {
    try {
      run_step();
    } catch (const request_refused& thrown) {
      state_.roll_back();
      state_.warn_once(std::string{"an ask was refused: "} + thrown.what()); // it names only limits
      fail_ask(step_.cursor->current(), thrown.what());
      record_handled();
    } catch (const ask_refused& refused) {
      if (!state_.progress.is_ask)
        throw;
      state_.roll_back();
      fail_ask(step_.cursor->current(), refused.text());
      record_handled();
    }
  }

  void run_step() {
    using enum step_kind;
    if (const auto end = std::exchange(on_response_, nullptr)) {
      actor_->finish_call(context_);
      (this->*end)();
      if (step_.request.what == start || should_yield())
        return;
    }
    if (actor_ != nullptr && step_.request.what != stop)
      actor_->check_alive();
    switch (step_.request.what) {
    case start:
      return call([this] { create_handler(); });
    case assignment:
      return tell_assignment();
    case records:
      return handle_records();
    case times:
      return read_times();
    case timers:
      return fire_timers();
    case flush:
      return call([this] { handler_->flush(context_); });
    case committed:
      tell_commit();
      if (state_.settings.definition.retiring && !state_.wants_stop)
        call([this] { retire(); });
      return;
    case stop:
      tell_assignment();
      return destroy_handler();
    }
  }

  bool is_awaited() const override { return actor_ != nullptr && actor_->is_awaited(); }
  bool take_turn() override { return actor_ != nullptr && actor_->take_turn(context_); }

  void create_handler() {
    handler_ = settings_.type.create();
    if (const auto* spawning = dynamic_cast<troupe::detail::spawning_handler*>(handler_.get())) {
      caf_handler::host host{self_, settings_.owner, [this] { resume(); }, {}};
      host.is_source = state_.settings.has_stores && state_.settings.definition.inputs.empty();
      if (settings_.has_own_thread)
        host.on_crash = [this](const crash_report& report) { on_crash(report); };
      const auto adapter = std::make_shared<caf_handler>(std::move(host), state_, spawning->spawn);
      actor_ = adapter.get();
      handler_ = adapter;
    }
    step_.result.has_flush = handler_->has_flush();
    step_.result.has_committed = handler_->has_committed();
    adopt(actor_ != nullptr);
    migrate();
    if (state_.settings.definition.retiring)
      return retire();
    handler_->start(context_);
    if (settings_.prepared)
      settings_.prepared->attach(as_callee());
  }

  void retire() {
    step_.result.is_retired = handler_->retire(context_);
    state_.wants_stop = step_.result.is_retired;
  }

  /// A call of its own, so that a start() that fails does not repeat it.
  void migrate() {
    const auto version = settings_.type.traits().version;
    if (version == 1 || !state_.settings.has_stores)
      return;
    const auto from = state_version(state_.stores, version).value(); // the instance has checked it
    if (from == version)
      return;
    const auto has_state = has_handler_state(state_.stores);
    migration_ = "from version " + std::to_string(from) + " to " + std::to_string(version);
    if (auto stored = set_state_version(state_.stores, version); !stored)
      throw std::length_error{stored.error().detail};
    state_.is_migrating = true;
    if (has_state)
      handler_->migrate(from, context_);
    accept_call();
    if (auto done = std::exchange(migration_, {}); has_state)
      spdlog::info("actor {}: instance {}: migrated the state {}", context_.name(), context_.instance(), done);
  }

  void destroy_handler() {
    if (settings_.prepared) {
      count_call(); // the wait is not part of the call that has failed
      settings_.prepared->detach(handler_.get(),
                                 std::chrono::milliseconds{state_.settings.definition.handler_timeout_ms / 2});
    }
    if (!is_awaited())
      state_.timers = {}; // they may refer to the handler
    state_.gauges.clear();
    actor_ = nullptr;
    handler_.reset();
  }

  /// Only what a key receives can wait. Elsewhere the handler is replaced, which backs off too.
  void on_retry(const retry_later& thrown) {
    if (state_.progress.timer != 0)
      return due_.postpone(thrown, step_);
    const auto is_outage = dynamic_cast<const outage*>(&thrown) != nullptr;
    const auto awaits_operator = dynamic_cast<const needs_operator*>(&thrown) != nullptr;
    if (step_.cursor) {
      step_.result.retry = {error_of(thrown), thrown.delay().count(), awaits_operator};
      return state_.roll_back();
    }
    if (is_outage) // a stop is shown as the last error
      context_.report_problem(awaits_operator ? "" : error_of(thrown).summary());
    on_failure({.error = error_of(thrown),
                .is_instance_fault = true,
                .is_outage = is_outage,
                .needs_operator = awaits_operator});
  }

  /// A message waits for a program that knows its type, if another node has one or has stored it as a result.
  void on_undecodable(const decode_error& thrown) {
    const auto& calls = state_.settings;
    const auto type = state_.record != nullptr ? current_record().header(type_header) : std::nullopt;
    step_.result.needs_newer_node =
        type && !settings_.type.traits().takes(*type) && calls.actors
        && (!step_.cursor
            || calls.actors->is_known_elsewhere(calls.definition.type, *type, client::monotonic_ms(self_->system())));
    if (step_.result.needs_newer_node)
      on_retry(
          retry_later{"this node's program does not know the message type '" + printable(type.value_or("")) + "'"});
    else if (is_bad_row_of_intact_handler())
      give_up_row(thrown);
    else
      on_failure({.error = error_of(thrown), .is_undecodable = true});
  }

  /// Whether nothing but the current call is lost, if the handler's type can go on after it.
  bool has_failed_alone() const {
    return actor_ == nullptr && !settings_.prepared && !state_.stores.fault() && !state_.settings.definition.is_queue();
  }

  bool is_bad_row_of_intact_handler() const {
    const auto is_timer_or_window = state_.progress.timer != 0 && !state_.held_row.is_result();
    return is_timer_or_window && settings_.type.traits().survives_bad_records && has_failed_alone()
           && context_.has_dead_letter_topic();
  }

  void give_up_row(const decode_error& thrown) {
    const auto error = handler_failure{error_of(thrown)}.describe();
    undecodable_.add(state_.describe_row(state_.held_row), error);
    due_.give_up_row({1, error.with_record_text()}, step_);
    accept_call();
  }

  const message& current_record() { return step_.cursor ? step_.cursor->current() : state_.held_record; }

  void on_failure(handler_failure failure) {
    failure.timer = state_.progress.timer;
    if (failure.timer != 0)
      due_.note_failure();
    if (step_.cursor && !step_.cursor->is_at_end() && (actor_ == nullptr || !actor_->has_ended_idle())
        && failure.timer == 0) {
      failure.is_ask = is_or_was_ask(state_, as_input(state_.settings, current_record()));
      failure.input = step_.cursor->input();
      failure.record_offset = step_.cursor->position().next.value();
    }
    // A handler that got past unreadable state, and then cannot decode its record, has a bad record.
    if (const auto& fault = state_.stores.fault();
        fault && (!failure.is_undecodable || failure.error.with_record_text() == without_credentials(fault->error))) {
      failure.error =
          handler_error(fault->summary.empty() ? handler_failed : fault->summary, fault->context + fault->error);
      failure.is_instance_fault = true;
      failure.is_undecodable = false;
      if (fault->is_store_full)
        failure.full_at_bytes = 0;
    }
    if (!migration_.empty())
      failure.error = "cannot migrate the state " + migration_ + ": " + failure.error;
    step_.result.failure = std::move(failure);
    destroy_handler();
    state_.roll_back();
    if (step_.result.failure->full_at_bytes)
      step_.result.failure->full_at_bytes = state_.stores.size_bytes();
  }

  void tell_assignment() {
    for (const auto& one : told_)
      if (!step_.request.partitions.contains(one))
        call([&] { handler_->revoked(one.topic, one.partition.value()); });
    for (const auto& one : step_.request.partitions)
      if (!told_.contains(one))
        call([&] {
          if (auto first = handler_->assigned(one.topic, one.partition.value()))
            step_.result.starts[one] = offset{*first};
        });
    told_ = step_.request.partitions;
  }

  /// A record that leaves the handler intact costs neither a restart nor a commit.
  bool route(const message& input) override {
    if (settings_.has_own_thread && input.value().size() > large_record_bytes) {
      release_at_ms_ = memory_timer_.now_ms() + large_record_pause_ms;
      memory_timer_.set(release_at_ms_);
    }
    try {
      return record_steps::route(input);
    } catch (const decode_error& thrown) {
      if (is_bad_row_of_intact_handler()) { // a new step would look at all its records again
        give_up_row(thrown);
        return !should_yield();
      }
      const auto& traits = settings_.type.traits();
      const auto type = input.header(type_header);
      const auto is_intact =
          traits.survives_bad_records || dynamic_cast<const troupe::detail::undecodable_message*>(&thrown) != nullptr;
      // The caller of an ask gets the error, so that one needs no dead-letter topic.
      const auto can_move_on =
          context_.has_dead_letter_topic() || is_or_was_ask(state_, as_input(state_.settings, input));
      const auto is_known_type = !type || traits.takes(*type);
      if (!is_intact || !can_move_on || !is_known_type || !has_failed_alone() || state_.progress.timer != 0)
        throw;
      state_.roll_back();
      const auto error = handler_failure{error_of(thrown)}.describe();
      undecodable_.add(fmt::format("{}-{} offset {}", input.topic(), input.partition(), input.offset()), error);
      send_dead_letter(input, {1, error.with_record_text()});
      ++step_.result.undecodable;
      return !step_.result.failed_ask;
    }
  }

  void release_memory() {
    if (memory_timer_.now_ms() < release_at_ms_)
      memory_timer_.set(release_at_ms_);
    else
      memory::release_free_memory();
  }

  /// False if the step yields instead, so that a slow prepare() holds up no commit, read or timer.
  bool await_prepared() override {
    auto is_known = [this](const std::string& row) { return may_be_repeat(state_, row); };
    const auto* yields = !step_.request.records_max ? &state_.progress.should_yield : nullptr;
    step_.result.awaits_prepare = settings_.prepared && !settings_.prepared->await(current_record(), is_known, yields);
    if (step_.result.awaits_prepare) {
      state_.roll_back();
      state_.progress.is_ask = ask_id(state_, current_record()).has_value(); // for a timeout
    }
    return !step_.result.awaits_prepare;
  }

  std::shared_ptr<void> take_prepared(const message& input) override {
    return settings_.prepared ? settings_.prepared->take(step_.cursor->current()) : handler_->prepare(input);
  }

  /// Does nothing for any other record. The step must end with it.
  void fail_ask(const message& input, std::string_view why) {
    fail_request(state_, input, why);
    if (is_or_was_ask(state_, input))
      step_.result.failed_ask = input.offset();
  }

  void send_dead_letter(const message& input, const failed_record& failure) override {
    fail_ask(input, failure.error);
    const auto is_ask = is_or_was_ask(state_, as_input(state_.settings, input));
    const auto is_skipped = step_.request.dead_letters.contains(input.offset());
    const auto is_kept = is_ask       ? give_up(state_, input, failure)
                         : is_skipped ? skip_record(state_, input, failure)
                                      : refuse_record(state_, input, failure);
    record_handled();
    step_.result.dead_lettered += is_kept ? 1U : 0U;
  }

  caf::event_based_actor* self_;
  handler_host_settings settings_;
  undecodable_log undecodable_;
  client::partition_set told_;
  caf_handler* actor_ = nullptr; ///< `handler_`, if that is a CAF actor
  std::string migration_;        ///< while one runs
  std::int64_t release_at_ms_ = 0;
  deadline_timer memory_timer_{self_, [this] { release_memory(); }};
  const bool is_detached_ = has_own_thread(self_);
};

} // namespace

caf::actor spawn_handler_host(caf::actor_system& system, handler_host_settings settings) {
  if (!settings.has_own_thread)
    return spawn_state<handler_host>(system, std::move(settings));
  if (!settings.type.traits().needs_own_thread && handlers_with_own_thread >= own_threads_max)
    return spawn_state_to_block<handler_host>(system, true, std::move(settings));
  ++handlers_with_own_thread;
  return spawn_state<handler_host, caf::detached>(system, std::move(settings));
}

} // namespace troupe::worker
