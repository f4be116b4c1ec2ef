#include "actors/worker/instance/step_driver.hpp"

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
          .commits_when_idle = !definition.is_queue() && !definition.has_commit_interval(),
          .commits_before_start = handler.type.traits().acts_exactly_once,
          .is_retiring = definition.retiring};
}

client::producer_options step_producer_options() {
  return output_writer::suitable({.max_request_size_bytes = call_output_max_bytes}); // the topic's own limit applies
}

step_driver::step_driver(caf::event_based_actor* self, supervision::supervisor& children, output_writer& writer,
                         const handler_settings& settings, step_machine& machine, const std::function<void()>& wake)
    : writer_(writer), machine_(machine), handler_(self, children, settings,
                                                   {wake,
                                                    [this, wake](const handler_failure& failure) {
                                                      machine_.lost(failure, now());
                                                      wake();
                                                    }}),
      timer_(self, wake) {}

void step_driver::start(client::producer_actor outputs) {
  outputs_ = std::move(outputs);
  machine_.start();
  handler_.start();
}

std::optional<step_effect> step_driver::next_effect() {
  while (next_effect_ < effects_.size() || decide())
    if (auto& next = effects_[next_effect_++]; !apply(next))
      return std::move(next);
  timer_.set(to_ms(machine_.take_deadline()));
  if (machine_.current_phase() == step_machine::phase::running)
    handler_.poll_progress();
  return std::nullopt;
}

bool step_driver::decide() {
  step_surroundings seen{.now = now(),
                         .has_handler = handler_.is_running(),
                         .is_writer_idle = writer_.is_idle(),
                         .is_writer_backed_up = writer_.is_backed_up(),
                         .has_held_outputs = !held_.empty()};
  if (machine_.is_handler_idle() && handler_.is_running()) {
    const auto timers = handler_.update_timers();
    seen.has_due_timer = timers.is_due;
    seen.has_idle_timer = timers.is_due_if_idle;
    seen.holds_records = timers.holds_records;
    seen.next_timer = to_instant<steady_instant>(state().timers.next_due_ms());
    seen.store_bytes = state().stores.size_bytes();
  }
  effects_ = machine_.advance(seen);
  next_effect_ = 0;
  return !effects_.empty();
}

bool step_driver::apply(step_effect& next) {
  if (auto* run = std::get_if<effect::run_step>(&next))
    handler_.run(std::move(run->step));
  else if (auto* ahead = std::get_if<effect::prepare>(&next))
    handler_.prepare(std::move(*ahead));
  else if (std::holds_alternative<effect::interrupt_step>(next))
    handler_.interrupt();
  else if (const auto* write = std::get_if<effect::write_outputs>(&next))
    write_outputs(write->source);
  else if (const auto* drop = std::get_if<effect::drop_handler>(&next))
    handler_.drop(*drop);
  else if (const auto* warning = std::get_if<effect::warn>(&next))
    spdlog::warn("{}", warning->text);
  else
    return false;
  return true;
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
    if (to == transactions_)
      held_.push_back({topic, std::move(sent.records), std::move(report)});
    else
      writer_.write(to, topic, std::move(sent.records), std::move(report));
  }
  if (held_.empty() || held_bytes_ > held_outputs_max_bytes)
    release_outputs();
}

void step_driver::release_outputs() {
  held_bytes_ = 0;
  for (auto& write : std::exchange(held_, {}))
    writer_.write(transactions_, write.topic, std::move(write.records), write.report);
}

void step_driver::on_step(handler_step& step) {
  if (handler_.step_returned(step))
    machine_.returned(std::move(step), now());
}

result<void> step_driver::on_report(const client::delivery_report& report) {
  auto written = writer_.on_report(report);
  return machine_.has_rejection() ? result<void>{} : written; // everything since the last commit is repeated anyway
}

void step_driver::on_crash(const handler_crashed& crash) {
  if (crash_ || machine_.current_phase() == step_machine::phase::ended || !handler_.is_current(crash))
    return;
  crash_ = crash;
  machine_.crashed({crash.input, crash.record_offset, crash.report->signal, crash.timer});
}

} // namespace troupe::worker
