#include "actors/worker/placement/read_router.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

constexpr std::chrono::milliseconds forwarded_read_timeout{2 * wire::actor_read_wait_max_ms};

} // namespace

read_router::read_router(caf::event_based_actor* self, node_id node, peer_gate_actor gate,
                         std::shared_ptr<worker_board> board, std::function<caf::actor(const std::string&)> local)
    : self_(self), node_(node), gate_(std::move(gate)), board_(std::move(board)), local_(std::move(local)),
      calls_(self, node, forwarded_read_timeout) {
  board_->set_reader([worker = self->address()](const auto& request, worker_board::read_callback done) {
    caf::anon_send(caf::actor_cast<caf::actor>(worker),
                   state_read{std::make_shared<pending_read>(request, std::move(done))});
  });
}

void read_router::route(std::shared_ptr<pending_read> read, bool is_paused) {
  auto found = board_->find(read->request.actor, read->request.instance);
  if (!found)
    return read->retry("no node runs instance " + std::to_string(read->request.instance));
  const auto& [node, status] = *found;
  if (status.state == instance_state::restarting && read->request.kind == wire::actor_read::replies)
    read = std::make_shared<pending_read>(read->request, [read, why = status.last_error](auto response) {
      response.error_message = "the instance is restarting: " + why; // for a caller that times out
      read->answer(std::move(response));
    });
  // An instance whose handler waits for its restart still has its stores.
  if (status.state == instance_state::running
      || (status.state == instance_state::restarting && status.instance != no_instance))
    return node == node_.value() ? deliver(std::move(read)) : forward(node_id{node}, read);
  auto why = "instance " + std::to_string(read->request.instance) + " is " + std::string{name(status.state)}
             + (status.last_error.empty() ? "" : ": " + status.last_error);
  if ((status.state == instance_state::paused && is_paused) || status.state == instance_state::failed)
    read->answer(refuse_read(wire::error_code::leader_not_available, std::move(why)));
  else
    read->retry(std::move(why));
}

void read_router::deliver(std::shared_ptr<pending_read> read) {
  if (auto actor = local_(read->request.actor))
    self_->send(actor, state_read{std::move(read)});
}

void read_router::forward(node_id to, const std::shared_ptr<pending_read>& read) {
  auto where = "node " + std::to_string(to.value()) + " runs the instance, but ";
  auto done = [read, where](result<wire::read_actor_response> response) {
    if (response)
      read->answer(std::move(*response));
    else
      read->retry(where + response.error().detail);
  };
  if (auto id = calls_.open({to, done}))
    self_->send(gate_, peer_send{to, peer_service::worker, encode_read_message({*id, read->request}), {}});
  else
    done(fail(std::move(id)));
}

void read_router::on(const peer_received& received) {
  auto message = decode_read_message(received.head);
  if (!message)
    return spdlog::warn("worker: node {} sent a malformed read: {}", received.from.value(), message.error().detail);
  if (auto* response = std::get_if<wire::read_actor_response>(&message->body))
    return calls_.complete(received.from, message->id, std::move(*response));
  auto& request = std::get<wire::read_actor_request>(message->body);
  auto respond = [gate = gate_, to = received.from, id = message->id](wire::read_actor_response response) {
    caf::anon_send(gate, peer_send{to, peer_service::worker, encode_read_message({id, std::move(response)}), {}});
  };
  if (auto problem = check_read(request, INT32_MAX); !problem.empty())
    return respond(refuse_read(wire::error_code::invalid_request, problem));
  deliver(std::make_shared<pending_read>(std::move(request), respond));
}

} // namespace troupe::worker
