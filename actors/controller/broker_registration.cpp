#include "actors/controller/broker_registration.hpp"

#include "runtime/base/backoff.hpp"

#include <algorithm>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

/// After an answer that says "not now": at first, doubled each time, and at the most. A quorum that is being elected is
/// there within milliseconds.
constexpr auto first_pause = std::chrono::milliseconds{5};
constexpr auto longest_pause = std::chrono::milliseconds{50};
/// While leaderships are handed over.
constexpr auto leaving_interval = std::chrono::milliseconds{20};
/// Without an answer for so long there is nobody to take anything over: the others are stopping, too.
constexpr std::int64_t leaving_patience_ns = 1'000 * ns_per_ms;
/// A heartbeat that is so late was not late by itself: the process has stood still.
constexpr std::int64_t asleep_ns = 300 * ns_per_ms;
/// For so long a controller in this same process may not know either that it does not lead any more.
constexpr std::int64_t waking_ns = 1'000 * ns_per_ms;
/// Whose answers may still come.
constexpr std::size_t beats_max = 16;

} // namespace

void broker_registration_state::start(broker_registration_settings settings) {
  settings_ = std::move(settings);
  settings_.broker.fenced = is_watched();
  began_ns_ = settings_.clock->monotonic_ns();
  self_->send(settings_.cache, metadata_subscription{self_});
  go(settings_.broker.cluster_id.empty() ? phase::forming : phase::registering);
}

void broker_registration_state::go(phase next) {
  phase_ = next;
  pause_ = first_pause;
  speak();
}

void broker_registration_state::ask(metadata::command what) {
  self_->send(settings_.controller, controller_request{{++round_, 0}, std::move(what), self_});
}

void broker_registration_state::speak() {
  switch (phase_) {
  case phase::forming:
    ask(metadata::form_cluster{settings_.broker.cluster_id.empty() ? settings_.fresh_cluster_id
                                                                   : settings_.broker.cluster_id});
    break;
  case phase::registering:
    if (settings_.unsynced_topics)
      ask(metadata::register_unsynced_broker{settings_.broker, *settings_.unsynced_topics});
    else
      ask(settings_.broker);
    break;
  case phase::serving:
  case phase::leaving:
    note_beat();
    ask(metadata::broker_heartbeat{settings_.broker.node, epoch_, version_, !can_serve_ || settings_.health->is_stale,
                                   phase_ == phase::leaving});
    speak_later(phase_ == phase::leaving ? leaving_interval : settings_.heartbeat_interval);
    break;
  case phase::ended:
    break;
  }
}

void broker_registration_state::speak_later(std::chrono::milliseconds wait) {
  self_->delayed_send(self_, wait, registration_due{++alarm_});
}

void broker_registration_state::try_again() {
  speak_later(pause_);
  pause_ = next_backoff(pause_, first_pause, longest_pause);
}

void broker_registration_state::on_due(registration_due message) {
  if (message.round != alarm_)
    return;
  if (phase_ == phase::leaving && settings_.clock->monotonic_ns() - heard_ns_ > leaving_patience_ns)
    release();
  else
    speak();
}

void broker_registration_state::release() {
  phase_ = phase::ended;
  self_->send(settings_.owner, broker_released{});
}

void broker_registration_state::on_reply(const controller_reply& reply) {
  auto* heartbeat = std::get_if<metadata::broker_heartbeat_reply>(&reply.what);
  if (reply.code == errc::none && heartbeat && (phase_ == phase::serving || phase_ == phase::leaving)) {
    if (reply.tag.request > registered_round_)
      on_heartbeat(*heartbeat, reply.tag.request, reply.version); // a late one is as good
    return;
  }
  if (reply.tag.request != round_ || phase_ == phase::ended)
    return;
  if (reply.code != errc::none) {
    if (phase_ == phase::forming || phase_ == phase::registering)
      try_again();
  } else if (auto* formed = std::get_if<metadata::form_cluster_reply>(&reply.what)) {
    on_formed(*formed);
  } else if (auto* registered = std::get_if<metadata::register_broker_reply>(&reply.what)) {
    on_registered(*registered, reply.version);
  }
}

void broker_registration_state::on_formed(const metadata::form_cluster_reply& reply) {
  auto& mine = settings_.broker.cluster_id;
  if (!mine.empty() && mine != reply.cluster_id) {
    refuse("cluster id mismatch: the data directory belongs to cluster " + mine + ", but the peers belong to cluster "
           + reply.cluster_id + ": correct the peer addresses or use another data directory");
    return;
  }
  mine = reply.cluster_id;
  go(phase::registering);
}

