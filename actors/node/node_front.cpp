#include "actors/node/node_front.hpp"

#include "actors/remote/cluster_picture.hpp"
#include "config/node/listener_security.hpp"

#include <algorithm>
#include <utility>

namespace troupe {

void node_front_state::attach(const node_attached& message) {
  answer_all_busy(); // an earlier life will not
  if (!message.node.partitions)
    return; // it is a controller and nothing else
  partitions_ = message.node.partitions;
  controller_ = message.node.sessions.controller;
  producer_ids_ = message.node.sessions.producer_ids;
  here_ = message.node.sessions.options->self;
  forget_others();
  listener_ = message.node.native_listener;
  others_.emplace(self_, settings_.options, links());
  meet_others(*message.node.view->image);
  publish(message.node.view);
  self_->send(partitions_, view_subscription{self_});
}

remote::link_factory node_front_state::links() const {
  return [native = remote::native_links(listener_, settings_.principal), sockets = settings_.open,
          here = here_.value()](caf::actor_system& system, remote::link_settings wanted) {
    auto& chosen = sockets && wanted.node >= 0 && wanted.node != here ? sockets : native;
    return chosen(system, std::move(wanted));
  };
}

void node_front_state::open(const open_stream& request) {
  if (listener_)
    caf::anon_send(listener_, request);
  else
    caf::anon_send(request.client, stream_frame::closing("the node is not running"));
}

void node_front_state::route(remote::routed_request& message) {
  if (!listener_)
    return message.request->complete(fail(errc::io_error, "the node is not running"));
  if (!router_)
    router_ = remote::spawn_request_router(self_->system(),
                                           {settings_.options, {remote::any_native_broker()}, links(), self_});
  caf::anon_send(router_, std::move(message));
}

void node_front_state::detach() {
  partitions_ = nullptr;
  controller_ = nullptr;
  producer_ids_ = nullptr;
  answer_all_busy();
  forget_others();
  auto without_routes = std::make_shared<broker_view>();
  without_routes->image = local_->image;
  publish(std::move(without_routes));
}

void node_front_state::answer_all_busy() {
  for (auto& [number, request] : std::exchange(asked_controller_, {}))
    self_->send(request.reply_to, controller_reply{request.tag, errc::busy, {}, {}});
  for (auto& [number, request] : std::exchange(asked_producer_ids_, {}))
    self_->send(request.reply_to, producer_id_reply{request.tag, errc::busy, no_producer_id});
}

void node_front_state::subscribe(const view_subscription& subscription) {
  if (subscription.topics.names && std::ranges::count(subscribers_, subscription.subscriber) > 0)
    return; // its views cover all topics
  self_->monitor(subscription.subscriber);
  subscribers_.push_back(subscription.subscriber);
  self_->send(subscription.subscriber, view_update{view_});
}

// An earlier life may still have something to say.
void node_front_state::on_view(const view_update& update) {
  if (!partitions_ || self_->current_sender() != partitions_)
    return;
  meet_others(*update.view->image);
  publish(update.view);
}

/// Not with every view that is made here: who cannot be reached is tried again when its time has come.
void node_front_state::meet_others(const metadata::metadata_image& image) {
  if (!others_)
    return;
  auto brokers = remote::client_addresses(image);
  brokers.erase(here_.value());
  has_others_ |= !brokers.empty();
  others_->take_brokers(brokers);
}

void node_front_state::publish(view_ptr view) {
  local_ = std::move(view);
  view_ = completed(local_);
  for (auto& subscriber : subscribers_)
    self_->send(subscriber, view_update{view_});
}

view_ptr node_front_state::completed(const view_ptr& local) {
  if (!others_ || !has_others_)
    return local;
  auto whole = std::make_shared<broker_view>();
  whole->image = local->image;
  others_->begin();
  {
    route_editor edit{whole->routes};
    local->image->for_each_topic([&](const metadata::topic& topic) {
      auto* here = local->routes.find(topic.id);
      edit.set(topic.id, others_->route(local->image->share_topic(topic.id), here_, here ? *here : nullptr));
    });
  }
  others_->finish();
  whole->readers = others_->readers();
  whole->readers.emplace(here_, self_);
  return whole;
}

void node_front_state::read(replica_fetch& message) {
  auto& [topic, partition, request] = message;
  if (auto* here = local_->find_follower(partition.topic, partition.partition.value())) {
    self_->send(*here, std::move(request));
    return;
  }
  fetch_reply refusal;
  refusal.tag = request.tag;
  refusal.code = errc::not_leader;
  self_->send(request.reply_to, std::move(refusal));
}

void node_front_state::forget_others() {
  listener_ = nullptr;
  if (router_)
    self_->send_exit(std::exchange(router_, nullptr), caf::exit_reason::user_shutdown);
  if (others_)
    others_->end();
  others_.reset();
  has_others_ = false;
}

void node_front_state::on_peer_up(const remote::peer_up& message) {
  if (others_ && others_->on_peer_up(self_->current_sender(), message))
    publish(local_);
}

void node_front_state::connect(remote::peer_due message) {
  if (others_)
    others_->connect(message);
}

void node_front_state::retire(const remote::proxies_retired& message) {
  if (others_)
    others_->retire(message);
}

void node_front_state::ask(const controller_request& request) {
  if (!controller_) {
    self_->send(request.reply_to, controller_reply{request.tag, errc::busy, {}, {}});
    return;
  }
  asked_controller_[++last_request_] = {request.tag, {}, request.reply_to};
  self_->send(controller_, controller_request{{last_request_, 0}, request.what, self_});
}

void node_front_state::ask(const producer_id_request& request) {
  if (!producer_ids_) {
    self_->send(request.reply_to, producer_id_reply{request.tag, errc::busy, no_producer_id});
    return;
  }
  asked_producer_ids_[++last_request_] = request;
  self_->send(producer_ids_, producer_id_request{{last_request_, 0}, self_});
}

void node_front_state::on_reply(controller_reply& reply) {
  auto asked = asked_controller_.find(reply.tag.request);
  if (asked == asked_controller_.end())
    return;
  reply.tag = asked->second.tag;
  self_->send(asked->second.reply_to, std::move(reply));
  asked_controller_.erase(asked);
}

void node_front_state::on_reply(const producer_id_reply& reply) {
  auto asked = asked_producer_ids_.find(reply.tag.request);
  if (asked == asked_producer_ids_.end())
    return;
  self_->send(asked->second.reply_to, producer_id_reply{asked->second.tag, reply.code, reply.id});
  asked_producer_ids_.erase(asked);
}

void node_front_state::on_down(const caf::down_msg& down) {
  if (others_ && others_->on_down(down))
    publish(local_);
  else
    std::erase_if(subscribers_, [&](auto& one) { return one.address() == down.source; });
}

// Whoever monitors stays in memory as long as the one that is monitored, until he says that he is done.
void node_front_state::end(const caf::error& why) {
  for (auto& subscriber : subscribers_)
    self_->demonitor(subscriber.address());
  forget_others();
  self_->quit(why);
}

node_front_actor::behavior_type node_front(node_front_actor::stateful_pointer<node_front_state> self,
                                           const front_settings& settings) {
  auto* state = &self->state;
  state->start(settings);
  self->set_exit_handler([state](caf::exit_msg& message) { state->end(message.reason); });
  self->set_down_handler([state](caf::down_msg& down) { state->on_down(down); });
  return {
      [state](const view_subscription& m) { state->subscribe(m); },
      [state](const controller_request& m) { state->ask(m); },
      [state](const producer_id_request& m) { state->ask(m); },
      [state](const view_update& m) { state->on_view(m); },
      [state](controller_reply& m) { state->on_reply(m); },
      [state](const producer_id_reply& m) { state->on_reply(m); },
      [state](const node_attached& m) { state->attach(m); },
      [state](node_detached) { state->detach(); },
      [state](const remote::peer_up& m) { state->on_peer_up(m); },
      [](const remote::peer_trouble&) {},
      [](remote::metadata_stale) {}, // the node's own metadata are never asked for: they come
      [state](remote::peer_due m) { state->connect(m); },
      [state](const remote::proxies_retired& m) { state->retire(m); },
      [state](replica_fetch& m) { state->read(m); },
      [state](const open_stream& m) { state->open(m); },
      [state](remote::routed_request& m) { state->route(m); },
  };
}

node_clients::node_clients(caf::actor_system& system, const config::node_options& options,
                           remote::link_factory sockets) {
  front_settings settings;
  settings.principal.name = options.native_principal;
  // A socket costs less CPU than the peer link, but carries no principal.
  auto is_plain = std::ranges::none_of(config::effective_listeners(options),
                                       [](auto& one) { return config::has_tls(one) || config::has_sasl(one); });
  if (is_plain && !options.authorizer_enable)
    settings.open = std::move(sockets);
  front = system.spawn(node_front, settings);
  if (options.authorizer_enable)
    authorized = remote::connect_in_node(system, caf::actor_cast<caf::actor>(front), settings.principal);
  access = authorized ? authorized->access() : access_by(front);
}

void node_clients::close() {
  authorized.reset();
  caf::anon_send_exit(front, caf::exit_reason::user_shutdown);
}

} // namespace troupe
