// Runs the stream_machine of a placed instance or a consumer: passes it their messages, and answers their consumer.
#pragma once

#include "actors/worker/instance/step_driver.hpp"
#include "runtime/worker/instance/stream_machine.hpp"

#include <troupe/consumer.hpp>

namespace troupe::worker {

class processor_owner {
public:
  /// The outputs of everything before `offsets` are written. Processing waits for processor::committed().
  virtual void commit(const client::offset_map& offsets) = 0;
  /// The processor has ended. Commit the crash marks with the offsets of the last commit, and keep `crash` until then.
  virtual void commit_crash(const handler_crashed& crash) = 0;
  /// The processor has stopped. The status says why: stopped, failed, or restarting from the last commit.
  virtual void on_processor_ended() = 0;
  /// After processor::request_read(): the stores hold only committed state during this call.
  virtual void serve_reads() {}
  /// The held outputs are being written, and no step runs before commit(). The stores may be used during this call.
  virtual void prepare_commit() {}

protected:
  ~processor_owner() = default;
};

struct processor_settings {
  handler_settings handler;
  stream_settings stream{};
};

/// Of the producers behind a processor.
client::producer_options processor_producer_options();

class processor {
public:
  using start_offsets = worker::start_offsets;

  processor(caf::event_based_actor* self, supervision::supervisor& children, output_writer& writer,
            processor_owner& owner, processor_settings settings);

  /// Only before start(), during a commit and in serve_reads().
  state_store& stores() { return driver_.state().stores; }
  /// Before start().
  void note_reset(std::int64_t at_ms) { driver_.state().reset_at_ms = std::max(driver_.state().reset_at_ms, at_ms); }
  void divert(std::string topic, client::producer_actor to) { driver_.divert(std::move(topic), std::move(to)); }

  void hold_for_commit(client::producer_actor transactions) { driver_.hold_for_commit(std::move(transactions)); }
  /// As stores(), except for the members that belong to the instance.
  call_state& state() { return driver_.state(); }
  const client::offset_map& positions() const noexcept { return machine_.positions(); }

  /// The owner loads it, and commits its marks with the offsets.
  crash_tracker& crashes() { return history_->crashes; }

  void start(client::producer_actor outputs) { driver_.start(std::move(outputs)); }
  /// Drops the input of other partitions. Calls `done` once the handler knows, after a commit.
  void assign(client::partition_set partitions, std::function<void(const start_offsets&)> done = {});
  /// Its intake may pause the consumer before the first batch.
  void read_from(client::consumer_actor consumer) { consumer_ = std::move(consumer); }
  /// The next advance() commits, even without new work.
  void publish() { machine_.publish_by(0); }
  void on_batch(client::handed_batch& batch);
  /// Error: the partition cannot be read any further. With `is_unread`, offset 0 only stands for its beginning.
  result<void> on_notice(const client::partition_notice& notice, bool is_unread = true);
  /// Error: an output cannot be written, and the handler is not to blame. Otherwise call advance().
  result<void> on_report(const client::delivery_report& report);
  void on_step(handler_step& step) { driver_.on_step(step); }
  void on_crash(const handler_crashed& crash);
  void committed();
  void request_read();
  /// Ends after a last commit; with `drain`, once the input received so far is handled.
  void finish(bool drain = false);
  /// Ends at once, without calling the owner. Unhandled batches are acknowledged, and so are all later ones.
  void abandon();
  /// Starts the next step, if there is one. Call it after a delivery report.
  void advance() { driver_.advance(); }

private:
  void carry_out(step_effect& next);
  void regulate(const effect::regulate_input& flow);

  caf::event_based_actor* self_;
  output_writer& writer_;
  processor_owner& owner_;
  std::shared_ptr<instance_history> history_;
  std::shared_ptr<trial_gate> trials_;
  stream_machine machine_;
  step_driver driver_;
  client::consumer_actor consumer_;
  std::function<void(const start_offsets&)> on_assigned_;
};

} // namespace troupe::worker