void broker_registration_state::on_registered(const metadata::register_broker_reply& reply,
                                              metadata::metadata_version version) {
  if (reply.what == errc::duplicate_broker) {
    auto waited_ns = settings_.clock->monotonic_ns() - began_ns_;
    if (waited_ns < settings_.duplicate_patience.count() * ns_per_ms)
      try_again();
    else
      refuse("another running node is registered with id " + std::to_string(settings_.broker.node.value())
             + ": give each node a unique node_id");
    return;
  }
  if (reply.what == errc::wrong_cluster) {
    go(phase::forming); // to hear which one it is
    return;
  }
  if (reply.what.code != errc::none) {
    refuse("the controller rejected the broker registration: " + reply.what.message());
    return;
  }
  if (reply.is_older_copy)
    spdlog::warn("broker_registration: the data directory is an older copy than the one this broker last used: its "
                 "replicas will catch up from other brokers; partitions with no complete replica elsewhere need an "
                 "unclean leader election");
  settings_.unsynced_topics.reset();
  epoch_ = reply.epoch;
  registered_round_ = round_;
  can_serve_ = false;
  self_->send(settings_.owner, broker_registered{epoch_, version, settings_.broker.cluster_id});
  phase_ = phase::serving;
  if (is_watched())
    speak();
}

void broker_registration_state::note_beat() {
  auto now = settings_.clock->monotonic_ns();
  if (beat_ns_ != 0 && now - beat_ns_ > settings_.heartbeat_interval.count() * ns_per_ms + asleep_ns)
    awake_ns_ = now + waking_ns;
  beat_ns_ = now;
  beats_ns_[round_ + 1] = now;
  if (beats_ns_.size() > beats_max)
    beats_ns_.erase(beats_ns_.begin());
}

/// It lasts from when the heartbeat was sent: nobody knows how long the answer was under way.
void broker_registration_state::renew_lease(std::uint64_t round, bool is_fenced, metadata::metadata_version known) {
  auto beat = beats_ns_.find(round);
  if (!settings_.lease)
    return;
  if (is_fenced) {
    leases_ns_.clear();
    settings_.lease->end();
  } else if (beat != beats_ns_.end() && beat->second >= awake_ns_) {
    leases_ns_[known] = beat->second + settings_.lease_time.count() * ns_per_ms;
    if (leases_ns_.size() > beats_max)
      leases_ns_.erase(leases_ns_.begin());
    begin_leases();
  }
}

/// Who was fenced while nobody could tell it is alive again with its first heartbeat, before it hears who leads now.
void broker_registration_state::begin_leases() {
  auto later = leases_ns_.upper_bound(applied_);
  for (auto i = leases_ns_.begin(); i != later; i = leases_ns_.erase(i))
    settings_.lease->extend(i->second);
}

void broker_registration_state::on_heartbeat(const metadata::broker_heartbeat_reply& reply, std::uint64_t round,
                                             metadata::metadata_version known) {
  heard_ns_ = settings_.clock->monotonic_ns();
  settings_.health->controller_version = known;
  renew_lease(round, reply.is_fenced || reply.what.code != errc::none, known);
  if (reply.what.code != errc::none) {
    if (phase_ == phase::leaving) {
      release();
      return;
    }
    spdlog::warn("broker_registration: the registration is no longer valid ({}): registering again",
                 reply.what.message());
    began_ns_ = settings_.clock->monotonic_ns();
    phase_ = phase::registering;
    pause_ = first_pause;
    try_again();
    return;
  }
  if (std::exchange(is_fenced_, reply.is_fenced) != reply.is_fenced)
    spdlog::info("broker_registration: the broker {}", reply.is_fenced ? "is fenced" : "is unfenced");
  if (phase_ == phase::leaving && reply.should_shutdown)
    release();
}

// A broker is unfenced as soon as it has the metadata: no need to wait for the next heartbeat's time.
void broker_registration_state::on_metadata(const metadata_update& update) {
  version_ = update.image->version();
  if (phase_ == phase::serving && is_watched() && is_fenced_ && can_serve_)
    speak();
}

void broker_registration_state::on_roles(roles_applied message) {
  applied_ = message.version;
  if (settings_.lease)
    settings_.lease->set_applied(applied_.value());
  begin_leases();
}

void broker_registration_state::can_serve(metadata::broker_epoch epoch) {
  if (epoch != metadata::broker_epoch{} && epoch != epoch_)
    return;
  settings_.broker.last_epoch = epoch_; // it is on disk by now
  if (!std::exchange(can_serve_, true) && phase_ == phase::serving && is_watched())
    speak();
}

void broker_registration_state::leave() {
  if (phase_ == phase::serving && is_watched()) {
    heard_ns_ = settings_.clock->monotonic_ns();
    go(phase::leaving);
  } else {
    release();
  }
}

void broker_registration_state::refuse(std::string why) {
  phase_ = phase::ended;
  self_->send(settings_.owner, broker_refused{std::move(why)});
}

broker_registration_actor::behavior_type
broker_registration(broker_registration_actor::stateful_pointer<broker_registration_state> self,
                    broker_registration_settings settings) {
  auto* state = &self->state;
  state->start(std::move(settings));
  return {
      [state](const controller_reply& m) { state->on_reply(m); },
      [state](const metadata_update& m) { state->on_metadata(m); },
      [state](broker_can_serve m) { state->can_serve(m.epoch); },
      [state](roles_applied m) { state->on_roles(m); },
      [state](leave_cluster) { state->leave(); },
      [state](registration_due m) { state->on_due(m); },
  };
}

} // namespace troupe
