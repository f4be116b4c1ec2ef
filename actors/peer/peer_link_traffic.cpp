// What passes over a link that is up: messages, credit and heartbeats.
#include "actors/peer/link_channels.hpp"
#include "actors/scheduler/actor_status.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/metrics/warning_board.hpp"
#include "runtime/net/link_quality.hpp"
#include "runtime/net/name_cache.hpp"
#include "runtime/net/send_window.hpp"

#include <chrono>
#include <utility>

#include <spdlog/spdlog.h>

namespace troupe::peer {

namespace {

/// Credit is sent when so much of a window is owed, and with each heartbeat.
constexpr std::uint64_t credit_share = 8;
/// What can wait does so once or twice as long.
constexpr auto held_for = std::chrono::milliseconds{10};
/// A link's own connection detects a failed node. If its channels were as strict, packet loss would cut it more often.
constexpr std::int64_t channel_silence_factor = 5;

std::int64_t traffic_now_ns() { return system_clock{}.monotonic_ns(); }

} // namespace

// --- frames ---

void peer_link_state::establish(door_event& event) {
  const auto session = event.who.session;
  const auto offered_channels = channels_ ? channels_->begin(event) : std::uint8_t{0};
  connection_ = std::make_unique<connection>(
      connection{.address = event.connection->address(),
                 .who = std::move(event.who),
                 .since_ns = traffic_now_ns(),
                 .socket = std::make_unique<link_socket>(*event.connection),
                 .window = std::make_shared<net::send_window>(default_lane_limits[1].window_bytes),
                 .offered_channels = offered_channels});
  auto watched = connection_->socket->watch(loop_, [address = self_->address(), session](net::socket_event event) {
    if (auto link = caf::actor_cast<peer_link_actor>(address))
      caf::anon_send<caf::message_priority::high>(link, link_ready{session, event});
  });
  if (watched)
    transmit(hello{session, connection_->offered_channels});
  else
    lose(watched.error().detail);
}

/// Never loses the connection: the write comes later.
void peer_link_state::transmit(link_frame frame) {
  connection_->socket->push(std::move(frame));
  pump_after_mailbox();
}

void peer_link_state::on_ready(link_ready ready) {
  if (!connection_ || connection_->who.session != ready.session)
    return;
  if (ready.event == net::socket_event::writable) {
    connection_->socket->on_writable();
    pump_after_mailbox();
    return;
  }
  auto frames = connection_->socket->read();
  if (!frames) {
    lose(frames.error().detail);
    return;
  }
  for (auto& frame : *frames) // any of them may end the connection
    if (auto* part = std::get_if<piece>(&frame))
      on_piece(*part);
    else if (auto* granted = std::get_if<credit>(&frame))
      on_credit(*granted);
    else if (auto* beat = std::get_if<heartbeat>(&frame))
      on_heartbeat(*beat);
    else if (connection_ && !is_up() && std::get<hello>(frame).session == ready.session)
      on_hello(std::get<hello>(frame));
}

// Senders must find the channels once they hear of the connection, and must hear of it before a channel delivers.
void peer_link_state::on_hello(const hello& message) {
  if (channels_)
    channels_->open(std::min(message.channels, connection_->offered_channels),
                    subscriber_of(peer_service::replication));
  up();
  if (channels_)
    channels_->connect();
  auto is_stopping = std::exchange(stopping_, false);
  for (auto& early : std::exchange(early_, {}))
    send(early);
  stopping_ = is_stopping;
  end_if_drained();
}

// --- messages ---

void peer_link_state::send(peer_send& message) {
  if (is_channel() && !is_up())
    return early_.push_back(std::move(message));
  auto which = lane_of(message.service);
  auto overtakes = carries_heartbeats(message.service);
  // A message that has missed its channel was sent before this connection began.
  auto ends = !is_up() || stopping_ || (channels_ && channel_of(message, channels_->size()) > 0);
  if (!ends && message.about && hold(message))
    return;
  if (ends || !connection_->out.push(std::move(message))) {
    counters_->dropped_messages.add();
    // Replicas ask again when a connection is lost, and only then.
    if (!ends && which == lane::bulk)
      lose("the replication send queue is full");
    return;
  }
  if (overtakes && has_waiting_messages(self_))
    self_->send<caf::message_priority::high>(self_, link_pump{});
  // Whatever else is in the mailbox by now comes first: what is small and waits together goes together.
  if (connection_->out.queued_bytes() >= shared_piece_max_bytes || !has_waiting_messages(self_))
    pump();
  else
    pump_after_mailbox();
}

void peer_link_state::pump_after_mailbox() {
  if (!std::exchange(pump_is_due_, true))
    self_->send(self_, link_pump{});
}

void peer_link_state::on_pump(link_pump what) {
  if (what.of_held)
    clock_is_set_ = false;
  if (is_up() && what.of_held)
    let_go();
  if (is_up())
    pump();
  if (!what.of_held)
    pump_is_due_ = false;
  if (connection_)
    if (auto flushed = connection_->socket->flush(); !flushed)
      lose(flushed.error().detail);
  if (is_up() && connection_->out.queued_messages() > 0)
    pump();
}

/// Whether it waits. Followers of a partition that is written to all the time hear with the next records what is
/// committed: to tell each of them after each record would be a third of all messages.
bool peer_link_state::hold(peer_send& message) {
  auto& held = connection_->held;
  auto about = *message.about;
  if (!message.can_wait) {
    held.erase(about);
    return false;
  }
  held[about].message = std::move(message); // not is_old: news that is replaced again and again must go, too
  hold_on();
  return true;
}

void peer_link_state::hold_on() {
  if (!connection_->held.empty() && !std::exchange(clock_is_set_, true))
    self_->delayed_send(self_, held_for, link_pump{.of_held = true});
}

/// Nothing newer has come for these.
void peer_link_state::let_go() {
  auto& held = connection_->held;
  for (auto one = held.begin(); one != held.end();)
    if (std::exchange(one->second.is_old, true) && connection_->out.push(std::move(one->second.message)))
      one = held.erase(one);
    else
      ++one;
  hold_on();
}

void peer_link_state::pump() {
  auto& out = connection_->out;
  auto waiting = out.queued_messages();
  while (auto next = out.next(connection_->socket->is_congested())) {
    next->session = connection_->who.session;
    counters_->sent_bytes.add(next->content.size());
    transmit(std::move(*next));
  }
  counters_->sent_messages.add(waiting - out.queued_messages());
  count_queued(out.queued_bytes());
  end_if_drained();
}

void peer_link_state::count_queued(std::size_t size_bytes) {
  auto now = static_cast<std::int64_t>(size_bytes);
  counters_->queued_bytes.add(now - std::exchange(counted_queued_bytes_, now));
}

void peer_link_state::on_credit(const credit& message) {
  if (!is_current(message.session))
    return;
  connection_->out.give_back(lane::urgent, message.urgent_bytes);
  connection_->out.give_back(lane::bulk, message.bulk_bytes);
  connection_->window->on_delivered(message.bulk_bytes, traffic_now_ns());
  connection_->out.set_window(lane::bulk, connection_->window->size_bytes());
  pump();
}

void peer_link_state::on_piece(piece& message) {
  if (!is_current(message.session))
    return;
  counters_->received_bytes.add(message.content.size());
  auto taken = connection_->in.take(std::move(message));
  if (!taken) {
    lose(taken.error().detail);
    return;
  }
  give_back(connection_->who.session, taken->which, taken->spent_bytes, false);
  deliver(std::move(taken->messages), taken->which);
}

const peer_client& peer_link_state::subscriber_of(peer_service service) const {
  return is_channel() && service == peer_service::replication ? hub_->subscriber
                                                              : subscribers_[static_cast<std::size_t>(service)];
}

// Whoever gets them has them out of his mailbox when he answers the last one: only then may more of them come.
void peer_link_state::deliver(std::vector<inbound_message> messages, lane which) {
  counters_->received_messages.add(messages.size());
  auto session = connection_->who.session;
  auto delivering = is_channel() ? std::shared_lock{hub_->delivery} : std::shared_lock<std::shared_mutex>{};
  std::size_t cost_bytes = 0;
  for (auto one = messages.begin(); one != messages.end(); ++one) {
    auto& subscriber = subscriber_of(one->service);
    auto is_last = one + 1 == messages.end() || subscriber_of((one + 1)->service) != subscriber;
    cost_bytes += one->cost_bytes;
    peer_received got{peer_, connection_->who.incarnation, one->service, std::move(one->head), std::move(one->body)};
    if (!is_last) {
      if (subscriber)
        self_->send(subscriber, std::move(got));
      continue;
    }
    auto done = [this, session, which, cost = std::exchange(cost_bytes, 0)] { give_back(session, which, cost, false); };
    if (subscriber)
      self_->request(subscriber, caf::infinite, std::move(got))
          .then([done] { done(); }, [done](const caf::error&) { done(); });
    else
      done();
  }
}

void peer_link_state::give_back(std::uint64_t session, lane which, std::uint64_t size_bytes, bool now) {
  if (!is_current(session))
    return;
  auto& owed = connection_->owed_bytes;
  auto i = static_cast<std::size_t>(which);
  owed[i] += size_bytes;
  if (owed[i] < default_lane_limits[i].window_bytes / credit_share && !now)
    return;
  if (owed[0] + owed[1] > 0)
    transmit(credit{session, owed[0], owed[1]});
  owed = {};
}

// --- liveness ---

void peer_link_state::on_heartbeat(const heartbeat& message) {
  if (!is_current(message.session))
    return;
  if (!message.is_answer) {
    connection_->is_peer_stopping |= message.sent_ns == last_heartbeat_mark;
    give_back(message.session, lane::urgent, 0, true);
    transmit(heartbeat{message.session, message.sent_ns, true});
    return;
  }
  // A channel stays open, because the peer would otherwise close the other connections too.
  if (has_sent_last_heartbeat_ && message.sent_ns == last_heartbeat_mark)
    return is_channel() ? end_channel({}) : lose("this node is stopping");
  counters_->round_trips.observe(traffic_now_ns() - message.sent_ns);
  connection_->window->on_round_trip(message.sent_ns, traffic_now_ns());
  connection_->out.set_window(lane::bulk, connection_->window->size_bytes());
}

void peer_link_state::on_tick() {
  auto now = traffic_now_ns();
  if (is_up()) {
    transmit(heartbeat{connection_->who.session, now, false});
    look_for_silence(now);
  } else if (connection_ && now - connection_->since_ns > environment_->timeouts.greeting_ms * ns_per_ms) {
    lose("the handshake timed out");
  }
  if (environment_->warnings && !is_channel())
    post_warnings(now / ns_per_ms);
  ticked_ns_ = now;
  self_->delayed_send(self_, std::chrono::milliseconds{environment_->timeouts.heartbeat_ms}, link_tick{});
}

void peer_link_state::post_warnings(std::int64_t now_ms) {
  auto post = [&](const char* kind, const std::string& text) {
    auto subject = kind + std::to_string(peer_.value());
    if (!text.empty() && environment_->warnings->post(subject, text, now_ms))
      spdlog::warn("peer_gate: {}: {}", subject, text);
  };
  if (is_up())
    quality_->observe(net::segment_counts_of(connection_->socket->descriptor()), now_ms);
  post("link to node ", quality_->problem(now_ms));
  if (is_up() && channels_ && channels_->has_given_up())
    post("connections to node ", "only one could be opened, which may limit replication: allow more between the two "
                                 "hosts, or set peer_connections = 1");
  if (!targets_.empty())
    post("lookup of node ", net::name_cache::of_process().problem_of({targets_.front().host, targets_.front().port}));
}

// Any byte is a sign of life. While this process itself did not run it could not hear.
void peer_link_state::look_for_silence(std::int64_t now) {
  auto& timeouts = environment_->timeouts;
  auto silence_ms = timeouts.silence_ms * (is_channel() ? channel_silence_factor : 1);
  auto received = connection_->socket->received_bytes();
  auto slept = now - ticked_ns_ > 3 * timeouts.heartbeat_ms * ns_per_ms;
  if (received != connection_->heard_bytes || slept) {
    connection_->heard_bytes = received;
    connection_->heard_ns = now;
  } else if (now - connection_->heard_ns >= silence_ms * ns_per_ms) {
    lose("it was silent for " + std::to_string(silence_ms) + " ms");
  }
}

} // namespace troupe::peer
