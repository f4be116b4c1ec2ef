#include "actors/node/health_monitor.hpp"

#include "actors/supervision/supervisor.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/metadata/acl_rules.hpp"
#include "runtime/metadata/partition_queries.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

using metadata::sickness_cause;

constexpr std::int64_t observation_late_ns = (monitoring::observation_interval_ms + 100) * ns_per_ms;
/// The journal may be full for a moment only because the flusher is behind.
constexpr std::int64_t journal_full_patience_ns = 3'000 * ns_per_ms;
/// By then the other nodes have reported their disks, if those are just as slow.
constexpr std::int64_t first_hand_over_after = monitoring::observations_per_second * 3 / 2;
constexpr std::int64_t successor_silence_max_ms = 300;
/// The request_tag::part of a report of ACL rules, for which the lease does not wait.
constexpr std::uint32_t acl_rules_part = 1;

metadata::sickness sickness_of_disk(const monitored_disk& one) {
  const auto& options = one.disk->options();
  metadata::sickness what{one.detector.state().cause(), options.directory};
  if (!one.journal_volume.empty() && !(what.cause == sickness_cause::full_disk && one.disk->is_low()))
    what.detail = "the journal volume " + one.journal_volume + " or " + what.detail;
  if (what.cause == sickness_cause::full_disk)
    what.detail += fmt::format(" (records need more than {} MiB of free space)", options.free_min_bytes / limits::mib);
  else if (what.cause == sickness_cause::slow_disk)
    what.detail += fmt::format(" (synced writes take over {} ms)", options.slow_ms);
  what.detail.resize(std::min(what.detail.size(), metadata::sickness_detail_max_bytes));
  return what;
}

class health_monitor_state {
public:
  static inline const char* name = "health_monitor";

  explicit health_monitor_state(caf::event_based_actor* self) : self_(self) {}

  caf::behavior start(health_monitor_settings settings) {
    settings_ = std::move(settings);
    self_->send(settings_.cache, metadata_subscription{caf::actor_cast<metadata_subscriber>(self_)});
    if (settings_.driver)
      caf::anon_send(settings_.driver, quorum_subscription{caf::actor_cast<quorum_subscriber>(self_)});
    resume_lease();
    observe_later();
    return {
        [this](const metadata_update& m) {
          image_ = m.image;
          report_acl_rules();
        },
        [this](const quorum_leader& m) { leads_quorum_ = m.leader == settings_.self; },
        [this](const quorum_view& m) { hand_over(m); },
        [this](const controller_reply& m) {
          if (m.tag.part == acl_rules_part)
            return;
          if (m.code == errc::none)
            settings_.health->controller_version = m.version;
          reported_version_ = std::max(reported_version_, m.version);
          if (--unanswered_ == 0)
            resume_lease();
        },
    };
  }

private:
  void observe_later() {
    scheduled_ns_ = settings_.clock->monotonic_ns();
    supervision::run_after(self_, std::chrono::milliseconds{monitoring::observation_interval_ms}, [this] {
      auto before = std::exchange(sickness_, observe());
      log_change(before);
      publish();
      report(sickness_ != before);
      report_acl_rules();
      if (settings_.driver)
        step_back_in_quorum();
      settings_.check_certificates();
      settings_.check_producers();
      if (image_ && settings_.check_options)
        settings_.check_options(*image_);
      if (const auto* own = own_broker(); own && settings_.check_listeners)
        settings_.check_listeners(*image_, *own);
      observe_later();
    });
  }

  /// Of the disk with the metadata log.
  sickness_cause first_disk_cause() const { return settings_.disks->front().cause; }

  bool disk_blocks() const {
    return first_disk_cause() == sickness_cause::hung_disk || first_disk_cause() == sickness_cause::full_disk;
  }

  /// Whether the node can go on leading the replicas in its healthy directories.
  bool is_confined() const {
    if (!sickness_ || sickness_.cause == sickness_cause::clock || !settings_.directories
        || staleness_.state().cause() != sickness_cause::none || first_disk_cause() == sickness_cause::hung_disk)
      return false;
    auto has_healthy = false;
    std::size_t sick_replicas = 0;
    for (const auto& one : settings_.directories->summaries()) {
      has_healthy |= one.is_online && !one.condition.is_sick;
      sick_replicas += one.condition.is_sick ? one.replicas : 0;
    }
    return has_healthy && sick_replicas <= metadata::report_sick_directories::replicas_max;
  }

  metadata::report_sick_directories sick_directories(const metadata::broker& own) const {
    metadata::report_sick_directories report{own.node, own.epoch, sickness_};
    auto all = settings_.directories->lock();
    for (const auto& [name, at] : all->replicas())
      if (at.is_assigned && all->is_online(at.home) && all->condition(at.home).is_sick)
        report.replicas.emplace_back(name.topic, name.partition);
    return report;
  }

