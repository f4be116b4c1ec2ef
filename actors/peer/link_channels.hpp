// A link's further connections, which share its replication by partition. They begin and end with the link's own
// connection, and a partition keeps its channel for that whole session, so its messages stay in order.
#pragma once

#include "actors/peer/peer_link.hpp"
#include "actors/supervision/latest_value.hpp"
#include "actors/supervision/supervisor.hpp"

#include <shared_mutex>

namespace troupe::peer {

/// What the channels of one session share with their link.
struct channel_hub {
  caf::actor_addr link;
  std::uint64_t session = 0;
  /// Channels hold it while they deliver, so that no message follows the news that its connection was lost.
  std::shared_mutex delivery;
  peer_client subscriber; ///< of replication; null once the session has ended
};

using channel_routes = supervision::latest_value<std::vector<peer_link_actor>>;

/// From 1 to `channels`, or 0 for the link's own connection.
std::size_t channel_of(const peer_send& message, std::size_t channels);

/// A member of the link's state. It reports every failure to the link as channel_ended.
class link_channels {
public:
  link_channels(caf::scheduled_actor* link, node_id peer, std::shared_ptr<const link_environment> environment,
                channel_routes& routes);

  /// The handshake of the link's own connection has ended. Returns how many channels to offer.
  std::uint8_t begin(const door_event& connection);
  /// Starts the agreed channels, which queue their messages until connect() has given them connections.
  void open(std::size_t count, const peer_client& subscriber);
  void connect();
  /// Nothing is delivered after this call.
  void close();
  /// Nothing is delivered until the result is destroyed.
  [[nodiscard]] std::unique_lock<std::shared_mutex> subscribe(const peer_client& subscriber);

  /// False if the event is not about a channel.
  bool on_door(door_event& event);
  void on_down(const caf::down_msg& down) { supervisor_.on_down(down); }
  /// Each channel answers with channel_ended.
  void drain();
  void on_drained() { --undrained_; }

  std::size_t size() const { return channels_.size(); }
  bool is_drained() const { return undrained_ == 0; }
  /// Whether the link does without channels, because they have repeatedly failed to connect.
  bool has_given_up() const { return failed_sessions_ >= failed_sessions_max; }

private:
  static constexpr int failed_sessions_max = 3;

  struct channel {
    peer_link_actor actor;
    attempt_id dialing = 0;
  };

  void attach(door_event connection);
  void report(const std::string& why);

  caf::scheduled_actor* link_;
  node_id peer_;
  std::shared_ptr<const link_environment> environment_;
  channel_routes& routes_;
  supervision::supervisor supervisor_;
  std::shared_ptr<channel_hub> hub_; ///< null between sessions
  peer_incarnation incarnation_;
  std::optional<socket_address> dialed_; ///< set if this side has dialed the session
  std::vector<channel> channels_;
  std::map<std::uint8_t, door_event> early_; ///< connections that have arrived before open()
  std::size_t connected_ = 0;
  std::size_t undrained_ = 0;
  int failed_sessions_ = 0; ///< in a row, with the same process
};

} // namespace troupe::peer
