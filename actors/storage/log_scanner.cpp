#include "actors/storage/log_scanner.hpp"

#include "actors/scheduler/deadline_timer.hpp"

#include <algorithm>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

constexpr std::int64_t scan_start_delay_ms = 1'000;
/// A step waits while its partition repairs a range, and is lost if the partition restarts.
constexpr std::int64_t scan_step_timeout_ms = 30'000;
constexpr int scan_step_attempts = 10;
/// Doubles from the first to the second, so a node that is killed early and often still keeps half of its progress.
constexpr std::int64_t scan_save_min_ms = 500;
constexpr std::int64_t scan_save_max_ms = 60'000;

class log_scanner_state {
public:
  static inline const char* name = "log_scanner";

  explicit log_scanner_state(caf::event_based_actor* self) : self_(self) {}

  caf::behavior start(const log_scanner_settings& settings, const view_source& partitions) {
    settings_ = settings;
    schedule_.emplace(settings.options, *settings.state, [this] { return replicas(); });
    settings_.corruption->scan_interval_ms.set(settings.options.interval_ms);
    publish();
    self_->send(partitions, view_subscription{caf::actor_cast<view_subscriber>(self_)});
    self_->set_exit_handler([this](caf::exit_msg& message) {
      save();
      self_->quit(message.reason);
    });
    return {
        [this](const view_update& m) { on_view(m); },
        [this](const scan_step_done& m) { on_step(m); },
    };
  }

private:
  std::vector<topic_partition> replicas() const {
    std::vector<topic_partition> all;
    for (const auto* routes : {&view_->routes, &view_->followers})
      routes->for_each([&](const topic_id& topic, const topic_routes& actors) {
        for (std::size_t i = 0; i < actors->size(); ++i)
          if ((*actors)[i])
            all.push_back({topic, partition_id{static_cast<std::int32_t>(i)}});
      });
    return all;
  }

  partition_internal actor_of(const topic_partition& partition) const {
    auto* leader = view_->find(partition.topic, partition.partition.value());
    auto* found = leader ? leader : view_->find_follower(partition.topic, partition.partition.value());
    return found ? caf::actor_cast<partition_internal>(*found) : partition_internal{};
  }

  void on_view(const view_update& update) {
    if (std::exchange(view_, update.view))
      return;
    wake_after(scan_start_delay_ms);
    save_timer_.set(save_timer_.now_ms() + scan_start_delay_ms + save_interval_ms_);
  }

  void wake_after(std::int64_t delay_ms) {
    step_timer_.cancel();
    step_timer_.set(step_timer_.now_ms() + delay_ms);
  }

  void send_step() {
    auto now = settings_.clock->wall();
    auto before = schedule_->state();
    for (; auto task = schedule_->next(now); schedule_->skip(), attempts_ = 0) {
      auto actor = actor_of(task->partition);
      if (!actor) // deleted, moved or offline
        continue;
      if (++attempts_ > scan_step_attempts) {
        spdlog::warn("log_scanner: skipping partition {}, which has not responded for {} s",
                     task->partition.to_string(), scan_step_attempts * scan_step_timeout_ms / 1000);
        continue;
      }
      auto corrupt = task->corrupt.value_or(storage::offset_range{});
      self_->send(actor,
                  scan_step{++round_, task->range, corrupt.from, corrupt.end, caf::actor_cast<scan_client>(self_)});
      return wake_after(scan_step_timeout_ms);
    }
    if (before.partition && before.checked_bytes > 0 && now - before.started_at >= scan_save_max_ms)
      spdlog::info("log_scanner: verified {} MiB in {} s; {} replica(s) on this node are corrupt",
                   before.checked_bytes / limits::mib, (now - before.started_at) / 1000, settings_.corruption->size());
    publish();
    wake_after(schedule_->idle_ms(now));
  }

  void on_step(const scan_step_done& message) {
    if (message.round != round_)
      return;
    attempts_ = 0;
    settings_.corruption->scan_read_bytes.add(message.progress.read_bytes);
    wake_after(schedule_->done(message.progress));
    publish();
  }

  void publish() {
    auto& state = schedule_->state();
    if (!state.partition)
      total_bytes_ = 0;
    else if (total_bytes_ == 0 && state.checked_bytes > 0)
      total_bytes_ = std::max<std::int64_t>(settings_.partitions->all().size_bytes, 1);
    auto done = static_cast<std::int64_t>(state.checked_bytes) * 1000 / std::max<std::int64_t>(total_bytes_, 1);
    auto is_idle = !state.partition && state.completed_at != no_timestamp;
    settings_.corruption->scan_permille.set(is_idle ? 1000 : std::min<std::int64_t>(done, 999));
    settings_.corruption->scan_completed_at_ms.set(std::max<std::int64_t>(state.completed_at.value(), 0));
  }

  void save() {
    auto state = schedule_->state();
    for (auto& [partition, replica] : settings_.corruption->replicas())
      state.corrupt[partition] = {replica.from, replica.end};
    if (state != *settings_.state && settings_.save(state))
      *settings_.state = std::move(state);
  }

  void save_periodically() {
    save();
    save_interval_ms_ = std::min(2 * save_interval_ms_, scan_save_max_ms);
    save_timer_.set(save_timer_.now_ms() + save_interval_ms_);
  }

  caf::event_based_actor* self_;
  log_scanner_settings settings_;
  std::optional<storage::scan_schedule> schedule_;
  view_ptr view_;
  deadline_timer step_timer_{self_, [this] { send_step(); }};
  deadline_timer save_timer_{self_, [this] { save_periodically(); }};
  std::int64_t save_interval_ms_ = scan_save_min_ms;
  std::uint64_t round_ = 0;
  int attempts_ = 0;             ///< of the step in flight
  std::int64_t total_bytes_ = 0; ///< of all replicas, early in the pass
};

} // namespace

caf::actor spawn_log_scanner(caf::actor_system& system, log_scanner_settings settings, view_source partitions) {
  return system.spawn([settings = std::move(settings),
                       partitions = std::move(partitions)](caf::stateful_actor<log_scanner_state>* self) {
    return self->state.start(settings, partitions);
  });
}

} // namespace troupe
