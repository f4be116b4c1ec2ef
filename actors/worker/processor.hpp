// The processing loop that placed instances and consumers share: feeds batches and timers to a handler, writes its
// outputs, and takes checkpoints.
//
//     steps ... -> a checkpoint is due -> flush() -> all outputs are written -> owner.commit() -> committed() -> steps
#pragma once

#include "actors/scheduler/deadline_timer.hpp"
#include "actors/worker/handler_slot.hpp"
#include "actors/worker/output_writer.hpp"

#include <troupe/consumer.hpp>

namespace troupe::worker {

class processor_owner {
public:
  /// The outputs of everything before `offsets` are written. Processing waits for processor::committed().
  virtual void commit(const client::offset_map& offsets) = 0;
  /// The processor has stopped. The status says why: stopped, failed, or restarting from the last commit.
  virtual void on_processor_ended() = 0;

protected:
  ~processor_owner() = default;
};

struct processor_settings {
  handler_settings handler;
  /// For a handler without stores and transactions: batches are kept until a checkpoint covers them, so the processor
  /// can go back by itself. It then also takes a checkpoint whenever it runs out of input.
  bool keeps_batches = false;
  bool is_job = false; ///< in a client's process, whose next run gets new attempts after a refusal
  std::vector<client::named_partition> merged_inputs{}; ///< by timestamp; empty: batches are handled as they arrive
};

/// Of the producers behind a processor.
client::producer_options processor_producer_options();
/// Of the consumer in front of a processor, which times its handler itself.
client::consumer_options processor_consumer_options(client::consumer_options options);

class processor {
public:
  using start_offsets = std::map<client::named_partition, offset>;

  processor(caf::event_based_actor* self, supervision::supervisor& children, output_writer& writer,
            processor_owner& owner, processor_settings settings);

  /// Only before start() and during a commit.
  state_store& stores() { return handler_.state().stores; }

  /// The owner loads it, and commits its marks with the offsets.
  crash_tracker& crashes() { return history_.crashes; }

  void start(client::producer_actor outputs);
  /// Drops the input of other partitions. Calls `done` once the handler knows, after a checkpoint.
  void assign(client::partition_set partitions, std::function<void(const start_offsets&)> done = {});
  void on_batch(client::handed_batch& batch);
  /// Error: the partition cannot be read any further. With `is_unread`, offset 0 only stands for its beginning.
  result<void> on_notice(const client::partition_notice& notice, bool is_unread = true);
  /// Error: an output cannot be written, and the handler is not to blame. Otherwise call advance().
  result<void> on_report(const client::delivery_report& report);
  void on_step(handler_step& step);
  /// True: the processor has ended, and the owner commits the crash marks with the offsets of the last checkpoint.
  bool on_crash(const handler_crashed& crash);
  void committed();
  /// Ends after a last checkpoint; with `drain`, once the input received so far is handled.
  void finish(bool drain = false);
  /// Ends at once, without calling the owner. Unhandled batches are acknowledged, and so are all later ones.
  void abandon();
  /// Starts the next step, if there is one. Call it after a delivery report.
  void advance();

private:
  enum class phase : std::uint8_t { created, running, draining, finishing, ended };

  struct queued_input {
    batch_cursor cursor;
    batch_cursor at_checkpoint;
    std::uint64_t id = 0;
    client::consumer_actor from{}; ///< null without a batch
    bool is_revoked = false;
    bool is_end = false; ///< of the input, for now
  };

  /// These return whether they have started something or must wait.
  bool take_checkpoint();
  bool run_timers();
  bool run_records();
  bool commit_crash_marks();

  void run_start();
  /// Moves on to the next input that has records; false if there is none.
  bool find_records();
  bool take_merged();
  void regulate_inputs();
  void note_gap(const client::partition_notice& notice);
  /// Whether to retry a record that found the stores full at this size.
  bool may_have_room(std::size_t full_at_bytes);
  bool enter_trial(const crash_verdict& verdict, const record_id& record);
  void refuse(const std::string& why, std::optional<record_id> record);

  void run(handler_step step);
  void write_outputs(const handler_step& step);
  void note_position(const batch_cursor& cursor);
  void release_handled();
  void schedule_checkpoint();
  void on_handler_failure(const handler_failure& failure, bool lost_work);
  void end();

  caf::event_based_actor* self_;
  output_writer& writer_;
  processor_owner& owner_;
  const processor_settings settings_;
  instance_history& history_;
  handler_slot handler_;
  client::producer_actor outputs_;
  deadline_timer timer_;
  phase phase_ = phase::created;

  std::deque<queued_input> inputs_; ///< bounded by the consumer's credit
  std::size_t next_input_ = 0;      ///< those before it are handled
  client::partition_set partitions_;
  std::optional<client::partition_set> told_partitions_; ///< empty until the handler has started
  std::function<void(const start_offsets&)> on_assigned_;
  start_offsets starts_;
  bool timers_ran_last_ = false;
  std::optional<input_merger> merger_;
  client::consumer_actor merged_from_;
  std::optional<std::int64_t> started_ms_;      ///< when the first start() returned or threw
  std::optional<std::int64_t> first_timers_ms_; ///< by then, each timer that start() has set has run
  bool is_trying_alone_ = false;                ///< the next record is committed as `trying`, or is being so

  client::offset_map positions_;
  client::offset_map checkpointed_;
  std::optional<handler_failure> rejection_; ///< of an output; fails the handler once nothing is in flight
  bool has_flush_ = false;
  bool needs_flush_ = false;
  bool has_uncommitted_ = false;
  bool is_checkpoint_scheduled_ = false;
  bool is_checkpoint_due_ = false;
  bool is_committing_ = false;
};

} // namespace troupe::worker
