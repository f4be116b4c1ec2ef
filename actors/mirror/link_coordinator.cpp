// Runs the sync rounds of one link, one after the other, and publishes their reports.
#include "actors/interface/controller_messages.hpp"
#include "actors/mirror/sync_round.hpp"
#include "actors/scheduler/deadline_timer.hpp"
#include "runtime/mirror/link_board.hpp"

#include <spdlog/spdlog.h>

namespace troupe::mirror {

namespace {

constexpr std::int64_t closing_retry_ms = 200;
/// Rounds of a large cluster take at most a quarter of the time, up to this pause.
constexpr std::int64_t round_pause_max_ms = 10'000;

class link_coordinator final : public caf::event_based_actor {
public:
  link_coordinator(caf::actor_config& config, link_environment environment, std::string link)
      : caf::event_based_actor(config), environment_(std::move(environment)), link_(std::move(link)) {}

  const char* name() const override { return "link_coordinator"; }

  caf::behavior make_behavior() override {
    source_.emplace(address(), environment_);
    local_.emplace(address(), environment_);
    send(environment_.views, view_subscription{caf::actor_cast<view_subscriber>(this)});
    return {
        [](posted_job& m) { m.run(); },
        [this](const view_update& m) { on_image(m.view->image); },
        [this](controller_reply& m) { on_reply(m); },
    };
  }

  void on_exit() override {
    environment_.board->erase_sync(link_);
    round_.reset();
    source_.reset();
    local_.reset();
    environment_ = {};
  }

private:
  std::int64_t now_ms() const { return timer_.now_ms(); }

  /// A change of the link, or a mirror that has closed, does not wait for the pause between rounds.
  void on_image(metadata::image_ptr image) {
    const auto* before = image_->find_link(link_);
    const auto* link = image->find_link(link_);
    if (!link)
      return;
    auto is_another = !before || before->source != link->source || before->settings.source != link->settings.source
                      || before->settings.source_config != link->settings.source_config;
    auto has_changed = is_another || before->settings != link->settings || before->is_paused != link->is_paused;
    if (before && before->source != link->source)
      memory_ = {};
    image_ = std::move(image);
    auto promoting = closed_mirrors(*image_, link_, metadata::mirror_state::promoting);
    auto failing_over = closed_mirrors(*image_, link_, metadata::mirror_state::failing_over);
    auto has_failover = !std::ranges::includes(failing_over_, failing_over);
    if (is_another || (has_failover && !completes_failover_)) // the round may be waiting for a source that is gone
      round_.reset();
    if (has_changed || has_failover || !std::ranges::includes(promoting_, promoting)) {
      due_ms_ = 0;
      completes_failover_ &= round_.has_value();
    }
    promoting_ = std::move(promoting);
    failing_over_ = std::move(failing_over);
    source_->set_source(link->settings);
    start_if_due();
  }

  void start_if_due() {
    if (round_)
      return;
    if (now_ms() < due_ms_)
      return timer_.set(due_ms_);
    // If a failover cannot be completed, ordinary rounds in between say why.
    completes_failover_ = !failing_over_.empty() && !completes_failover_;
    began_ms_ = now_ms();
    due_ms_ = INT64_MAX;
    auto ask_controller = [this](metadata::sync_link what, std::function<void(metadata::link_reply)> done) {
      replies_[++last_request_] = std::move(done);
      send(environment_.controller,
           controller_request{{last_request_}, std::move(what), caf::actor_cast<controller_client>(this)});
    };
    round_.emplace(round_ports{environment_, *source_, *local_, ask_controller, memory_}, image_, link_,
                   completes_failover_, [this](wire::link_sync_report report) { on_round(std::move(report)); });
    round_->start();
  }

  void on_reply(controller_reply& reply) {
    auto done = replies_.extract(reply.tag.request);
    auto* answer = std::get_if<metadata::link_reply>(&reply.what);
    if (done)
      done.mapped()(reply.code == errc::none && answer ? std::move(*answer) : metadata::link_reply{{reply.code, {}}});
  }

  void on_round(wire::link_sync_report report) {
    round_.reset();
    const auto& link = *image_->find_link(link_);
    auto pause_ms = std::max(link.settings.sync_interval_ms, std::min(3 * (now_ms() - began_ms_), round_pause_max_ms));
    if (!report.is_source_reachable)
      pause_ms = link.settings.sync_interval_ms;
    if (!promoting_.empty() || !failing_over_.empty())
      pause_ms = closing_retry_ms;
    due_ms_ = std::min(due_ms_, now_ms() + pause_ms);
    timer_.set(due_ms_);
    if (completes_failover_)
      return;
    if (std::exchange(was_reachable_, report.is_source_reachable) != report.is_source_reachable && !link.is_promoted) {
      if (was_reachable_)
        spdlog::info("link_coordinator: link {}: the source can be reached again", link_);
      else
        spdlog::warn("link_coordinator: link {}: {}", link_, report.problems.front());
    }
    environment_.board->set_sync(link_, std::move(report), began_ms_);
  }

  link_environment environment_;
  std::string link_;
  metadata::image_ptr image_ = metadata::metadata_image::empty(); ///< the latest one with the link
  std::optional<cluster_requests> source_;
  std::optional<cluster_requests> local_;
  round_memory memory_;
  std::set<std::string> promoting_; ///< this and the next: mirrors that are closed
  std::set<std::string> failing_over_;
  std::optional<sync_round> round_;
  bool completes_failover_ = false; ///< the current round, or else the last one
  std::int64_t began_ms_ = 0;
  std::int64_t due_ms_ = 0;
  bool was_reachable_ = true;
  std::map<std::uint64_t, std::function<void(metadata::link_reply)>> replies_;
  std::uint64_t last_request_ = 0;
  deadline_timer timer_{this, [this] { start_if_due(); },
                        [clock = environment_.clock] { return clock->monotonic_ns() / ns_per_ms; }};
};

} // namespace

caf::actor spawn_link_coordinator(caf::actor_system& system, link_environment environment, std::string link) {
  return system.spawn<link_coordinator>(std::move(environment), std::move(link));
}

} // namespace troupe::mirror
