// Decides when the jobs of `troupe consume --exec` run, and when one fails for good. Pure.
//
// That depends only on the job's own failures and on the settings. A failed job is postponed, so it waits in the
// broker. Where the broker cannot do that, the job waits here: it keeps its lock, but not its place.
// While new jobs are queued, retries get a tenth of this worker's time, whichever partitions they are in.
#pragma once

#include "runtime/metadata/configs/share_config.hpp"
#include "runtime/share/retry_debt.hpp"
#include "runtime/worker/calls/rate_limiter.hpp"

#include <troupe/share_types.hpp>

#include <map>

namespace troupe::command {

struct job_options {
  int parallel = 1;
  double rate_per_s = 0;       ///< 0: unlimited
  std::int64_t timeout_ms = 0; ///< of one run; 0: unlimited
  std::int64_t retry_for_ms =
      metadata::default_retry_for_ms; ///< of a job's own pauses; 0: the delivery limit applies instead
  bool must_end = false; ///< likewise, but a job is left in the queue unless the group names a topic for it
};

struct queue_job {
  client::acquired_record record;
  std::string topic;
  partition_id partition;
  offset at;
  std::string input{};
  std::int64_t attempt = record.attempt(); ///< from 1, over all deliveries
};

struct job_effects {
  std::vector<queue_job> starts;
  std::vector<std::uint64_t> stops;
  std::vector<client::acknowledgement> verdicts;
  std::vector<std::string> messages;
  int demand = 0;                                             ///< how many more jobs could start now
  client::retry_order order = client::retry_order::new_first; ///< in which to acquire them
  std::int64_t due_ms = INT64_MAX;
};

/// Call advance() after each input, at due_ms, and regularly to notice lost locks.
class job_schedule {
public:
  enum class outcome : std::uint8_t { succeeded, rejected, failed };
  enum class phase : std::uint8_t {
    working,
    finishing, ///< failed jobs do not run again
    stopping,  ///< no job starts, and a failure does not count
  };

  explicit job_schedule(const job_options& options) : options_(options) {}

  void set_rules(const metadata::share_config& rules);
  void enter(phase next) { phase_ = std::max(phase_, next); }
  void add(queue_job job);
  /// `cause` continues "the command ".
  void ended(std::uint64_t id, outcome how, const std::string& cause, std::int64_t now_ms);
  job_effects advance(std::int64_t now_ms);

  bool is_idle() const;
  /// Whether a job that has had its runs stays in the queue, without failing.
  bool leaves_jobs() const { return options_.must_end && !has_limit(); }
  /// Whether this worker itself has left every unfinished job of the partition. `start` and `lag` are the group's.
  bool has_left_all(const std::string& topic, partition_id partition, offset start, std::int64_t lag);
  /// Likewise for the jobs below `end`. It overlooks the retries that this worker has not seen, so it is only for
  /// brokers that do not report spent records.
  bool has_left_the_rest(const std::string& topic, partition_id partition, offset start, offset end, std::int64_t lag);
  /// Whether a job has succeeded, or failed for good.
  bool has_finished_a_job() const { return succeeded_ + failed_ > 0; }
  /// The jobs that it has left in the queue, and those that it still holds.
  std::size_t returned() const;
  std::string summary() const;

private:
  struct entry {
    queue_job job;
    std::optional<std::int64_t> started_ms{};       ///< while it runs
    std::optional<std::int64_t> failing_since_ms{}; ///< once it has failed in this delivery
    std::int64_t failed_at_ms = 0;                  ///< the last time
    bool is_stopped = false;
    bool is_left = false; ///< it does not run again

    bool is_new() const { return !started_ms && !failing_since_ms; }
  };
  /// Of one partition, with `must_end`.
  struct progress {
    std::map<offset, bool> is_left; ///< of the jobs that this worker has seen and not finished
    offset highest = no_offset;
  };

  bool is_due(std::int64_t at_ms);
  bool has_limit() const;
  bool releases(const entry& one) const;
  bool may_fail_in_broker(const entry& one) const;
  bool runs_alone(const entry& one) const;
  bool has_had_its_runs(const entry& one) const;
  std::int64_t retry_ms(const entry& one) const;
  void say(const queue_job& job, const std::string& text);
  void settle(const entry& one, client::acknowledge_type verdict);
  void give_up(const entry& one, const std::string& why, client::acknowledge_type verdict);
  void on_failure(entry& one, const std::string& cause);
  void put_back(const entry& one);
  void supervise(entry& one);
  int demand() const;
  entry* next_to_start();
  void count_time();

  job_options options_;
  metadata::share_config rules_;
  bool knows_rules_ = false;
  worker::rate_limiter rate_;
  share::retry_debt debt_;
  phase phase_ = phase::working;
  std::map<std::uint64_t, entry> jobs_; ///< by the id of the delivery
  std::map<std::pair<std::string, partition_id>, progress> progress_;
  job_effects out_;
  std::int64_t now_ms_ = 0;
  std::uint64_t succeeded_ = 0;
  std::uint64_t failed_ = 0;
  std::uint64_t discarded_ = 0;
  std::uint64_t failed_runs_ = 0;
};

} // namespace troupe::command
