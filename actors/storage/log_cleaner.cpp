#include "actors/storage/log_cleaner.hpp"

#include "actors/scheduler/actor_status.hpp"
#include "actors/supervision/monitor.hpp"

#include <algorithm>
#include <future>

namespace troupe {

void log_cleaner_state::start(storage::file_system& files, storage::compaction_options options,
                              storage_metrics_ptr metrics, std::shared_ptr<const cleaner_limits> limits) {
  limits_ = std::move(limits);
  files_ = &files;
  options_ = std::move(options);
  metrics_ = std::move(metrics);
}

void log_cleaner_state::add(compaction_wanted& order) {
  orders_.push_back(std::move(order));
  if (orders_.size() == 1 && jobs_.empty())
    self_->send(self_, compact_on{});
}

// A restarted partition may order again while its earlier run still writes to its directory.
void log_cleaner_state::start_jobs() {
  const std::size_t threads = limits_->threads;
  const std::size_t memory_bytes = limits_->memory_bytes;
  auto is_running = [this](const compaction_wanted& wanted) {
    return std::ranges::any_of(jobs_, [&](auto& one) { return one.run->order().partition == wanted.order.partition; });
  };
  for (; !orders_.empty() && jobs_.size() < threads && !is_running(orders_.front()); orders_.pop_front()) {
    ++options_.seed;
    auto options = options_;
    options.memory_bytes = (memory_bytes == 0 ? options.memory_bytes : memory_bytes) / threads;
    auto& next = orders_.front();
    if (!next.directory.empty()) {
      options.directory = next.directory;
      options.scheduler = next.scheduler;
    }
    jobs_.push_back(
        {next.reply_to, std::make_unique<storage::compaction_run>(*files_, options, std::move(next.order))});
  }
}

// A step takes milliseconds, far longer than starting a thread. A cleaner without a thread of its own starts none.
std::vector<log_cleaner_state::step_result> log_cleaner_state::step_jobs() {
  std::vector<std::future<step_result>> steps;
  for (auto& one : jobs_) {
    auto runs_here = steps.empty() || !has_own_thread(self_);
    steps.push_back(std::async(runs_here ? std::launch::deferred : std::launch::async | std::launch::deferred,
                               [run = one.run.get()] { return run->step(); }));
  }
  std::vector<step_result> results;
  for (auto& step : steps)
    results.push_back(step.get());
  return results;
}

std::uint64_t log_cleaner_state::moved_bytes() const {
  std::uint64_t total = 0;
  for (const auto& one : jobs_)
    total += one.run->read_bytes() + one.run->written_bytes();
  return total;
}

void log_cleaner_state::go_on() {
  constexpr std::int64_t recheck_ns = 200'000'000; // the rate may be raised meanwhile
  auto begin = self_->clock().now();
  auto now_ns = std::chrono::nanoseconds{begin.time_since_epoch()}.count();
  throttle_.set_rate(limits_->bytes_per_second, now_ns);
  if (auto wait_ns = throttle_.free_at_ns() - now_ns; wait_ns > 0)
    return self_->delayed_send(self_, std::chrono::nanoseconds{std::min(wait_ns, recheck_ns)}, compact_on{});
  start_jobs();
  auto moved_before = moved_bytes();
  auto results = step_jobs();
  throttle_.pay(static_cast<std::int64_t>(moved_bytes() - moved_before), now_ns);
  for (std::size_t i = 0; i < jobs_.size(); ++i) {
    auto& [reply_to, run] = jobs_[i];
    auto& made = results[i];
    if (!made)
      give_up(jobs_[i], made.error());
    else if (*made)
      self_->send(reply_to, segment_compacted{run->order().round, std::move(**made)});
    if (!made || run->done())
      count(*std::exchange(run, nullptr));
  }
  std::erase_if(jobs_, [](auto& one) { return !one.run; });
  if (!orders_.empty() || !jobs_.empty())
    self_->delayed_send(self_, self_->clock().now() - begin, compact_on{});
}

void log_cleaner_state::count(const storage::compaction_run& run) {
  metrics_->compactions.add_alone();
  metrics_->compaction_read_bytes.add_alone(run.read_bytes());
  metrics_->compaction_written_bytes.add_alone(run.written_bytes());
  metrics_->compacted_records.add_alone(run.removed_records());
}

// The log stays as it is, and the partition will ask again.
void log_cleaner_state::give_up(const job& failed, const error& why) {
  auto& [reply_to, run] = failed;
  if (run->rot())
    self_->send(reply_to, rot_found{*run->rot()});
  self_->send(reply_to, segment_compacted{run->order().round, std::unexpected<error>(why)});
}

log_cleaner_actor::behavior_type log_cleaner(log_cleaner_actor::stateful_pointer<log_cleaner_state> self,
                                             caf::actor_addr owner, storage::file_system* files,
                                             storage::compaction_options options, storage_metrics_ptr metrics) {
  return limited_log_cleaner(self, std::move(owner), files, std::move(options), std::make_shared<cleaner_limits>(),
                             std::move(metrics));
}

log_cleaner_actor::behavior_type limited_log_cleaner(log_cleaner_actor::stateful_pointer<log_cleaner_state> self,
                                                     caf::actor_addr owner, storage::file_system* files,
                                                     storage::compaction_options options,
                                                     std::shared_ptr<cleaner_limits> limits,
                                                     storage_metrics_ptr metrics) {
  auto* state = &self->state;
  supervision::monitor_address(self, owner);
  self->set_down_handler([self](const caf::down_msg& down) { self->quit(down.reason); });
  state->start(*files, std::move(options), std::move(metrics), std::move(limits));
  return {
      [state](compaction_wanted& m) { state->add(m); },
      [state](compact_on) { state->go_on(); },
  };
}

} // namespace troupe
