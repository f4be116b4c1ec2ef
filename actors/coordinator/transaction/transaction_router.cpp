#include "actors/coordinator/transaction/transaction_router.hpp"

#include "actors/coordinator/leader_requests.hpp"
#include "runtime/coordinator/group_settings.hpp"
#include "runtime/coordinator/shard.hpp"
#include "runtime/coordinator/transaction/transaction_peer_messages.hpp"
#include "runtime/metadata/topic_name.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

class transaction_router_state {
public:
  static inline const char* name = "transaction_router";

  explicit transaction_router_state(caf::event_based_actor* self) : self_(self) {}

  caf::behavior start(transaction_router_settings settings) {
    settings_ = std::move(settings);
    requests_.emplace(self_, settings_.self);
    caf::anon_send(settings_.partitions, view_subscription{caf::actor_cast<view_subscriber>(self_)});
    if (settings_.gate)
      caf::anon_send(settings_.gate,
                     peer_subscription{peer_service::transactions, caf::actor_cast<peer_client>(self_)});
    return {
        [this](marker_request& m) { route(m); },
        [this](verification_request& m) { route(m); },
        [this](const peer_received& m) { receive(m); },
        [this](const append_reply& m) { respond(m.tag, {m.code}); },
        [this](const transaction_reply& m) {
          respond(m.tag, {m.code, m.what.coordinator_epoch});
        },
        [this](const peer_status& m) { requests_->on(m); },
        [this](const view_update& m) { on_view(m); },
    };
  }

private:
  static void reply(const partition_client& to, request_tag tag, errc code) {
    append_reply outcome;
    outcome.tag = tag;
    outcome.code = code;
    caf::anon_send(to, std::move(outcome));
  }

  void route(marker_request& request) {
    if (auto* state = view_->image->find_partition(request.partition))
      request.current_epoch = state->leader_epoch;
    if (requests_->leader_of(request.partition) == settings_.self)
      return deliver(request);
    send_to_leader(
        request.partition,
        coordinator::peer_marker{request.partition, request.marker, request.transaction_v2, request.current_epoch},
        [to = request.reply_to, tag = request.tag](auto& response) { reply(to, tag, response.code); });
  }

  void route(verification_request& request) {
    auto done = [to = request.reply_to, tag = request.tag](const coordinator::peer_response& response) {
      caf::anon_send(to, transaction_reply{tag, response.code, {.coordinator_epoch = response.coordinator_epoch}});
    };
    auto& image = *view_->image;
    if (request.transactional_id.size() > coordinator::text_max_bytes)
      return done({errc::invalid_producer_id_mapping});
    auto* log = image.find_topic(metadata::transaction_topic_name);
    if (!log)
      return done({errc::coordinator_not_available});
    auto count = static_cast<std::int32_t>(log->partitions.size());
    topic_partition shard{log->id, partition_id{coordinator::partition_of(request.transactional_id, count)}};
    if (requests_->leader_of(shard) == settings_.self)
      return deliver(std::move(request));
    send_to_leader(shard,
                   coordinator::peer_verification{request.partition, request.producer, request.adds_partition,
                                                  std::move(request.transactional_id)},
                   done);
  }

  void deliver(const marker_request& request) const {
    if (auto* partition = view_->find(request.partition.topic, request.partition.partition.value()))
      caf::anon_send(*partition, marker_append(request, settings_.clock->wall()));
    else
      reply(request.reply_to, request.tag, errc::not_leader);
  }

  void deliver(verification_request request) const {
    coordinator::add_to_transaction command{request.producer, {{{}, request.partition}}, !request.adds_partition};
    caf::anon_send(settings_.coordinators, transaction_request{request.tag, std::move(request.transactional_id),
                                                               std::move(command), request.reply_to});
  }

  // --- other brokers ---

  void send(node_id to, const coordinator::transaction_peer_message& message) const {
    caf::anon_send(settings_.gate,
                   peer_send{to, peer_service::transactions, coordinator::encode_peer_message(message), {}});
  }

  void send_to_leader(const topic_partition& partition, auto what, auto done) {
    if (auto number = requests_->open(partition, std::move(done)))
      send(requests_->leader_of(partition), {*number, std::move(what)});
  }

  /// The tag of a peer's request holds its number and its node, so serving it needs no state.
  void respond(request_tag tag, coordinator::peer_response response) const {
    send(node_id{static_cast<std::int32_t>(tag.part)}, {tag.request, response});
  }

  void receive(const peer_received& received) {
    auto message = coordinator::decode_peer_message(received.head.view());
    if (!message) {
      spdlog::warn("{}: invalid message from node {}: {}", name, received.from.value(), message.error().message());
      return;
    }
    request_tag tag{message->request, static_cast<std::uint32_t>(received.from.value())};
    if (auto* write = std::get_if<coordinator::peer_marker>(&message->what))
      deliver(marker_request{tag, write->partition, write->marker, write->transaction_v2,
                             caf::actor_cast<partition_client>(self_), write->current_epoch});
    else if (auto* check = std::get_if<coordinator::peer_verification>(&message->what))
      deliver(verification_request{tag, std::move(check->transactional_id), check->producer, check->partition,
                                   check->adds_partition, caf::actor_cast<transaction_client>(self_)});
    else
      requests_->complete(received.from, message->request, std::get<coordinator::peer_response>(message->what));
  }

  void on_view(const view_update& update) {
    view_ = update.view;
    requests_->on(view_->image);
  }

  caf::event_based_actor* self_;
  transaction_router_settings settings_;
  view_ptr view_ = std::make_shared<broker_view>();
  std::optional<leader_requests<coordinator::peer_response>> requests_;
};

caf::behavior transaction_router(caf::stateful_actor<transaction_router_state>* self,
                                 transaction_router_settings settings) {
  return self->state.start(std::move(settings));
}

} // namespace

caf::actor spawn_transaction_router(caf::actor_system& system, transaction_router_settings settings) {
  return system.spawn(transaction_router, std::move(settings));
}

} // namespace troupe
