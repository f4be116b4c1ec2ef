// The step machine over partitions that are read in order: it commits offsets, and counts attempts and crashes itself.
#pragma once

#include "runtime/worker/instance/step_machine.hpp"
#include "runtime/worker/instance/stream_input.hpp"

#include <algorithm>

namespace troupe::worker {

struct stream_settings {
  /// For a handler without stores and transactions: batches are kept until a commit covers them, so the machine can go
  /// back by itself. It then also commits whenever it runs out of input.
  bool keeps_batches = false;
  bool is_job = false; ///< in a client's process, whose next run gets new attempts after a refusal
  bool commits_manually = false;
  std::shared_ptr<intake> lanes{}; ///< null: batches are handled as they arrive
  /// The instance fails if records of these are deleted before it has read them. Other gaps are only reported.
  std::set<std::string> gapless_topics{};
};

class stream_machine final : public step_machine {
public:
  stream_machine(step_settings common, stream_settings stream);

  /// Drops the input of other partitions. With `is_confirmed`, effect::confirm_assignment follows.
  void assign(client::partition_set partitions, bool is_confirmed);
  /// effect::release_batch follows, also after the end.
  void add_batch(client::record_batch records, std::uint64_t id);
  /// Error: the partition cannot be read any further. With `is_unread`, offset 0 only stands for its beginning.
  result<void> add_notice(const client::partition_notice& notice, bool is_unread);
  /// Commits even without new work, because other instances or actors wait for the marks.
  void publish() { publish_at_ = seen().now; }
  void output_failed(const output_failure& failure) override;
  /// Of the inputs that have moved since the start, including what is not committed yet.
  const client::offset_map& positions() const noexcept { return input_->queue().positions(); }

private:
  void review() override;
  bool before_step() override;
  bool run_start() override;
  bool run_assignment() override;
  bool run_records() override;
  bool run_other_records() override;
  bool on_idle() override;
  bool is_caught_up() override;
  bool has_read_all() const override { return std::ranges::includes(at_end_, partitions_); }
  bool is_on_trial() const override { return is_trying_alone_ || crashes_.is_on_trial(); }
  std::optional<output_source> take_result(handler_step& step) override;
  void on_stop_request() override { finish(false); }
  bool has_uncommitted() const override { return has_uncommitted_; }
  bool needs_commit() const override { return must_confirm_; }
  bool has_records() override { return find_records() != nullptr; }
  void commit() override;
  void on_committed() override;
  bool can_repeat() const override { return stream_.keeps_batches; }
  void on_failure(const handler_failure& failure, failure_cause cause, bool lost_work) override;
  void on_crash(const handler_crash& crash) override;
  void on_abandoned() override;
  void on_stopped() override;

  void take_input_news();
  void release_batches();
  void note_gap(const client::partition_notice& notice);
  bool commit_first_position(const batch_cursor& cursor);
  bool run_times();
  /// Whether the records from `first` on need neither a verdict of their own nor a dead letter.
  bool is_ordinary(const client::named_partition& input, std::int64_t first) const;
  bool announce(const batch_cursor& cursor);
  /// Moves on to the next input that has records; null if there is none.
  const batch_cursor* find_records();
  failed_records dead_letters(const client::named_partition& input) const;
  /// Whether to retry a record that found the stores full at this size.
  bool may_have_room(std::size_t full_at_bytes) const;
  /// Even if nothing has changed.
  bool commit_now();
  bool commit_crash_marks();
  bool enter_record_trial(const crash_verdict& verdict, const record_id& record);
  void refuse(const std::string& why, const std::optional<record_id>& record);
  void fail_at_gap();
  void show_result(const handler_step& step);
  void show_blocked(const std::optional<record_id>& record);

  const stream_settings stream_;
  crash_tracker& crashes_;
  std::unique_ptr<stream_input> input_;
  std::optional<steady_instant> publish_at_;
  client::offset_map manual_commits_;
  bool has_uncommitted_ = false;
  bool has_committed_for_start_ = false;

  client::partition_set partitions_;
  client::partition_set at_end_;          ///< nothing has arrived since their end
  client::partition_set told_partitions_; ///< to the current handler
  start_offsets starts_;
  bool must_confirm_ = false;
  client::partition_set has_position_;          ///< these have no placeholder as their commit
  std::optional<client::partition_notice> gap_; ///< the instance fails there, once it has handled what came before

  std::optional<steady_instant> started_;      ///< when the first start() returned or threw
  std::optional<steady_instant> first_timers_; ///< by then, each timer that start() has set has run
  bool is_trying_alone_ = false;               ///< the next record is committed as `trying`, or is being so
};

} // namespace troupe::worker
