#include "actors/worker/instance/handler_slot.hpp"

#include "actors/scheduler/blocking_pool.hpp"
#include "actors/supervision/tree.hpp"
#include "actors/worker/any_thread/placed_settings.hpp"
#include "actors/worker/handler/instance_time.hpp"
#include "actors/worker/handler/registry_link.hpp"
#include "actors/worker/instance/progress_tracker.hpp"

namespace troupe::worker {

namespace {

/// Counting checks instead of time keeps a suspended process from blaming its handlers.
constexpr int checks_per_handler_timeout = 8;

failure_policy failure_policy_of(const metadata::actor_definition& actor) {
  return {actor.restart == metadata::actor_restart::never ? 0 : actor.max_restarts,
          actor.dead_letter_topic.empty() ? 0 : std::int64_t{actor.max_attempts},
          actor.restart_backoff_ms,
          actor.restart_backoff_max_ms,
          actor.is_queue(),
          actor.max_attempts};
}

} // namespace

std::shared_ptr<instance_history> make_history(const metadata::actor_definition& definition, status_entry entry) {
  const crash_policy on_crash{definition.max_attempts, !definition.dead_letter_topic.empty(), definition.restart_epoch};
  return std::make_shared<instance_history>(failure_policy_of(definition), on_crash, std::move(entry));
}

handler_settings handler_settings_of(const instance_settings& instance) {
  const auto& actor = *instance.actor;
  call_settings calls{actor.definition, instance.number, actor.cluster->clock, actor.has_changelog()};
  if (actor.stores->of(instance.number) == store_place::only_memory)
    calls.definition.store = metadata::actor_store::memory;
  calls.failed_topic = actor.failed_topic;
  calls.actors = actor.actors;
  calls.schemas = schemas_for_handler(actor.schemas, actor.definition.handler_timeout_ms);
  calls.tables = instance.tables;
  calls.cluster = actor.cluster;
  calls.repartitions = actor.repartitions();
  calls.forwards = actor.forwards;
  calls.replay_topic = actor.replay_topic;
  calls.is_entity = actor.type.traits().is_entity;
  calls.homes = instance.homes;
  calls.passes_time_on = actor.type.traits().passes_time_on;
  calls.merges_forwarded = actor.has_lanes() && !actor.type.traits().ignores_order;
  calls.idempotency_ms = bounded_delay(actor.type.traits().idempotency_retention).count();
  return {actor.type, std::move(calls), instance.history, actor.has_own_threads, actor.trials};
}

handler_slot::handler_slot(caf::event_based_actor* self, supervision::supervisor& children, handler_settings settings,
                           events tell)
    : self_(self), children_(children), settings_(std::move(settings)), tell_(std::move(tell)) {
  create_state();
}

void handler_slot::create_state() {
  state_ = std::make_shared<call_state>(settings_.calls);
  state_->type = std::make_shared<handler_type>(settings_.type);
  if (auto concurrency = settings_.type.traits().concurrency; concurrency > 0 && settings_.has_own_thread)
    prepared_ =
        std::make_shared<prepare_pool>(self_->system(), static_cast<std::size_t>(concurrency), settings_.calls.schemas);
}

void handler_slot::interrupt() {
  state_->progress.should_yield = true;
  if (prepared_)
    prepared_->wake();
}

void handler_slot::release_state() {
  interrupt();
  if (prepared_)
    prepared_->close();
}

void handler_slot::start() {
  auto spawn = [this]() -> result<caf::actor> {
    host_ = spawn_handler_host(self_->system(),
                               {settings_.type, state_, caf::actor{self_}, settings_.has_own_thread, prepared_});
    supervision::run_after(self_, {}, tell_.wake);
    return host_;
  };
  auto on_failure = [this](const std::string& why) {
    if (std::exchange(host_, {})) // else drop() has killed it
      tell_.lost({.error = "the handler was terminated: " + why});
  };
  const auto& calls = settings_.calls;
  id_ = children_.add(supervision::tree::actor_handler,
                      {.instance = calls.definition.name + "-" + std::to_string(calls.instance),
                       .start = spawn,
                       .on_failure = on_failure,
                       .backoff_ms = [this] { return settings_.history->restart_delay_ms; }});
}

due_timers handler_slot::update_timers() {
  const auto has_message = !state_->new_outcomes.empty() || !state_->outcomes.empty() || state_->progress.has_turn;
  auto& time = state_->time();
  if (settings_.progress != nullptr)
    settings_.progress->update(*state_);
  if (state_->timers.size() == 0 && !time.tables.is_used())
    return {.is_due = has_message};

  auto due = advance_timers(time.tables, time.event_time, time,
                            {.now = steady_now(*state_),
                             .wall_now = wall_now(*state_),
                             .expiry_now = expiry_now(*state_),
                             .next_timer_in_memory = to_instant<steady_instant>(state_->timers.next_due_ms()),
                             .has_message = has_message});
  due.is_due |= waiting_keys() != shown_waiting_keys_;
  if (due.survey) // only a tracker limits the timers
    settings_.progress->request_survey(*due.survey);
  timer_.set(to_ms(due.wake_at));
  return due;
}

std::size_t handler_slot::waiting_keys() const { return state_->time().tables.waiting().size(); }

std::optional<client::named_partition> handler_slot::current_input() const {
  return slices_ ? slices_->at(state_->progress.slice).input : input_;
}

void handler_slot::poll_progress() {
  if (settings_.progress != nullptr)
    settings_.progress->poll();
}

void handler_slot::on_timer() {
  interrupt();
  tell_.wake();
}

void handler_slot::run(handler_step step) {
  is_busy_ = true;
  ++steps_;
  state_->progress.should_yield = false;
  state_->verdict = step.request.verdict;
  std::ranges::move(std::exchange(state_->new_outcomes, {}), std::back_inserter(state_->outcomes));
  input_.reset();
  slices_ = step.request.slices;
  state_->progress.slice = 0;
  if (step.cursor) {
    input_ = step.cursor->input();
    state_->progress.record_offset = step.cursor->position().next.value();
  }
  if (settings_.progress != nullptr && step.request.what == step_kind::start) // otherwise update_timers() has just run
    settings_.progress->update(*state_);
  if (!std::exchange(is_watched_, true))
    watch(steps_ + state_->progress.calls, 0);
  self_->send(host_, std::move(step));
}

bool handler_slot::step_returned(handler_step& step) {
  if (self_->current_sender() != host_ || !is_busy_ || !note_wait(step))
    return false;
  is_busy_ = false;
  slices_ = nullptr;
  if (const auto letters = state_->outputs.take_own_letters(); letters > 0)
    settings_.history->status->update([letters](instance_status& status) { status.dead_letters += letters; });
  if (const auto problem = std::exchange(state_->problem, {}); problem || step.request.what == step_kind::start)
    settings_.history->status->update([&](instance_status& status) { status.problem = problem.value_or(""); });
  if (std::exchange(state_->has_new_gauges, false) || step.request.what == step_kind::start)
    settings_.history->status->update([this](instance_status& status) { status.gauges = state_->gauges; });
  auto& tables = state_->time().tables;
  step.result.verdict = state_->verdict;
  step.result.manual_commits = std::exchange(state_->manual_commits, {});
  step.result.has_outputs = state_->outputs.size_bytes() > 0;
  step.result.has_store_changes = state_->stores.has_changes();
  step.result.wants_stop = state_->wants_stop;
  step.result.store_bytes = state_->stores.size_bytes();
  step.result.needs_commit |= state_->stores.needs_commit();
  step.result.needs_commit |= std::exchange(state_->wants_commit, false);
  step.result.has_replies = std::exchange(state_->has_new_replies, false);
  step.result.stored_timers = tables.pending_count();
  step.result.late_records = std::exchange(state_->late_records, 0);
  step.result.watermark = tables.watermark();
  step.result.warning = std::exchange(state_->warning, {});
  shown_waiting_keys_ = waiting_keys();
  step.result.waiting_keys = shown_waiting_keys_;
  if (const auto oldest = tables.waiting().oldest()) {
    step.result.waiting_since = oldest->first;
    step.result.waiting_timer = oldest->second;
  }
  step.result.last_timer = to_instant<steady_instant>(state_->timers.last_due_ms());
  return true;
}

bool handler_slot::note_wait(const handler_step& step) {
  if (step.cursor ? step.result.handled > 0 || !step.result.awaits_prepare : step.request.what == step_kind::assignment)
    awaits_prepare_since_.reset();
  if (!step.result.awaits_prepare) {
    if (!awaits_prepare_since_)
      show_slow_call(0);
    return true;
  }
  awaits_prepare_since_ = awaits_prepare_since_.value_or(steady_now(*state_));
  const auto waited_ms = steady_now(*state_) - *awaits_prepare_since_;
  const auto timeout_ms = settings_.calls.definition.handler_timeout_ms;
  show_slow_call(waited_ms * checks_per_handler_timeout >= timeout_ms ? waited_ms : 0);
  if (waited_ms >= timeout_ms)
    time_out();
  return waited_ms < timeout_ms;
}

void handler_slot::watch(std::uint64_t progress, int checks) {
  auto interval_ms = (settings_.calls.definition.handler_timeout_ms - 1) / checks_per_handler_timeout + 1;
  supervision::run_after(self_, std::chrono::milliseconds{interval_ms}, [this, progress, checks, interval_ms] {
    auto now = steps_ + state_->progress.calls;
    auto stalled = now == progress ? checks + 1 : 0;
    is_watched_ = is_busy_ && stalled < checks_per_handler_timeout;
    if (!awaits_prepare_since_)
      show_slow_call(is_watched_ ? stalled * interval_ms : 0);
    if (is_watched_)
      watch(now, stalled);
    else if (is_busy_)
      time_out();
  });
}

void handler_slot::show_slow_call(std::int64_t running_ms) {
  if (!std::exchange(shows_slow_call_, running_ms > 0) && running_ms == 0)
    return;
  const auto subject = input_ && state_->progress.timer == 0
                           ? current_input()->to_string() + " offset " + std::to_string(state_->progress.record_offset)
                           : "a call outside a record";
  settings_.history->status->update([&](instance_status& status) {
    status.slow_call = running_ms == 0 ? "" : subject + ", for at least " + std::to_string(running_ms) + " ms";
  });
}

void handler_slot::time_out() {
  const auto thread = state_->progress.thread.load();
  if (thread != 0)
    demote_thread(thread);
  if (thread != 0 || awaits_prepare_since_)
    settings_.history->stuck_calls.push_back(state_);
  if (prepared_)
    prepared_->close(true);
  const auto timer = state_->progress.timer.load();
  tell_.lost({.error = "the handler did not return within handler_timeout_ms ("
                       + std::to_string(settings_.calls.definition.handler_timeout_ms) + ")",
              .input = timer == 0 ? current_input() : std::nullopt,
              .record_offset = state_->progress.record_offset,
              .timer = timer,
              .is_ask = state_->progress.is_ask});
}

void handler_slot::drop(const effect::drop_handler& how) {
  awaits_prepare_since_.reset();
  is_busy_ = false;
  show_slow_call(0);
  auto host = std::exchange(host_, {});
  if (!how.is_replaced)
    children_.remove(id_);
  else if (host)
    children_.kill(id_, how.why);
  if (how.discards_state) {
    release_state();
    create_state();
  }
}

} // namespace troupe::worker
