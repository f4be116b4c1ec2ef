#include "actors/node/peer_monitor.hpp"

#include "actors/supervision/tree.hpp"
#include "runtime/metrics/warning_board.hpp"
#include "runtime/monitoring/checked_clock.hpp"
#include "runtime/monitoring/peer_probe.hpp"
#include "runtime/monitoring/sickness_detectors.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

/// A slower response says too little about the peer's clock.
constexpr std::int64_t probe_round_trip_max_ms = monitoring::clock_tolerance_ms / 6;
/// The connections of a process that dies close sooner.
constexpr std::int64_t lost_in_silence_ms = 1'000;
/// In observations. A node that has just started or resumed reconnects within this time.
constexpr int isolated_after = 3;
/// In observations. Clocks that are set together seem to differ until the next probes.
constexpr int clock_report_after = 10;

struct peer_monitor_settings {
  node_id self;
  monitoring::checked_clock* clock = nullptr;
  node_health_ptr health;
  broker_lease_ptr lease;
  std::shared_ptr<metrics::warning_board> warnings;
  metadata_actors cluster;
};

class peer_monitor_state {
public:
  static inline const char* name = "peer_monitor";

  explicit peer_monitor_state(caf::event_based_actor* self) : self_(self) {}

  caf::behavior start(peer_monitor_settings settings) {
    settings_ = std::move(settings);
    self_->send(settings_.cluster.cache, metadata_subscription{caf::actor_cast<metadata_subscriber>(self_)});
    if (settings_.cluster.gate)
      self_->send(settings_.cluster.gate, peer_subscription{peer_service::probe, caf::actor_cast<peer_client>(self_)});
    ask_for_members();
    observe_later();
    return {
        [this](const metadata_update& m) {
          image_ = m.image;
          compare_clocks();
        },
        [this](const peer_status& m) { on_status(m); },
        [this](const peer_received& m) { on_probe(m); },
        [this](const quorum_view& m) {
          members_ = m.nodes;
          awaits_members_ = false;
          compare_clocks();
        },
    };
  }

private:
  std::int64_t now_ms() const { return settings_.clock->monotonic_ns() / ns_per_ms; }
  std::int64_t since_boot_ms() const { return settings_.clock->machine().since_boot_ms(); }

  void observe_later() {
    supervision::run_after(self_, std::chrono::milliseconds{monitoring::observation_interval_ms}, [this] {
      if (++observations_ % monitoring::observations_per_second == 0) {
        ask_for_members();
        for (auto node : peers_.nodes())
          send(node, {.sent_ms = since_boot_ms()});
      }
      report_clocks(compare_clocks());
      if (settings_.cluster.gate)
        publish(find_isolation());
      observe_later();
    });
  }

  void ask_for_members() {
    if (settings_.cluster.gate && !std::exchange(awaits_members_, true))
      caf::anon_send(settings_.cluster.driver, quorum_question{{}, caf::actor_cast<quorum_client>(self_)});
  }

  void send(node_id to, const monitoring::peer_probe& probe) {
    if (peers_.contains(to))
      self_->send(settings_.cluster.gate, peer_send{to, peer_service::probe, encode(probe), {}});
  }

  // A firewall that rejects packets refuses connections too, but it has silenced the previous one first.
  void on_status(const peer_status& status) {
    if (peers_.update(status))
      fell_silent_[status.node] = status.silent_ms >= lost_in_silence_ms;
    is_stopped_[status.node] = status.refused && !fell_silent_[status.node];
    origins_.erase(status.node);
    send(status.node, {.sent_ms = since_boot_ms()});
  }

  void on_probe(const peer_received& message) {
    auto probe = monitoring::decode_peer_probe(message.head.view());
    if (!probe)
      return spdlog::warn("peer_monitor: node {} sent a malformed message", message.from.value());
    if (!probe->is_response) {
      const auto* broker = image_->find_broker(message.from);
      return send(message.from, {true, probe->sent_ms, settings_.clock->machine().wall().value(),
                                 broker && broker->fenced ? image_->version().value() : 0});
    }
    fenced_in_ = std::max(fenced_in_, probe->fenced_in);
    // The first reading of a peer counts at once, because a starting node is about to get its roles.
    if (since_boot_ms() - probe->sent_ms <= probe_round_trip_max_ms
        && origins_.insert_or_assign(message.from, probe->wall_ms - (probe->sent_ms + since_boot_ms()) / 2).second)
      compare_clocks();
  }

  // --- clocks ---

  /// Workers have no vote.
  bool has_vote(node_id node) const {
    return image_->find_broker(node)
           || std::ranges::any_of(members_, [node](auto& one) { return one.votes && one.node == node; });
  }

