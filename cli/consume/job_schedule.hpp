// Decides when the jobs of `troupe consume --exec` run, and when a failure uses up a delivery. Pure.
//
//     waiting -> running -> accepted or rejected
//                        -> held        it has failed; it keeps its lock, but not its place
//     held    -> running                the failure may be that of a service which all jobs need
//             -> released               the job is at fault, or its time for this delivery is over
#pragma once

#include "runtime/worker/calls/adaptive_window.hpp"

#include <troupe/share_types.hpp>

#include <map>

namespace troupe::command {

struct job_options {
  int parallel = 1;
  double rate_per_s = 0;       ///< 0: unlimited
  std::int64_t timeout_ms = 0; ///< of one run; 0: unlimited
  /// Half of it is for the last delivery, and the others share the rest. 0: every failure uses up a delivery at once.
  std::int64_t retry_for_ms = 30 * 60'000;
};

/// The group's configs.
struct delivery_rules {
  bool is_known = false;
  std::int64_t delivery_limit = 5;
  std::int64_t backoff_ms = 0;
  std::int64_t backoff_max_ms = 0;
  std::string dead_letter_topic{};
};

struct queue_job {
  std::uint64_t id = 0; ///< of the delivery
  std::string name;     ///< of the record, the same in each delivery
  std::int16_t delivery = 1;
  std::shared_ptr<const std::atomic<bool>> lock_lost{};
  std::vector<std::string> variables{};
  std::string input{};
};

struct job_effects {
  std::vector<queue_job> starts;
  std::vector<std::uint64_t> stops;
  std::vector<client::acknowledgement> verdicts;
  std::vector<std::string> messages;
  int demand = 0; ///< how many more jobs could start now
  std::int64_t due_ms = INT64_MAX;
};

/// Call advance() after each input, at due_ms, and regularly to notice lost locks.
class job_schedule {
public:
  enum class outcome : std::uint8_t { succeeded, rejected, failed };
  enum class phase : std::uint8_t {
    working,
    finishing, ///< each job gets at most one more run
    stopping,  ///< jobs that are not running get no verdict
  };

  explicit job_schedule(const job_options& options);

  void set_rules(delivery_rules rules) { rules_ = std::move(rules); }
  void enter(phase next) { phase_ = std::max(phase_, next); }
  void add(queue_job job);
  /// `cause` continues "the command ".
  void ended(std::uint64_t id, outcome how, const std::string& cause, std::int64_t now_ms);
  job_effects advance(std::int64_t now_ms);

  bool is_stopping() const { return phase_ == phase::stopping; }
  bool is_idle() const;
  std::string summary() const;

private:
  /// Kept from one delivery to the next.
  struct job_history {
    worker::adaptive_window::record_history attempts;
    std::int64_t failures = 0;
    bool is_at_fault = false;
    bool has_seen_pause = false;
  };
  struct entry {
    queue_job job;
    job_history history{};
    std::optional<worker::adaptive_window::ticket> run{};
    std::optional<std::int64_t> release_ms{}; ///< set by the first failure of this delivery
    std::int64_t retry_ms = 0;
    std::uint64_t successes_at_failure = 0;
    bool is_stopped = false;

    bool is_waiting() const { return !run && !release_ms; }
    bool has_lost_lock() const { return job.lock_lost && *job.lock_lost; }
  };

  bool is_due(std::int64_t at_ms);
  bool is_queue_empty();
  bool is_last_delivery(const entry& one) const { return one.job.delivery >= rules_.delivery_limit; }
  bool awaits_release(const entry& one) const;
  void say(const entry& one, const std::string& text);
  void give_up(const entry& one, const std::string& why);
  void hold(entry& one, const worker::adaptive_window::ticket& run);
  void supervise(entry& one);
  bool release_if_due(const entry& one);
  entry* next_to_start();

  job_options options_;
  delivery_rules rules_;
  worker::adaptive_window window_;
  phase phase_ = phase::working;
  std::map<std::uint64_t, entry> jobs_;
  std::map<std::string, job_history> released_;
  job_effects out_;
  std::int64_t now_ms_ = 0;
  std::optional<std::int64_t> fetching_since_ms_;
  bool has_last_run_failed_ = false;
  std::uint64_t succeeded_ = 0;
  std::uint64_t failed_ = 0;
  std::uint64_t discarded_ = 0;
  std::uint64_t failed_runs_ = 0;
};

} // namespace troupe::command
