// The one address of a node's actors for other nodes: passes messages to the link of each, and supervises the links.
// A link that fails restarts alone; subscribers see a lost connection.
#pragma once

#include "actors/peer/peer_link.hpp"
#include "actors/peer/seed_dialer.hpp"
#include "actors/supervision/latest_value.hpp"
#include "actors/supervision/supervisor.hpp"

#include <map>

namespace troupe::peer {

using gate_internal_actor = started_gate_actor::extend<caf::reacts_to<door_event>>;
using link_routes = std::map<node_id, peer_link_actor>;

class peer_gate_state {
public:
  static inline const char* name = "peer_gate";

  explicit peer_gate_state(gate_internal_actor::pointer self) : self_(self) {}
  ~peer_gate_state();
  peer_gate_state(const peer_gate_state&) = delete;
  peer_gate_state& operator=(const peer_gate_state&) = delete;

  void start(std::shared_ptr<const link_environment> environment);
  void publish_routes_to(supervision::latest_value<link_routes>& routes) { routes_ = &routes; }
  void send(peer_send& message);
  void subscribe(const peer_subscription& subscription);
  void want(const peers_wanted& wanted);
  void on_cluster(const cluster_known& known);
  void on_door(door_event& event);
  void on_exit(const caf::exit_msg& message);
  void on_down(const caf::down_msg& down) { supervisor_.on_down(down); }

private:
  struct link_slot {
    peer_link_actor actor; ///< null while it waits for its restart
    link_target target;
  };

  link_slot& link_with(node_id node);
  void set_actor(link_slot& link, peer_link_actor actor);
  caf::actor start_seed_dialer();
  template <class Message>
  void tell_links(const Message& message);

  gate_internal_actor::pointer self_;
  std::shared_ptr<const link_environment> environment_;
  std::map<node_id, link_slot> links_;
  supervision::latest_value<link_routes>* routes_ = nullptr;
  seed_dialer_actor seeds_; ///< null: nobody has asked for one yet
  seeds_wanted wanted_seeds_;
  supervision::supervisor supervisor_{self_, name};
  peer_clients subscribers_;
  bool stopping_ = false;
};

gate_internal_actor::behavior_type peer_gate(gate_internal_actor::stateful_pointer<peer_gate_state> self,
                                             std::shared_ptr<const link_environment> environment);

/// The same as a routing_actor: a peer_send goes straight to its link.
gate_internal_actor spawn_peer_gate(caf::actor_system& system, std::shared_ptr<const link_environment> environment);

} // namespace troupe::peer