  bool compare_clocks() const {
    std::vector<std::int64_t> votes;
    for (auto [node, origin] : origins_)
      if (has_vote(node))
        votes.push_back(origin);
    return settings_.clock->compare(votes, has_vote(settings_.self));
  }

  /// A broker that a majority outvotes is sick, which the whole cluster knows. Every other difference is a warning.
  void report_clocks(bool has_majority) {
    using namespace monitoring;
    const auto& clock = *settings_.clock;
    std::map<node_id, std::int64_t> ahead{{settings_.self, clock.machine().wall() - clock.wall()}};
    for (auto [node, origin] : origins_)
      ahead[node] = origin + since_boot_ms() - clock.wall().value();
    std::erase_if(ahead, [](auto one) { return clocks_agree(one.second, 0); });
    const auto held_ms = clock.wall() - clock.expiry_wall();
    if (ahead.empty() && clocks_agree(held_ms, 0))
      clocks_agreed_at_ = observations_;
    if (observations_ - clocks_agreed_at_ < clock_report_after)
      return settings_.health->set_clock_error({});
    std::string own_error;
    for (auto [node, ahead_ms] : ahead)
      if (!has_majority || !image_->find_broker(node))
        warn(fmt::format("clock of node {}", node.value()),
             clock_error_text(ahead_ms)
                 + (has_majority ? ", so the node uses the time of the majority"
                                 : " compared with another node, and no majority decides which is right"));
      else if (node == settings_.self)
        own_error = clock_error_text(ahead_ms);
    settings_.health->set_clock_error(std::move(own_error));
    if (ahead.empty())
      warn("clock", clock_error_text(held_ms)
                        + " after a jump, so expiry uses the earlier time for as long again; a restart accepts the new "
                          "time and deletes what has expired by it, so correct a wrong clock first");
  }

  void warn(const std::string& subject, const std::string& text) const {
    if (settings_.warnings->post(subject, text, now_ms()))
      spdlog::warn("peer_monitor: {}: {}", subject, text);
  }

  // --- isolation ---

  bool is_unreachable(node_id node) { return node != settings_.self && !peers_.contains(node) && !is_stopped_[node]; }

  /// Whether the voters that this node does not reach could form a quorum.
  bool may_miss_quorum() {
    auto missed = std::ranges::count_if(members_, [this](auto& one) { return one.votes && is_unreachable(one.node); });
    return 2 * missed > std::ranges::count(members_, true, &raft::member_progress::votes);
  }

  isolation find_isolation() {
    const auto* own = image_->find_broker(settings_.self);
    if (!own || settings_.lease->holds(settings_.clock->monotonic_ns()))
      return {};
    isolation found{fenced_in_ > image_->version().value()};
    if (may_miss_quorum())
      image_->for_each_broker([&](const metadata::broker& other) {
        if (!other.fenced && is_unreachable(other.node))
          found.unreachable.push_back(other.node);
      });
    return found;
  }

  void publish(isolation found) {
    isolated_for_ = found == isolation{} ? 0 : std::min(isolated_for_ + 1, isolated_after);
    auto before = settings_.health->isolated();
    if (before && isolated_for_ == 0) {
      spdlog::info("peer_monitor: this node is no longer isolated");
      settings_.health->set_isolated(nullptr);
    } else if (isolated_for_ == isolated_after && (!before || *before != found)) {
      if (!before)
        spdlog::warn("peer_monitor: this node is isolated from the controllers: refusing requests for partitions that "
                     "may have another leader");
      settings_.health->set_isolated(std::make_shared<isolation>(std::move(found)));
    }
  }

  caf::event_based_actor* self_;
  peer_monitor_settings settings_;
  metadata::image_ptr image_ = metadata::metadata_image::empty();
  connected_peers peers_;
  std::map<node_id, std::int64_t> origins_; ///< of the clocks of connected peers
  std::int64_t clocks_agreed_at_ = 0;
  std::map<node_id, bool> fell_silent_;
  std::map<node_id, bool> is_stopped_; ///< its host is up, and its process is not
  std::vector<raft::member_progress> members_;
  bool awaits_members_ = false;
  std::uint64_t fenced_in_ = 0;
  std::int64_t observations_ = 0;
  int isolated_for_ = 0;
};

} // namespace

void start_peer_monitor(caf::actor_system& system, supervision::supervisor& root, const node_parts& parts,
                        const node_shared& shared, const metadata_actors& cluster) {
  const peer_monitor_settings settings{parts.watch.self, parts.ports.checked_clock, parts.watch.health,
                                       shared.lease,     parts.watch.warnings,      cluster};
  auto behavior = [settings](caf::stateful_actor<peer_monitor_state>* self) { return self->state.start(settings); };
  root.add(supervision::tree::peer_monitor,
           {.start = [&system, behavior]() -> result<caf::actor> { return system.spawn(behavior); }});
}

} // namespace troupe
