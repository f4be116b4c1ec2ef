#include "actors/peer/peer_link.hpp"

#include "actors/peer/link_channels.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/net/link_quality.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <spdlog/spdlog.h>

namespace troupe::peer {

namespace {

using std::chrono::milliseconds;

std::int64_t monotonic_ns() { return system_clock{}.monotonic_ns(); }

std::string node_name(node_id node) { return "node " + std::to_string(node.value()); }

/// Once to each, for however many services it has subscribed.
void tell_all(const peer_clients& subscribers, const peer_status& status) {
  for (auto one = subscribers.begin(); one != subscribers.end(); ++one)
    if (*one && std::find(subscribers.begin(), one, *one) == one)
      caf::anon_send(*one, status);
}

} // namespace

// --- its life ---

void peer_link_state::start(node_id peer, std::shared_ptr<const link_environment> environment,
                            peer_clients subscribers) {
  peer_ = peer;
  environment_ = std::move(environment);
  loop_ = environment_->threads->assign();
  subscribers_ = std::move(subscribers);
  quality_ = std::make_shared<net::link_quality>();
  counters_ = environment_->metrics->of(peer);
  random_ = random_source{environment_->self.incarnation.value() ^ static_cast<std::uint64_t>(monotonic_ns())
                          ^ static_cast<std::uint64_t>(peer.value())};
  ticked_ns_ = monotonic_ns();
  self_->delayed_send(self_, milliseconds{environment_->timeouts.heartbeat_ms}, link_tick{});
}

// Also when it fails: nobody is left to believe that the node is connected.
peer_link_state::~peer_link_state() {
  if (environment_)
    drop_attempts();
  if (channels_)
    channels_->close();
  if (counters_)
    count_queued(0);
  if (counters_ && !is_channel())
    counters_->connected.set(0);
  if (announced_ && announced_->connected) {
    announced_->connected = false;
    announced_->why = "the peer link has terminated";
    tell_all(subscribers_, *announced_);
  }
}

void peer_link_state::aim(const link_target& target) {
  finalized_ = target.finalized;
  if (targets_ == target.where)
    return;
  targets_ = target.where;
  begin_round();
  if (dialing_ != 0)
    environment_->entrance->drop(std::exchange(dialing_, 0));
  ++retry_;
  retry_ms_ = 0;
  dial();
}

void peer_link_state::subscribe(const peer_subscription& subscription) {
  auto is_known = std::find(subscribers_.begin(), subscribers_.end(), subscription.subscriber) != subscribers_.end();
  subscribers_[static_cast<std::size_t>(subscription.service)] = subscription.subscriber;
  std::unique_lock<std::shared_mutex> paused;
  if (channels_)
    paused = channels_->subscribe(subscriber_of(peer_service::replication));
  if (announced_ && subscription.subscriber && !is_known)
    caf::anon_send(subscription.subscriber, *announced_);
}

void peer_link_state::on_cluster(const cluster_known& known) {
  if (connection_ && !connection_->who.cluster_id.empty() && connection_->who.cluster_id != known.cluster_id)
    lose("it belongs to the cluster " + connection_->who.cluster_id);
}

/// The handshake checks this too, but a level may be finalized during or after it.
void peer_link_state::disconnect_if_outdated() {
  if (!connection_)
    return;
  if (auto mismatch = metadata::feature_mismatch(peer_, connection_->who.versions.features, finalized_))
    lose(*mismatch);
}

void peer_link_state::stop() {
  stopping_ = true;
  if (is_channel())
    return end_if_drained();
  drop_attempts();
  if (!is_up()) {
    self_->quit(caf::exit_reason::user_shutdown);
    return;
  }
  self_->delayed_send(self_, milliseconds{environment_->timeouts.stop_ms}, link_stop{});
  if (channels_)
    channels_->drain();
  end_if_drained();
}

// The answer to a heartbeat comes behind all that was sent before it.
void peer_link_state::end_if_drained() {
  if (!stopping_ || !is_up() || has_sent_last_heartbeat_ || connection_->out.queued_messages() > 0
      || (channels_ && !channels_->is_drained()))
    return;
  has_sent_last_heartbeat_ = true;
  transmit(heartbeat{connection_->who.session, last_heartbeat_mark, false});
}

void peer_link_state::announce(bool connected, bool refused, std::string why, std::int64_t silent_ms) {
  // The door appends a hint to a cause that repeats.
  auto adds_hint = announced_ && !connected && why.starts_with(announced_->why + " (");
  if (announced_ && announced_->connected == connected && announced_->refused == refused && !adds_hint)
    return;
  auto incarnation = connection_  ? connection_->who.incarnation
                     : announced_ ? announced_->incarnation
                                  : peer_incarnation{};
  announced_ = peer_status{peer_, connected, incarnation, refused, std::move(why), silent_ms};
  if (connected) {
    announced_->protocol = environment_->self.versions.shared_protocol(connection_->who.versions).value();
    announced_->features = connection_->who.versions.features;
  }
  tell_all(subscribers_, *announced_);
}

// --- what the door says ---

void peer_link_state::on_door(door_event& event) {
  if (is_channel())
    return establish(event);
  if (channels_ && channels_->on_door(event))
    return;
  if (event.who.channel > 0) // of a session with an earlier process of this node
    return environment_->entrance->drop(event.attempt);
  switch (event.what) {
  case door_event::kind::greeted:
    on_greeted(event);
    break;
  case door_event::kind::welcomed:
    on_welcomed(event);
    break;
  case door_event::kind::committed:
  case door_event::kind::ready:
    on_connection(event);
    break;
  case door_event::kind::failed:
    on_attempt_failed(event);
    break;
  }
}

// A node that dials although it is connected has lost the connection, which just has not shown here: the new one
// replaces it once the other side has committed itself. Another process with the same id is another matter.
void peer_link_state::on_greeted(const door_event& event) {
  auto& entrance = *environment_->entrance;
  auto is_other = [&](peer_incarnation known) { return known != event.who.incarnation; };
  if ((connection_ && is_other(connection_->who.incarnation)) || (welcoming_ != 0 && is_other(welcomed_))) {
    entrance.answer(event.attempt, verdict_code::refused,
                    "another process is connected as " + node_name(peer_)
                        + ": every node of a cluster needs an id of its own");
    return;
  }
  if (stopping_) {
    entrance.answer(event.attempt, verdict_code::refused, node_name(environment_->self.node) + " is stopping");
    return;
  }
  welcoming_ = event.attempt;
  welcomed_ = event.who.incarnation;
  entrance.answer(event.attempt, verdict_code::welcome, {});
}

void peer_link_state::on_welcomed(const door_event& event) {
  if (event.by_seed && dialing_ == 0 && welcoming_ == 0 && !stopping_)
    dialing_ = event.attempt;
  if (event.attempt == dialing_ && !connection_) {
    environment_->entrance->commit(event.attempt);
    return;
  }
  environment_->entrance->drop(event.attempt);
  if (event.attempt == dialing_)
    dialing_ = 0;
}

void peer_link_state::on_attempt_failed(const door_event& event) {
  if (event.attempt == welcoming_) {
    welcoming_ = 0;
    dial_later();
  } else if (event.attempt == dialing_) {
    dialing_ = 0;
    if (event.turned_away)
      environment_->welcome->turned_away(peer_, event.why, monotonic_ns() / ns_per_ms);
    else if (!event.later)
      environment_->welcome->not_reached(peer_);
    if (event.later) {
      retry_ms_ = 0;
      dial_later();
    } else {
      dial_failed(event.refused, event.why);
    }
  }
}

void peer_link_state::on_connection(door_event& event) {
  if (event.attempt == dialing_)
    dialing_ = 0;
  else if (event.attempt == welcoming_)
    welcoming_ = 0;
  else
    return; // nobody wants it any more: it is closed with the event
  drop_attempts();
  if (connection_)
    disconnect(node_name(peer_) + " has reconnected");
  establish(event);
}

// --- the connection ---

void peer_link_state::up() {
  connection_->is_up = true;
  connection_->heard_ns = monotonic_ns();
  if (is_channel())
    return;
  ++retry_;
  counters_->connections.add();
  quality_->connected(announced_ && announced_->incarnation == connection_->who.incarnation,
                      monotonic_ns() / ns_per_ms);
  counters_->connected.set(1);
  spdlog::info("peer_gate: connected with {} at {}{}", node_name(peer_), connection_->address,
               channels_ ? fmt::format(" (peer_connections = {})", channels_->size() + 1) : "");
  environment_->welcome->let_in();
  announce(true, false, {});
}

void peer_link_state::on_down(const caf::down_msg& down) {
  if (channels_)
    channels_->on_down(down);
}

void peer_link_state::end_channel(std::string why) {
  if (auto link = caf::actor_cast<peer_link_actor>(hub_->link))
    caf::anon_send<caf::message_priority::high>(link, channel_ended{hub_->session, std::move(why)});
}

void peer_link_state::on_channel(const channel_ended& ended) {
  if (!is_current(ended.session))
    return;
  if (!ended.why.empty())
    return lose(ended.why);
  channels_->on_drained();
  end_if_drained();
}

void peer_link_state::lose(const std::string& why) {
  const auto lasted_ms = (monotonic_ns() - connection_->since_ns) / ns_per_ms;
  disconnect(why);
  if (is_channel())
    return;
  // Dialing at once tells whether the process is dead; but not again and again when connections do not last.
  if (stopping_)
    self_->quit(caf::exit_reason::user_shutdown);
  else if (lasted_ms >= environment_->timeouts.steady_ms)
    dial();
  else
    dial_later();
}

void peer_link_state::disconnect(const std::string& why) {
  count_queued(0);
  counters_->dropped_messages.add(connection_->out.queued_messages());
  if (is_channel()) {
    end_channel(why);
    return connection_.reset();
  }
  if (channels_)
    channels_->close();
  if (connection_->is_peer_stopping)
    spdlog::info("peer_gate: {} has disconnected for a shutdown", node_name(peer_));
  else
    spdlog::log(stopping_ ? spdlog::level::debug : spdlog::level::warn, "peer_gate: connection with {} at {}: {}",
                node_name(peer_), connection_->address, why);
  begin_round();
  if (monotonic_ns() - connection_->since_ns >= environment_->timeouts.retry_last_ms * ns_per_ms)
    retry_ms_ = 0;
  counters_->connected.set(0);
  auto unheard = connection_->socket->received_bytes() == connection_->heard_bytes;
  announce(false, false, why, unheard ? (monotonic_ns() - connection_->heard_ns) / ns_per_ms : 0);
  connection_.reset();
}

} // namespace troupe::peer
