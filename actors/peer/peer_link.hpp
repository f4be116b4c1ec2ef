// One other node: connects with it, watches over the connection, and passes messages both ways within bounds. Lives as
// long as the gate, through any number of connections.
//
//   idle --dial--> greeting --commit--> establishing --hello--> up
//   up --an error, silence--> idle, and dials again
//   up --a newer connection--> establishing
//
// The other side may dial, too: at most one dial and one incoming attempt are under way, and door.hpp's rule says which
// of the two goes first.
//
// A link may spread replication over further connections (link_channels.hpp). Each is served by a child actor of this
// same class, a channel, which neither dials nor announces anything.
#pragma once

#include "actors/peer/door.hpp"
#include "actors/peer/inbound_lanes.hpp"
#include "actors/peer/link_socket.hpp"
#include "actors/peer/peer_settings.hpp"
#include "actors/peer/welcome.hpp"
#include "actors/scheduler/loop_threads.hpp"
#include "runtime/base/random.hpp"

#include <array>
#include <map>
#include <memory>
#include <optional>

#include <caf/all.hpp>

namespace troupe::net {
class link_quality;
class send_window;
} // namespace troupe::net

namespace troupe::peer {

/// What all links of a gate share.
struct link_environment {
  std::shared_ptr<door> entrance;
  greeting self;
  bool loopback_only = true;
  peer_timeouts timeouts;
  peer_metrics_ptr metrics;
  welcome_ptr welcome;
  supervision_log_ptr supervision{};
  std::shared_ptr<loop_threads> threads{};
  std::shared_ptr<metrics::warning_board> warnings{};
  std::size_t connections = 1; ///< to each peer
};

/// Where to dial, one address after the other; none: not at all.
struct link_target {
  std::vector<peer_address> where;
  metadata::feature_levels finalized = {}; ///< that the node must support
};

/// Ends the link in order: what is on its way may arrive.
struct link_stop {};

/// INTERNAL: time has passed.
struct link_tick {};
/// INTERNAL: dial now, unless something else has happened since.
struct link_retry {
  std::uint64_t number = 0;
};
/// INTERNAL: a name was looked up.
struct link_resolved {
  std::uint64_t number = 0;
  result<std::vector<socket_address>> addresses;
};
/// INTERNAL: send what waits.
struct link_pump {
  bool of_held = false; ///< sent by the clock, for what can wait
};
/// INTERNAL: the socket of that connection is ready.
struct link_ready {
  std::uint64_t session = 0;
  net::socket_event event = net::socket_event::readable;
};
/// INTERNAL: from a channel of that session to its link.
struct channel_ended {
  std::uint64_t session = 0;
  std::string why; ///< empty: it was told to stop, and all that it has sent has arrived
};

using peer_link_actor =
    caf::typed_actor<caf::reacts_to<peer_send>, caf::reacts_to<peer_subscription>, caf::reacts_to<door_event>,
                     caf::reacts_to<link_target>, caf::reacts_to<cluster_known>, caf::reacts_to<link_stop>,
                     caf::reacts_to<link_tick>, caf::reacts_to<link_retry>, caf::reacts_to<link_resolved>,
                     caf::reacts_to<link_pump>, caf::reacts_to<link_ready>, caf::reacts_to<channel_ended>>;

/// What can wait.
struct held_message {
  peer_send message;
  bool is_old = false; ///< it was there when the clock came the last time
};

using peer_clients = std::array<peer_client, peer_service_count>;

class link_channels;
struct channel_hub;

class peer_link_state {
public:
  static inline const char* name = "peer_link";

  explicit peer_link_state(peer_link_actor::pointer self) : self_(self) {}
  ~peer_link_state();
  peer_link_state(const peer_link_state&) = delete;
  peer_link_state& operator=(const peer_link_state&) = delete;

  void start(node_id peer, std::shared_ptr<const link_environment> environment, peer_clients subscribers);
  void use_channels(std::shared_ptr<link_channels> channels) { channels_ = std::move(channels); }
  void become_channel(std::shared_ptr<channel_hub> hub) { hub_ = std::move(hub); }
  bool is_channel() const { return hub_ != nullptr; }
  void on_channel(const channel_ended& ended);
  void aim(const link_target& target);
  void subscribe(const peer_subscription& subscription);
  void send(peer_send& message);
  void on_door(door_event& event);
  void on_cluster(const cluster_known& known);
  void on_retry(link_retry message);
  void on_resolved(link_resolved& message);
  void on_tick();
  void disconnect_if_outdated();
  void on_pump(link_pump what);
  void stop();
  bool is_stopping() const { return stopping_; }
  const loop_threads::lease& loop() const { return loop_; }
  void on_ready(link_ready ready);
  void on_down(const caf::down_msg& down);

private:
  /// The `sent_ns` of a stopping node's last heartbeat.
  static constexpr std::int64_t last_heartbeat_mark = -1;

