#include "actors/controller/load_reporter.hpp"

#include "actors/scheduler/deadline_timer.hpp"

#include <algorithm>

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>

namespace troupe {

namespace {

class load_reporter final : public caf::event_based_actor {
public:
  load_reporter(caf::actor_config& config, load_reporter_settings settings)
      : caf::event_based_actor(config), settings_(std::move(settings)) {}

  const char* name() const override { return "load_reporter"; }

  caf::behavior make_behavior() override {
    send(settings_.cache, metadata_subscription{caf::actor_cast<metadata_subscriber>(this)});
    return {
        [this](const metadata_update& update) { on_metadata(update); },
        [this](const controller_reply&) {
          awaits_reply_ = false;
          if (is_urgent_)
            report();
        },
    };
  }

  void on_exit() override { settings_ = {}; }

private:
  void on_metadata(const metadata_update& update) {
    image_ = update.image;
    auto interval_ms = image_->move_settings().report_interval_ms;
    if (const auto* self = image_->find_broker(settings_.self); self && self->full)
      interval_ms = std::min(interval_ms, full_disk_interval_ms);
    if (std::exchange(interval_ms_, interval_ms) != interval_ms && interval_ms > 0)
      timer_.set(timer_.now_ms() + first_delay_ms);
    for (const auto& change : update.delta->topics)
      for (auto id : change.partitions)
        if (const auto* state = image_->find_partition({change.id, id}); state)
          is_urgent_ |= state->leader == settings_.self && !state->adding.empty() && state->move_bytes < 0;
    if (is_urgent_)
      report();
  }

  void report() {
    if (interval_ms_ <= 0 && !is_urgent_)
      return;
    const auto* self = image_->find_broker(settings_.self);
    auto is_serving = self && !self->fenced;
    timer_.set(timer_.now_ms() + (is_serving && interval_ms_ > 0 ? interval_ms_ : first_delay_ms));
    if (!is_serving || std::exchange(awaits_reply_, true))
      return;
    is_urgent_ = false;
    metadata::report_load load{settings_.self, self->epoch};
    std::vector<std::int64_t> room_bytes;
    if (self->sickness.cause != metadata::sickness_cause::hung_disk) {
      settings_.measure_disks(load);
      room_bytes = settings_.measure_room();
    }
    settings_.partitions->for_each([&load](const metrics::partition_facts& one) {
      if (load.topics.empty() || load.topics.back().id != one.id)
        load.topics.push_back({one.id, {}});
      load.topics.back().sizes.emplace_back(one.partition, one.counters.size_bytes.value());
    });
    metadata::report_directory_load what{std::move(load), std::move(room_bytes)};
    send(settings_.controller, controller_request{{}, std::move(what), caf::actor_cast<controller_client>(this)});
  }

  static constexpr std::int64_t first_delay_ms = 500;
  /// Shorter than the wait before a broker is healthy again, so that the controller knows of freed space by then.
  static constexpr std::int32_t full_disk_interval_ms = 1'000;

  load_reporter_settings settings_;
  metadata::image_ptr image_;
  std::int32_t interval_ms_ = 0;
  bool awaits_reply_ = false;
  bool is_urgent_ = false;
  deadline_timer timer_{this, [this] { report(); }};
};

} // namespace

caf::actor spawn_load_reporter(caf::actor_system& system, load_reporter_settings settings) {
  return system.spawn<load_reporter>(std::move(settings));
}

} // namespace troupe
