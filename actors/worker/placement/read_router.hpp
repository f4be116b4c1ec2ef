// Passes reads of an actor's state to the node that runs the instance. Part of the worker's state.
#pragma once

#include "actors/interface/peer_call.hpp"
#include "actors/worker/instance/instance_reads.hpp"

namespace troupe::worker {

class read_router {
public:
  /// `local` returns the placed actor of that name on this node, or null. The worker passes state_read to route().
  read_router(caf::event_based_actor* self, node_id node, peer_gate_actor gate, std::shared_ptr<worker_board> board,
              std::function<caf::actor(const std::string& actor)> local);
  ~read_router() { board_->set_reader({}); }

  /// `is_paused` comes from the metadata, because the nodes report a resumed actor as paused for a moment.
  void route(std::shared_ptr<pending_read> read, bool is_paused);
  void on(const peer_status& status) { calls_.on(status); }
  /// Of a message for which is_read_message() holds.
  void on(const peer_received& received);

private:
  void deliver(std::shared_ptr<pending_read> read);
  void forward(node_id to, const std::shared_ptr<pending_read>& read);

  caf::event_based_actor* self_;
  node_id node_;
  peer_gate_actor gate_;
  std::shared_ptr<worker_board> board_;
  std::function<caf::actor(const std::string&)> local_;
  peer_calls<wire::read_actor_response> calls_;
};

} // namespace troupe::worker