  /// From the end of the greeting to the end of the connection.
  struct connection {
    std::string address; ///< of the other end, for logs
    greeting who;
    std::int64_t since_ns;
    std::unique_ptr<link_socket> socket;      ///< never null
    std::shared_ptr<net::send_window> window; ///< never null
    std::uint8_t offered_channels;
    bool is_up = false;
    std::uint64_t heard_bytes = 0;
    std::int64_t heard_ns = 0;
    outbound_lanes out{};
    inbound_lanes in{};
    std::array<std::uint64_t, lane_count> owed_bytes{}; ///< credit that was not sent yet
    std::map<topic_partition, held_message> held{};     ///< what can wait, by what it is about
    bool is_peer_stopping = false;
  };

  bool is_up() const { return connection_ && connection_->is_up; }
  bool is_current(std::uint64_t session) const { return is_up() && connection_->who.session == session; }
  void on_greeted(const door_event& event);
  void on_welcomed(const door_event& event);
  void on_attempt_failed(const door_event& event);
  void on_connection(door_event& event);
  void dial();
  void dial_later();
  void begin_round();
  void dial_failed(bool refused, const std::string& why);
  void dial_to(result<std::vector<socket_address>> addresses);
  void drop_attempts();
  void establish(door_event& event);
  void on_hello(const hello& message);
  void on_piece(piece& message);
  void on_credit(const credit& message);
  void on_heartbeat(const heartbeat& message);
  void end_channel(std::string why);
  void count_queued(std::size_t size_bytes);
  void up();
  void disconnect(const std::string& why);
  void lose(const std::string& why);
  void look_for_silence(std::int64_t now_ns);
  void post_warnings(std::int64_t now_ms);
  void pump();
  void pump_after_mailbox();
  void transmit(link_frame frame);
  bool hold(peer_send& message);
  void hold_on();
  void let_go();
  void deliver(std::vector<inbound_message> messages, lane which);
  const peer_client& subscriber_of(peer_service service) const;
  void give_back(std::uint64_t session, lane which, std::uint64_t size_bytes, bool now);
  void announce(bool connected, bool refused, std::string why, std::int64_t silent_ms = -1);
  void end_if_drained();

  peer_link_actor::pointer self_;
  node_id peer_;
  std::shared_ptr<const link_environment> environment_;
  loop_threads::lease loop_;
  std::shared_ptr<peer_counters> counters_;
  peer_clients subscribers_;
  random_source random_{0};
  metadata::feature_levels finalized_;
  std::vector<peer_address> targets_;
  std::size_t target_ = 0;   ///< the one whose turn it is
  bool all_refused_ = true;  ///< those whose turn was before it
  attempt_id dialing_ = 0;   ///< 0: none
  attempt_id welcoming_ = 0; ///< 0: none
  peer_incarnation welcomed_;
  std::uint64_t retry_ = 0; ///< the newest link_retry or link_resolved that counts
  std::int64_t retry_ms_ = 0;
  std::unique_ptr<connection> connection_;
  bool pump_is_due_ = false;
  bool clock_is_set_ = false; ///< for what is held
  std::int64_t ticked_ns_ = 0;
  std::shared_ptr<net::link_quality> quality_;
  std::optional<peer_status> announced_;
  bool stopping_ = false;
  bool has_sent_last_heartbeat_ = false;    ///< its echo says that everything has arrived
  std::int64_t counted_queued_bytes_ = 0;   ///< its part of the peer's gauge
  std::shared_ptr<link_channels> channels_; ///< null unless this is a link that wants several connections
  std::shared_ptr<channel_hub> hub_;        ///< null unless this is a channel
  std::vector<peer_send> early_;            ///< what a channel was given before its connection was up
};

peer_link_actor::behavior_type peer_link(peer_link_actor::stateful_pointer<peer_link_state> self, node_id peer,
                                         std::shared_ptr<const link_environment> environment, peer_clients subscribers,
                                         const caf::actor_addr& gate);

/// Spawns a link that runs on a peer thread, or a channel if there is a `hub`.
peer_link_actor spawn_peer_link(caf::scheduled_actor* parent, node_id peer,
                                std::shared_ptr<const link_environment> environment, peer_clients subscribers,
                                std::shared_ptr<channel_hub> hub = nullptr);

} // namespace troupe::peer

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::peer::door_event)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::peer::link_target)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::peer::link_stop)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::peer::link_tick)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::peer::link_retry)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::peer::link_resolved)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::peer::link_pump)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::peer::link_ready)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::peer::channel_ended)