  /// Null unless this process is a registered broker.
  const metadata::broker* own_broker() const {
    const auto* known = image_->find_broker(settings_.self);
    return known && known->incarnation == settings_.incarnation ? known : nullptr;
  }

  void observe_disk(monitored_disk& one, std::int64_t now_ns) const {
    auto sample = one.disk->sample();
    auto full_since_ns = one.wait->no_room_since_ns();
    // The disk actor reads the actors' clock, and the memory budget the node's.
    auto same_clock_ns = one.wait->full_since_ns != 0 ? self_->clock().now().time_since_epoch().count() : now_ns;
    auto is_journal_full = full_since_ns != 0 && same_clock_ns - full_since_ns >= journal_full_patience_ns;
    auto flush_was_refused = one.wait->flush_was_refused.exchange(false);
    one.detector.observe({.lacks_space = sample.is_low || is_journal_full,
                          .was_refused = sample.was_refused || flush_was_refused,
                          .is_slow = sample.is_slow,
                          .is_late = now_ns - scheduled_ns_ > observation_late_ns,
                          .pending_write = sample.pending_write,
                          .pending_other = sample.pending_other});
    one.cause = one.detector.state().cause();
    if (!settings_.directories)
      return;
    auto all = settings_.directories->lock();
    all->condition(one.index).is_sick = one.cause != sickness_cause::none;
    all->condition(one.index).is_hung = one.cause == sickness_cause::hung_disk;
  }

  /// Returns the most severe sickness.
  metadata::sickness observe() {
    staleness_.observe(image_->version(), settings_.health->controller_version, disk_blocks());
    metadata::sickness worst{staleness_.state().cause()};
    is_acute_ = staleness_.is_stale();
    auto now_ns = settings_.clock->monotonic_ns();
    for (auto& one : *settings_.disks) {
      if (!one.is_online()) {
        one.cause = sickness_cause{};
        continue;
      }
      observe_disk(one, now_ns);
      is_acute_ |= one.detector.state().is_acute();
      if (monitoring::more_severe(worst.cause, one.cause) != worst.cause)
        worst = sickness_of_disk(one);
    }
    auto of_clock = observe_clock();
    is_acute_ |= !worst && clock_.is_acute();
    return worst ? worst : of_clock;
  }

  metadata::sickness observe_clock() {
    auto error = settings_.health->clock_error();
    clock_.observe(error.empty() ? sickness_cause::none : sickness_cause::clock);
    if (clock_.is_acute() || clock_.cause() == sickness_cause::none)
      clock_error_ = std::move(error);
    return {clock_.cause(), clock_error_};
  }

  void log_change(const metadata::sickness& before) const {
    if (sickness_ && sickness_ != before)
      spdlog::warn("health_monitor: this node is sick: {}", metadata::sickness_text(sickness_));
    else if (before && !sickness_)
      spdlog::info("health_monitor: this node is healthy again");
    if (staleness_.is_stale() && !settings_.health->is_stale)
      spdlog::warn("health_monitor: the metadata is stale: disconnecting clients until this node has caught up");
  }

  void publish() const {
    auto& health = *settings_.health;
    const auto* known = own_broker();
    auto has_network_fault = known && known->sickness.cause == sickness_cause::network;
    health.set_sickness(!sickness_ && has_network_fault ? known->sickness : sickness_);
    health.is_stale = staleness_.is_stale();
  }

  /// At each change, and once a second while the symptoms last or the metadata says something else.
  void report(bool has_changed) {
    const auto* known = own_broker();
    if (!known || (++since_report_ < monitoring::observations_per_second && !has_changed))
      return;
    if (is_confined()) {
      if (is_acute_ || known->is_sick() || known->directory_sickness != sickness_)
        ask(sick_directories(*known));
    } else if (sickness_
               && (sickness_.cause != sickness_cause::clock
                   || !(known->directory_sickness || known->sickness.cause == sickness_cause::network))) {
      if (is_acute_ || known->sickness != sickness_)
        ask(metadata::report_sickness{known->node, known->epoch, sickness_});
    } else if (known->directory_sickness) {
      ask(metadata::report_sick_directories{known->node, known->epoch});
    } else if (known->is_sick() && known->sickness.cause != sickness_cause::network) {
      ask(metadata::report_sickness{known->node, known->epoch, known->sickness, true});
    }
  }

