// Connects a step machine to its handler, its producers and a timer. Part of an actor's state.
//
// The actor gives each event to the machine or the driver, and then runs its one loop of effects:
//
//     while (auto next = driver.next_effect())
//       carry_out(*next);
#pragma once

#include "actors/scheduler/deadline_timer.hpp"
#include "actors/worker/any_thread/output_writer.hpp"
#include "actors/worker/instance/handler_slot.hpp"
#include "runtime/worker/instance/step_machine.hpp"

namespace troupe::worker {

step_settings step_settings_of(const handler_settings& handler);
/// Of the producers that a step_driver writes to.
client::producer_options step_producer_options();

class step_driver {
public:
  /// `wake` runs the actor's loop after a timer has expired, or the handler has started or was lost.
  step_driver(caf::event_based_actor* self, supervision::supervisor& children, output_writer& writer,
              const handler_settings& settings, step_machine& machine, const std::function<void()>& wake);

  void start(client::producer_actor outputs);
  /// The records for this topic go through another producer.
  void divert(std::string topic, client::producer_actor to) { diverted_ = {std::move(topic), std::move(to)}; }
  /// The outputs for this producer wait for their commit, because an open transaction holds up the readers of its
  /// topics for as long as the next call takes.
  void hold_for_commit(client::producer_actor transactions) { transactions_ = std::move(transactions); }

  /// Carries out the effects that concern the handler and its outputs, up to the next one that concerns the input, a
  /// commit or the end. Nothing: the machine waits for an event.
  std::optional<step_effect> next_effect();
  /// For effect::release_outputs.
  void release_outputs();

  void on_step(handler_step& step);
  /// Error: an output cannot be written, and the handler is not to blame.
  result<void> on_report(const client::delivery_report& report);
  /// Ignores the crash of a handler that was replaced.
  void on_crash(const handler_crashed& crash);
  /// For effect::record_crash. The process ends when it is destroyed.
  handler_crashed take_crash() { return *std::exchange(crash_, {}); }

  /// Only before start() and during a commit.
  call_state& state() { return handler_.state(); }
  steady_instant now() const { return steady_instant{timer_.now_ms()}; }

private:
  struct held_write {
    std::string topic;
    std::vector<client::new_record> records;
    output_writer::observer report;
  };

  /// False if the machine has no further effect.
  bool decide();
  /// False if the effect is the actor's.
  bool apply(step_effect& next);
  void write_outputs(const output_source& source);

  output_writer& writer_;
  step_machine& machine_;
  handler_slot handler_;
  deadline_timer timer_;
  std::vector<step_effect> effects_;
  std::size_t next_effect_ = 0;
  client::producer_actor outputs_;
  std::pair<std::string, client::producer_actor> diverted_;
  client::producer_actor transactions_;
  std::vector<held_write> held_;
  std::size_t held_bytes_ = 0;
  std::optional<handler_crashed> crash_;
};

} // namespace troupe::worker
