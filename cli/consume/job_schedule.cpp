#include "cli/consume/job_schedule.hpp"

#include "actors/operations/number_text.hpp"
#include "config/text/quantity.hpp"
#include "runtime/base/backoff.hpp"

#include <ranges>

namespace troupe::command {

namespace {

constexpr std::int64_t job_backoff_ms = 250;
constexpr std::int64_t job_backoff_max_ms = 10'000;
/// The queue counts as empty once a fetch has brought nothing for this long.
constexpr std::int64_t empty_queue_wait_ms = 300;
constexpr std::size_t held_jobs_max = 1'000;
constexpr std::size_t held_jobs_max_bytes = 256 << 20;
constexpr std::size_t job_histories_max = 10'000;

} // namespace

job_schedule::job_schedule(const job_options& options)
    : options_(options), window_({.size_max = options.parallel,
                                  .initial_size = options.parallel,
                                  .rate_per_s = options.rate_per_s,
                                  .probe_interval_ms = 100,
                                  .probe_interval_max_ms = 1'000}) {}

// --- inputs ---

void job_schedule::add(queue_job job) {
  auto& one = jobs_[job.id];
  if (const auto earlier = released_.extract(job.name))
    one.history = earlier.mapped();
  one.job = std::move(job);
  fetching_since_ms_.reset();
}

void job_schedule::ended(std::uint64_t id, outcome how, const std::string& cause, std::int64_t now_ms) {
  now_ms_ = now_ms;
  auto& one = jobs_.at(id);
  const auto run = *std::exchange(one.run, std::nullopt);
  if (one.has_lost_lock())
    return window_.abandoned(run);
  const auto was_paused = window_.is_paused();
  has_last_run_failed_ = how == outcome::failed || one.is_stopped; // it may exit with 0 on SIGTERM
  if (has_last_run_failed_) {
    say(one, "the command "
                 + (one.is_stopped ? "timed out after " + config::format_duration(options_.timeout_ms) : cause)
                 + (is_last_delivery(one) ? "" : "; the job is retried up to the delivery limit"));
    hold(one, run);
  } else if (how == outcome::rejected) {
    window_.refused(run);
    give_up(one, "the command " + cause + "; the job is rejected");
    out_.verdicts.push_back({id, client::acknowledge_type::reject});
    jobs_.erase(id);
  } else {
    window_.succeeded(run, one.history.attempts, now_ms);
    ++succeeded_;
    out_.verdicts.push_back({id, client::acknowledge_type::accept});
    jobs_.erase(id);
  }
  if (window_.is_paused() != was_paused)
    out_.messages.emplace_back(was_paused
                                   ? "the command works again; resuming"
                                   : "several jobs have failed in a row; trying one at a time until one succeeds");
  if (window_.is_paused())
    for (auto& other : jobs_ | std::views::values) {
      other.history.is_at_fault = false;
      other.history.has_seen_pause = true;
    }
}

void job_schedule::hold(entry& one, const worker::adaptive_window::ticket& run) {
  auto& history = one.history;
  // After a pause, one success may have come from a job that does not need the service. So it costs one delivery only.
  if (history.has_seen_pause && rules_.dead_letter_topic.empty())
    history.is_at_fault = false;
  if (options_.retry_for_ms == 0)
    window_.abandoned(run);
  else
    history.is_at_fault |= window_.failed(run, history.attempts, worker::adaptive_window::failure::error, now_ms_);
  if (!one.release_ms)
    one.release_ms = now_ms_ + options_.retry_for_ms / 2 / (is_last_delivery(one) ? 1 : rules_.delivery_limit - 1);
  auto delay_ms = std::max(
      doubled_backoff(history.failures, job_backoff_ms, job_backoff_max_ms),
      doubled_backoff(history.failures, rules_.backoff_ms, std::max(rules_.backoff_ms, rules_.backoff_max_ms)));
  if (awaits_release(one) && (rules_.backoff_ms > 0 || is_last_delivery(one)))
    delay_ms = 0; // the broker applies the group's back-off
  one.retry_ms = now_ms_ + delay_ms;
  one.successes_at_failure = succeeded_;
  ++history.failures;
  ++failed_runs_;
  fetching_since_ms_.reset();
}

// --- decisions ---

bool job_schedule::is_due(std::int64_t at_ms) {
  if (at_ms > now_ms_)
    out_.due_ms = std::min(out_.due_ms, at_ms);
  return at_ms <= now_ms_;
}

bool job_schedule::is_queue_empty() { return fetching_since_ms_ && is_due(*fetching_since_ms_ + empty_queue_wait_ms); }

/// A dead letter can be sent back, so with such a topic a failure counts unless there are signs of an outage.
bool job_schedule::awaits_release(const entry& one) const {
  return one.history.is_at_fault || (!rules_.dead_letter_topic.empty() && !one.history.has_seen_pause);
}

void job_schedule::supervise(entry& one) {
  if (one.is_stopped
      || !(one.has_lost_lock() || (options_.timeout_ms > 0 && is_due(one.run->started_ms + options_.timeout_ms))))
    return;
  if (one.has_lost_lock())
    say(one, "its lock is lost; stopping the command, because the job is delivered again");
  one.is_stopped = true;
  out_.stops.push_back(one.job.id);
}

bool job_schedule::release_if_due(const entry& one) {
  if (!one.release_ms || is_stopping())
    return false;
  // Other jobs get their turn first, so that an outage shows.
  const auto counts =
      awaits_release(one) && is_due(one.retry_ms) && (succeeded_ > one.successes_at_failure || is_queue_empty());
  if (!counts && phase_ == phase::working && !is_due(*one.release_ms))
    return false;
  if (released_.size() == job_histories_max) // those that other workers have finished
    released_.clear();
  if (rules_.is_known && is_last_delivery(one))
    give_up(one, "the job has reached the delivery limit");
  else
    released_[one.job.name] = one.history;
  out_.verdicts.push_back({one.job.id, client::acknowledge_type::release});
  return true;
}

/// After a failure, an untried job says more about the cause than a retry, and must not wait behind bad jobs.
job_schedule::entry* job_schedule::next_to_start() {
  entry* retry = nullptr;
  for (auto& one : jobs_ | std::views::values) {
    auto runs_same_record = [&one](const entry& other) { return other.run && other.job.name == one.job.name; };
    if (one.is_waiting() && std::ranges::none_of(jobs_ | std::views::values, runs_same_record))
      return &one;
    if (!one.run && one.release_ms && !awaits_release(one) && (!retry || one.retry_ms < retry->retry_ms))
      retry = &one;
  }
  return retry && is_due(retry->retry_ms) && (!has_last_run_failed_ || is_queue_empty()) ? retry : nullptr;
}

job_effects job_schedule::advance(std::int64_t now_ms) {
  now_ms_ = now_ms;
  if (!fetching_since_ms_ && window_.free_places(now_ms) > 0)
    fetching_since_ms_ = now_ms;
  std::size_t size_bytes = 0;
  for (auto next = jobs_.begin(); next != jobs_.end();) {
    auto& one = next->second;
    size_bytes += one.job.input.size();
    if (one.run)
      supervise(one);
    next = !one.run && (one.has_lost_lock() || release_if_due(one)) ? jobs_.erase(next) : std::next(next);
  }
  while (auto* one = !is_stopping() && window_.free_places(now_ms) > 0 ? next_to_start() : nullptr) {
    one->run = window_.start(now_ms);
    one->is_stopped = false;
    out_.starts.push_back(one->job);
  }
  const auto waiting = std::ranges::count_if(jobs_ | std::views::values, &entry::is_waiting);
  if (!is_due(window_.next_start_ms().value_or(INT64_MAX)))
    fetching_since_ms_.reset();
  else if (jobs_.size() < held_jobs_max && size_bytes < held_jobs_max_bytes)
    out_.demand = std::max(window_.free_places(now_ms) - static_cast<int>(waiting), 0);
  return std::exchange(out_, {});
}

bool job_schedule::is_idle() const {
  return std::ranges::none_of(jobs_, [this](const auto& one) { return one.second.run || !is_stopping(); });
}

// --- reports ---

void job_schedule::say(const entry& one, const std::string& text) {
  out_.messages.push_back(one.job.name + ", delivery " + std::to_string(one.job.delivery) + ": " + text);
}

void job_schedule::give_up(const entry& one, const std::string& why) {
  ++failed_;
  if (!rules_.is_known)
    return say(one, why);
  if (!rules_.dead_letter_topic.empty())
    return say(one, why + ", and goes to topic '" + rules_.dead_letter_topic + "'");
  ++discarded_;
  say(one, why + ", and is discarded because the group has no dead-letter topic");
}

std::string job_schedule::summary() const {
  return "jobs: " + with_commas(succeeded_) + " succeeded, " + with_commas(failed_)
         + (rules_.is_known ? " failed (" + with_commas(discarded_) + " discarded), " : " rejected, ")
         + with_commas(jobs_.size()) + " returned to the queue; " + counted(failed_runs_, "failed run");
}

} // namespace troupe::command
