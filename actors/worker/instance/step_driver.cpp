#include "actors/worker/instance/step_driver.hpp"

#include "actors/client/producer_actor.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

/// More than this is written at once, so that handling and writing overlap.
constexpr std::size_t held_outputs_max_bytes = 256 * limits::kib;

} // namespace

step_settings step_settings_of(const handler_settings& handler) {
  const auto& definition = handler.calls.definition;
  return {.actor = definition.name,
          .instance = handler.calls.instance,
          .history = handler.history,
          .trials = handler.trials,
          .commit_interval_ms = definition.is_queue() ? 0 : definition.commit_interval_ms,
          .has_dead_letter_topic = !definition.dead_letter_topic.empty(),
          .concurrency = handler.has_own_thread ? static_cast<std::size_t>(handler.type.traits().concurrency) : 0,
          .commits_when_idle = !definition.is_queue() && !definition.has_commit_interval()};
}

step_driver::step_driver(caf::event_based_actor* self, supervision::supervisor& children, output_writer& writer,
                         const handler_settings& settings, step_machine& machine,
                         std::function<void(step_effect&)> carry_out)
    : writer_(writer), machine_(machine), carry_out_(std::move(carry_out)),
      handler_(self, children, settings,
               {[this] { advance(); },
                [this](const handler_failure& failure) {
                  machine_.lost(failure, now_ms());
                  advance();
                }}),
      timer_(self, [this] { advance(); }) {}

void step_driver::start(client::producer_actor outputs) {
  outputs_ = std::move(outputs);
  machine_.start();
  handler_.start();
}

void step_driver::advance() {
  if (std::exchange(is_advancing_, true))
    return;
  for (auto effects = machine_.advance(observe()); !effects.empty(); effects = machine_.advance(observe()))
    for (auto& next : effects)
      apply(next);
  is_advancing_ = false;
  timer_.set(machine_.take_deadline_ms());
  if (machine_.current_phase() == step_machine::phase::running)
    handler_.poll_progress();
}

step_surroundings step_driver::observe() {
  step_surroundings seen{now_ms(), handler_.is_running(), writer_.is_idle(), writer_.is_backed_up()};
  seen.has_held_outputs = !held_.empty();
  if (machine_.is_handler_idle() && handler_.is_running()) {
    const auto timers = handler_.check_timers();
    seen.has_due_timer = timers.is_due;
    seen.has_idle_timer = timers.is_due_if_idle;
    seen.holds_records = timers.holds_records;
    seen.next_timer_ms = state().timers.next_due_ms();
    seen.store_bytes = state().stores.size_bytes();
  }
  return seen;
}

void step_driver::apply(step_effect& next) {
  if (auto* run = std::get_if<effect::run_step>(&next))
    handler_.run(std::move(run->step));
  else if (auto* ahead = std::get_if<effect::prepare>(&next))
    handler_.prepare(std::move(*ahead));
  else if (std::holds_alternative<effect::interrupt_step>(next))
    handler_.interrupt();
  else if (const auto* write = std::get_if<effect::write_outputs>(&next))
    write_outputs(write->source);
  else if (std::holds_alternative<effect::release_outputs>(next))
    begin_commit(next);
  else if (const auto* drop = std::get_if<effect::drop_handler>(&next))
    handler_.drop(*drop);
  else if (const auto* warning = std::get_if<effect::warn>(&next))
    spdlog::warn("{}", warning->text);
  else
    carry_out_(next);
}

void step_driver::write_outputs(const output_source& source) {
  held_bytes_ += state().outputs.size_bytes();
  for (auto& [topic, sent] : state().outputs.take()) {
    auto report = [this, source, origins = std::move(sent.origins)](const client::delivery& delivery,
                                                                    const result<void>& outcome) {
      if (outcome)
        return;
      // A broker that checks schemas may quote the value.
      const auto& why = outcome.error().detail;
      const auto is_invalid = outcome.error() == errc::invalid_record;
      machine_.output_failed({source, origins.at(delivery.first_id),
                              is_invalid ? state().quoting("a broker has refused an output as invalid", why) : why,
                              is_fault_of_record(delivery), delivery.is_collateral});
    };
    const auto& to = topic == diverted_.first ? diverted_.second : outputs_;
    auto write = [this, to, name = topic, records = std::move(sent.records), report = std::move(report)]() mutable {
      writer_.write(to, name, std::move(records), std::move(report));
    };
    if (to == transactions_)
      held_.emplace_back(std::move(write));
    else
      write();
  }
  if (held_.empty() || held_bytes_ > held_outputs_max_bytes)
    release_outputs();
}

void step_driver::release_outputs() {
  held_bytes_ = 0;
  for (const auto& write : std::exchange(held_, {}))
    write();
}

/// The owner writes its own records beside the outputs, so that they share their syncs.
void step_driver::begin_commit(step_effect& release) {
  const auto producer = caf::actor_cast<caf::actor>(transactions_);
  caf::anon_send(producer, client::begin_write_group{});
  release_outputs();
  carry_out_(release);
  caf::anon_send(producer, client::end_write_group{});
}

void step_driver::on_step(handler_step& step) {
  if (!handler_.step_returned(step))
    return;
  machine_.returned(std::move(step), now_ms());
  advance();
}

void step_driver::on_crash(const handler_crashed& crash) {
  if (crash_ || machine_.current_phase() == step_machine::phase::ended || !handler_.is_current(crash))
    return;
  crash_ = crash;
  machine_.crashed({crash.input, crash.record_offset, crash.report->signal, crash.timer});
  advance();
}

} // namespace troupe::worker
