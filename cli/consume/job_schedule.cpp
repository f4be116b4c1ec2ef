#include "cli/consume/job_schedule.hpp"

#include "actors/operations/number_text.hpp"
#include "config/text/quantity.hpp"

#include <limits>
#include <ranges>
#include <set>

namespace troupe::command {

namespace {

using verdict_type = client::acknowledge_type;

constexpr std::size_t held_jobs_max = 10'000;
constexpr std::size_t held_jobs_max_bytes = 256 << 20;
constexpr auto never_ms = std::numeric_limits<std::int64_t>::max();

} // namespace

// --- rules ---

/// Whether a job fails for good at the group's delivery limit.
bool job_schedule::has_limit() const {
  // A command that runs on a schedule retries its jobs the next time, so an outage does not fill GROUP-failed.
  const auto names_dead_letter_topic = !rules_.dead_letter_topic.empty() && !rules_.uses_failed_jobs_topic;
  return rules_.has_own_limit || options_.retry_for_ms == 0 || (options_.must_end && names_dead_letter_topic);
}

/// Whether the broker must count the job's failures as ordinary releases.
bool job_schedule::releases(const entry& one) const {
  return has_limit() && (one.job.record.postponed < 0 || !knows_rules_);
}

/// Whether returning the job may count towards a limit on its runs. Then it must not be returned without a run.
bool job_schedule::may_fail_in_broker(const entry& one) const {
  const auto can_be_postponed = one.job.record.postponed >= 0;
  return has_limit() || (can_be_postponed && !knows_rules_);
}

/// A job may have killed the worker that held it. So its last two deliveries put no other job at risk.
bool job_schedule::runs_alone(const entry& one) const {
  const std::int64_t deliveries = one.job.record.delivery_count;
  return deliveries > 1 && !releases(one) && !one.failing_since_ms
         && (rules_.has_own_limit ? one.job.attempt : deliveries) + 1 >= rules_.delivery_limit;
}

/// Its pauses follow from the number of its runs, so time that it has waited for a worker does not count. They count at
/// their shortest, so that the job outlasts every outage that is shorter than `retry_for_ms`.
bool job_schedule::has_had_its_runs(const entry& one) const {
  if (has_limit() || options_.must_end)
    return one.job.attempt >= rules_.delivery_limit;
  return rules_.counted_pauses_ms(one.job.attempt - 1, now_ms_ - *one.failing_since_ms) >= options_.retry_for_ms;
}

/// When a job that has failed and waits here runs again, or is released.
std::int64_t job_schedule::retry_ms(const entry& one) const {
  if (one.is_left)
    return never_ms;
  if (one.is_new())
    return 0;
  const auto waits_in_broker = releases(one) && rules_.backoff_ms > 0;
  return one.failed_at_ms + (waits_in_broker ? 0 : rules_.pause_after(one.job.attempt, one.failed_at_ms));
}

// --- inputs ---

void job_schedule::set_rules(const metadata::share_config& rules) {
  rules_ = rules;
  knows_rules_ = true;
}

void job_schedule::add(queue_job job) {
  const auto id = job.record.id;
  auto& one = jobs_.emplace(id, entry{std::move(job)}).first->second;
  if (one.job.record.postponed > 0 && debt_.is_paid())
    debt_.start_retry();
  else if (one.job.record.postponed > 0) // it was not their turn, so no new job is queued
    debt_.forgive();
  if (!options_.must_end)
    return;
  auto& seen = progress_[{one.job.topic, one.job.partition}];
  seen.highest = std::max(seen.highest, one.job.at);
  // A broker delivers a job that was left again if it does not know spent records, or if its limit is higher.
  const auto was_left = seen.is_left[one.job.at];
  if (was_left && !may_fail_in_broker(one)) {
    one.failing_since_ms = now_ms_;
    one.is_left = true;
    put_back(one);
  }
}

void job_schedule::ended(std::uint64_t id, outcome how, const std::string& cause, std::int64_t now_ms) {
  now_ms_ = now_ms;
  auto& one = jobs_.at(id);
  one.started_ms.reset();
  if (one.job.record.has_lost_lock())
    return;
  if (std::exchange(one.is_stopped, false)) { // it may exit with 0 on SIGTERM
    on_failure(one, "the command timed out after " + config::format_duration(options_.timeout_ms));
  } else if (how == outcome::failed) {
    on_failure(one, "the command " + cause);
  } else if (how == outcome::rejected) {
    give_up(one, "the command " + cause + "; the job is rejected", verdict_type::reject);
  } else {
    ++succeeded_;
    settle(one, verdict_type::accept);
  }
}

void job_schedule::on_failure(entry& one, const std::string& cause) {
  ++failed_runs_;
  auto& job = one.job;
  if (phase_ == phase::stopping) // the signal that stops the worker may have reached the command too
    return say(job, cause);
  one.failing_since_ms = one.failing_since_ms.value_or(now_ms_ - job.record.failing_ms);
  one.failed_at_ms = now_ms_;
  const auto is_last = has_had_its_runs(one);
  say(job, is_last ? cause : cause + "; the job is retried");
  if (!is_last || (releases(one) && !knows_rules_)) {
    put_back(one);
  } else if (leaves_jobs()) {
    const std::string reservation = may_fail_in_broker(one) ? ", unless it has reached the group's max_attempts" : "";
    say(job, "the job is left in the queue for a later worker" + reservation);
    progress_[{job.topic, job.partition}].is_left[job.at] = true;
    one.is_left = true;
    put_back(one);
  } else {
    give_up(one,
            has_limit() ? "the job has reached the delivery limit"
                        : "the job has kept failing for " + config::format_duration(options_.retry_for_ms),
            releases(one)              ? verdict_type::release
            : job.record.postponed < 0 ? verdict_type::reject
                                       : verdict_type::abandon);
  }
}

/// A job that the broker cannot postpone waits here.
void job_schedule::put_back(const entry& one) {
  if (one.job.record.postponed >= 0 && !releases(one))
    settle(one, verdict_type::postpone);
}

void job_schedule::settle(const entry& one, verdict_type verdict) {
  if (options_.must_end && verdict != verdict_type::postpone)
    progress_[{one.job.topic, one.job.partition}].is_left.erase(one.job.at);
  jobs_.erase(out_.verdicts.emplace_back(client::acknowledgement{one.job.record.id, verdict}).id);
}

// --- decisions ---

bool job_schedule::is_due(std::int64_t at_ms) {
  if (at_ms > now_ms_)
    out_.due_ms = std::min(out_.due_ms, at_ms);
  return at_ms <= now_ms_;
}

void job_schedule::supervise(entry& one) {
  const auto has_lost_lock = one.job.record.has_lost_lock();
  if (!one.started_ms) {
    if (has_lost_lock)
      jobs_.erase(std::uint64_t{one.job.record.id});
    else if (one.failing_since_ms && releases(one) && (phase_ != phase::working || is_due(retry_ms(one))))
      settle(one, verdict_type::release);
  } else if (!one.is_stopped
             && (has_lost_lock || (options_.timeout_ms > 0 && is_due(*one.started_ms + options_.timeout_ms)))) {
    if (has_lost_lock)
      say(one.job, "its lock is lost; stopping the command, because the job is delivered again");
    one.is_stopped = true;
    out_.stops.push_back(one.job.record.id);
  }
}

/// Retries that wait here do not lower it, so that they cannot keep new jobs out.
int job_schedule::demand() const {
  auto places = options_.parallel;
  auto rate = rate_;
  auto starts = 0;
  while (starts < places && rate.reserve(now_ms_, options_.rate_per_s) == now_ms_)
    ++starts;
  std::size_t size_bytes = 0;
  for (const auto& one : jobs_ | std::views::values) {
    places -= runs_alone(one) ? options_.parallel : one.failing_since_ms ? 0 : 1;
    starts -= one.is_new() ? 1 : 0;
    size_bytes += one.job.input.size();
  }
  return jobs_.size() < held_jobs_max && size_bytes < held_jobs_max_bytes ? std::max(std::min(places, starts), 0) : 0;
}

job_schedule::entry* job_schedule::next_to_start() {
  std::vector<const entry*> running;
  for (const auto& one : jobs_ | std::views::values)
    if (one.started_ms)
      running.push_back(&one);
  if (phase_ == phase::stopping || std::ssize(running) >= options_.parallel)
    return nullptr;
  auto rank = [this](const entry& one) { return std::tuple{!one.is_new(), runs_alone(one), retry_ms(one)}; };
  entry* next = nullptr;
  for (auto& one : jobs_ | std::views::values)
    if (!one.started_ms && (one.is_new() || (phase_ == phase::working && !releases(one) && is_due(retry_ms(one))))
        && (!next || rank(one) < rank(*next)))
      next = &one;
  auto excludes_next = [&](const entry* other) { // a job that has lost its lock may still be ending
    const auto& job = other->job;
    return runs_alone(*other) || runs_alone(*next)
           || std::tie(job.at, job.partition, job.topic)
                  == std::tie(next->job.at, next->job.partition, next->job.topic);
  };
  return next && std::ranges::none_of(running, excludes_next) ? next : nullptr;
}

void job_schedule::count_time() {
  std::int64_t retries = 0;
  std::int64_t others = 0;
  for (const auto& one : jobs_ | std::views::values) {
    if (one.started_ms && one.job.record.postponed > 0)
      ++retries;
    else if (one.started_ms)
      ++others;
  }
  debt_.set_load(retries, others, now_ms_);
}

job_effects job_schedule::advance(std::int64_t now_ms) {
  now_ms_ = now_ms;
  for (auto next = jobs_.begin(); next != jobs_.end();)
    supervise((next++)->second);
  out_.demand = demand();
  while (auto* one = is_due(rate_.next_start_ms()) ? next_to_start() : nullptr) {
    rate_.reserve(now_ms, options_.rate_per_s);
    one->job.attempt += one->is_new() ? 0 : 1;
    one->started_ms = now_ms;
    out_.starts.push_back(one->job);
  }
  count_time();
  out_.order = debt_.is_paid() ? client::retry_order::retries_first : client::retry_order::new_first;
  return std::exchange(out_, {});
}

bool job_schedule::is_idle() const {
  return std::ranges::none_of(jobs_ | std::views::values, [this](const entry& one) {
    return one.started_ms || (one.is_new() ? phase_ != phase::stopping : phase_ == phase::working && !one.is_left);
  });
}

bool job_schedule::has_left_all(const std::string& topic, partition_id partition, offset start, std::int64_t lag) {
  auto& is_left = progress_[{topic, partition}].is_left;
  is_left.erase(is_left.begin(), is_left.lower_bound(start));
  return is_left.contains(start) && lag >= 0 && lag <= std::ranges::count(is_left | std::views::values, true);
}

bool job_schedule::has_left_the_rest(const std::string& topic, partition_id partition, offset start, offset end,
                                     std::int64_t lag) {
  if (has_left_all(topic, partition, start, lag))
    return true;
  const auto& [is_left, highest] = progress_[{topic, partition}];
  if (!is_left.contains(start) || lag < 0)
    return false;
  // The lag also counts the jobs from `end` on. First deliveries come in the order of their offsets.
  return highest >= end && std::all_of(is_left.begin(), is_left.lower_bound(end), [](auto one) { return one.second; });
}

// --- reports ---

void job_schedule::say(const queue_job& job, const std::string& text) {
  out_.messages.push_back("offset " + std::to_string(job.at.value()) + " of " + job.topic + '-'
                          + std::to_string(job.partition.value()) + ", delivery " + std::to_string(job.attempt) + ": "
                          + text);
}

void job_schedule::give_up(const entry& one, const std::string& why, verdict_type verdict) {
  const auto& topic = rules_.dead_letter_topic;
  ++failed_;
  discarded_ += topic.empty() ? 1U : 0U;
  say(one.job, !knows_rules_   ? why
               : topic.empty() ? why + ", and is discarded because the group has no dead-letter topic"
                               : why + ", and goes to topic '" + topic + "'");
  settle(one, verdict);
}

std::size_t job_schedule::returned() const {
  std::set<std::tuple<std::string_view, partition_id, offset>> jobs;
  for (const auto& one : jobs_ | std::views::values)
    jobs.emplace(one.job.topic, one.job.partition, one.job.at);
  for (const auto& [where, seen] : progress_)
    for (const auto& [at, is_left] : seen.is_left)
      if (is_left)
        jobs.emplace(where.first, where.second, at);
  return jobs.size();
}

std::string job_schedule::summary() const {
  return "jobs: " + operations::with_commas(succeeded_) + " succeeded, " + operations::with_commas(failed_)
         + (knows_rules_ ? " failed (" + operations::with_commas(discarded_) + " discarded), " : " failed, ")
         + operations::with_commas(returned()) + " returned to the queue; "
         + operations::counted(failed_runs_, "failed run");
}

} // namespace troupe::command