  /// At most once a second, until the metadata shows them.
  void report_acl_rules() {
    const auto* known = own_broker();
    if (known == nullptr || !settings_.acl_rules)
      return;
    auto report = *settings_.acl_rules;
    std::optional<metadata::acl_rules> rules;
    if (report.is_enabled)
      rules = metadata::acl_rules{report.super_users, report.allows_if_no_acl};
    const auto now_ns = settings_.clock->monotonic_ns();
    if (now_ns < next_acl_report_ns_ || metadata::acl_rule_changes(*image_, known->node, rules).empty())
      return;
    next_acl_report_ns_ = now_ns + 1'000 * ns_per_ms;
    report.node = known->node;
    report.epoch = known->epoch;
    self_->send(settings_.controller,
                controller_request{{0, acl_rules_part}, std::move(report), caf::actor_cast<controller_client>(self_)});
  }

  void ask(metadata::command what) {
    since_report_ = 0;
    ++unanswered_;
    settings_.lease->suspend();
    self_->send(settings_.controller,
                controller_request{{}, std::move(what), caf::actor_cast<controller_client>(self_)});
  }

  void resume_lease() const { settings_.lease->resume_at(reported_version_.value()); }

  // The health of a voter that is no broker is not known here. If all are sick, the growing pause keeps them from
  // passing the leadership around.
  void step_back_in_quorum() {
    if (std::exchange(is_searching_, disk_blocks()) || is_searching_)
      caf::anon_send(settings_.search, leader_search{is_searching_});
    if (!sickness_ || (is_confined() && first_disk_cause() == sickness_cause::none)) {
      led_while_sick_ = 0;
      hand_over_after_ = first_hand_over_after;
      return;
    }
    const auto* known = own_broker();
    auto may_stay = known && (known->is_sick() || known->directory_sickness) && !metadata::steps_aside(*image_, *known)
                    && !metadata::directories_step_aside(*image_, *known);
    if (!leads_quorum_ || ++led_while_sick_ < hand_over_after_ || !is_acute_ || may_stay)
      return;
    led_while_sick_ = 0;
    hand_over_after_ *= 2;
    caf::anon_send(settings_.driver, quorum_question{{}, caf::actor_cast<quorum_client>(self_)});
  }

  /// To the voter with the most entries among those that are neither silent nor sick.
  void hand_over(const quorum_view& quorum) const {
    const raft::member_progress* best = nullptr;
    for (const auto& member : quorum.nodes) {
      const auto* known = image_->find_broker(member.node);
      if (member.votes && member.node != settings_.self && member.silent_ticks * raft_tick_ms < successor_silence_max_ms
          && !(known && (known->is_sick() || (known->directory_sickness && is_confined())))
          && (!best || member.match > best->match))
        best = &member;
    }
    if (!best)
      return;
    spdlog::info("health_monitor: handing the quorum leadership to node {}", best->node.value());
    caf::anon_send(settings_.driver, hand_over_quorum{best->node});
  }

  caf::event_based_actor* self_;
  health_monitor_settings settings_;
  metadata::image_ptr image_ = metadata::metadata_image::empty();
  monitoring::staleness_detector staleness_;
  monitoring::sickness_latch clock_;
  std::string clock_error_;
  metadata::sickness sickness_;
  bool is_acute_ = false; ///< there are symptoms, and the sickness is not merely being held
  bool leads_quorum_ = false;
  bool is_searching_ = false;
  std::int64_t scheduled_ns_ = 0;
  std::int64_t next_acl_report_ns_ = 0;
  int unanswered_ = 0;                          ///< reports
  metadata::metadata_version reported_version_; ///< shows what the controller has made of the others
  // These count observations.
  std::int64_t since_report_ = 0;
  std::int64_t led_while_sick_ = 0;
  std::int64_t hand_over_after_ = first_hand_over_after;
};

caf::behavior health_monitor(caf::stateful_actor<health_monitor_state>* self, health_monitor_settings settings) {
  return self->state.start(std::move(settings));
}

} // namespace

caf::actor spawn_health_monitor(caf::actor_system& system, health_monitor_settings settings) {
  return system.spawn(health_monitor, std::move(settings));
}

void collect_health(const node_health& health, const monitored_disks& disks, metrics::sink& to) {
  to.gauge("troupe_metadata_stale", "Whether this node fails to apply the cluster's newer metadata.",
           health.is_stale ? 1 : 0);
  to.gauge("troupe_node_isolated", "Whether this broker is cut off from the rest of the cluster.",
           health.isolated() ? 1 : 0);
  if (!to.family("troupe_disk_sick", metrics::family_kind::gauge, "Whether a data directory is full, slow or hung."))
    return;
  for (const auto& one : disks)
    for (auto cause : {sickness_cause::full_disk, sickness_cause::slow_disk, sickness_cause::hung_disk})
      to.sample({{"directory", one.disk->options().directory}, {"cause", std::string{metadata::cause_name(cause)}}},
                one.cause == cause ? 1 : 0);
}

} // namespace troupe
