// The step machine over a queue: one record for each step, and acknowledgements as its commit. The broker counts the
// attempts, and a record whose run has failed waits there for the next one.
#pragma once

#include "runtime/worker/instance/step_machine.hpp"
#include "runtime/worker/instance/work_list.hpp"

namespace troupe::worker {

struct queue_settings {
  std::int64_t batch_ms = 100;                   ///< the time that a batch should take
  std::optional<std::int64_t> max_attempts = 3;  ///< the group's delivery limit, if the actor sets it
  std::optional<std::int64_t> retry_for_ms = {}; ///< without a limit, a record fails once its pauses add up to this
  bool logs_failed_records = false;
};

class queue_machine final : public step_machine {
public:
  /// It commits when a batch is handled, so `common` has no commit interval.
  queue_machine(step_settings common, queue_settings queue)
      : step_machine(std::move(common)), queue_(queue), work_(queue.batch_ms) {}

  void acquired(std::vector<client::acquired_record> records, steady_instant now);
  /// No more records will arrive.
  void drained() { is_drained_ = true; }
  void output_failed(const output_failure& failure) override;
  /// Those that no effect has carried: after effect::record_crash, the last ones.
  std::vector<client::acknowledgement> take_acknowledgements();

private:
  void review() override;
  bool before_step() override;
  bool run_start() override;
  bool run_records() override;
  std::optional<output_source> take_result(handler_step& step) override;
  void on_stop_request() override { finish(true); }
  bool has_uncommitted() const override;
  bool needs_commit() const override { return !has_input() || is_backing_off(); }
  void commit() override;
  bool can_repeat() const override { return true; }
  void on_failure(const handler_failure& failure, failure_cause cause, bool lost_work) override;
  void on_crash(const handler_crash& crash) override;

  bool has_input() const { return work_.has_waiting() && current_phase() < phase::finishing; }
  bool may_settle() const { return !needs_flush() && seen().is_writer_idle; }
  void look_ahead();
  client::acknowledge_type acknowledgement_of(const work_list::verdict& one) const;
  void count(const client::acquired_record& input, client::acknowledge_type type);

  const queue_settings queue_;
  work_list work_;
  std::optional<steady_instant> overdue_at_; ///< empty before the first batch
  bool has_looked_ahead_ = false;
  bool is_acquiring_ = false;
  bool is_draining_ = false;
  bool is_drained_ = false;
};

} // namespace troupe::worker
