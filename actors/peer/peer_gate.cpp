#include "actors/peer/peer_gate.hpp"

#include "actors/interface/threads.hpp"
#include "actors/supervision/routing_actor.hpp"
#include "actors/supervision/tree.hpp"

#include <chrono>

namespace troupe::peer {

namespace {

/// Links with nodes that nobody has asked for, only dialed in: more ids than this are no cluster.
constexpr std::size_t links_max = 1'000;

void pass_to_link(const peer_link_actor& link, peer_send message) {
  if (carries_heartbeats(message.service))
    caf::anon_send<caf::message_priority::high>(link, std::move(message));
  else
    caf::anon_send(link, std::move(message));
}

struct link_router {
  using routes = link_routes;

  static bool forward(const link_routes& links, caf::type_erased_tuple& content) {
    auto link = content.match_elements<peer_send>() ? links.find(content.get_as<peer_send>(0).to) : links.end();
    if (link != links.end())
      pass_to_link(link->second, content.move_if_unshared<peer_send>(0));
    return link != links.end();
  }
};

} // namespace

// It has a thread of its own because heartbeats queue behind whatever it has to do.
gate_internal_actor spawn_peer_gate(caf::actor_system& system, std::shared_ptr<const link_environment> environment) {
  using actor = supervision::routing_actor<gate_internal_actor::stateful_base<peer_gate_state>, link_router>;
  return system.spawn<caf::detached>([environment = std::move(environment)](actor* self) {
    name_thread(self->name());
    self->state.publish_routes_to(self->routes);
    return peer_gate(self, environment);
  });
}

void peer_gate_state::start(std::shared_ptr<const link_environment> environment) {
  environment_ = std::move(environment);
  supervisor_.log_to(environment_->supervision);
  environment_->entrance->run([me = self_->address()](door_event event) {
    if (auto gate = caf::actor_cast<gate_internal_actor>(me))
      caf::anon_send(gate, std::move(event));
  });
}

// Its thread ends before anything that it talks to; whoever comes after the gate can listen at the same address.
peer_gate_state::~peer_gate_state() {
  if (environment_)
    environment_->entrance->close();
}

peer_gate_state::link_slot& peer_gate_state::link_with(node_id node) {
  auto [place, is_new] = links_.try_emplace(node);
  auto& link = place->second;
  if (!is_new)
    return link;
  supervision::child_options options{std::to_string(node.value())};
  options.start = [this, node, &link] {
    set_actor(link, spawn_peer_link(self_, node, environment_, subscribers_));
    self_->send(link.actor, link.target);
    return supervision::untyped(link.actor);
  };
  options.on_failure = [this, &link](const std::string&) { set_actor(link, {}); };
  options.stop = [](const caf::actor& child) { caf::anon_send(child, link_stop{}); };
  supervisor_.add(supervision::tree::peer_link, std::move(options));
  return link;
}

void peer_gate_state::set_actor(link_slot& link, peer_link_actor actor) {
  link.actor = std::move(actor);
  auto running = std::make_shared<link_routes>();
  for (const auto& [node, one] : links_)
    if (one.actor)
      running->emplace(node, one.actor);
  if (routes_)
    routes_->set(std::move(running));
}

caf::actor peer_gate_state::start_seed_dialer() {
  seeds_ = self_->spawn(seed_dialer, environment_);
  self_->send(seeds_, wanted_seeds_);
  return supervision::untyped(seeds_);
}

template <class Message>
void peer_gate_state::tell_links(const Message& message) {
  for (auto& [node, link] : links_)
    if (link.actor)
      self_->send(link.actor, message);
}

void peer_gate_state::send(peer_send& message) {
  auto found = links_.find(message.to);
  if (found != links_.end() && found->second.actor)
    pass_to_link(found->second.actor, std::move(message));
  else
    environment_->metrics->of(message.to)->dropped_messages.add();
}

void peer_gate_state::subscribe(const peer_subscription& subscription) {
  subscribers_[static_cast<std::size_t>(subscription.service)] = subscription.subscriber;
  tell_links(subscription);
}

void peer_gate_state::want(const peers_wanted& wanted) {
  if (stopping_)
    return;
  environment_->entrance->set_finalized(wanted.finalized);
  for (auto& [node, link] : links_)
    link.target.where.clear();
  for (auto& one : wanted.peers)
    if (one.node != environment_->self.node)
      link_with(one.node).target.where.push_back(one);
  for (auto& [node, link] : links_) {
    link.target.finalized = wanted.finalized;
    if (link.actor)
      self_->send(link.actor, link.target);
  }
  wanted_seeds_ = {wanted.seeds};
  if (seeds_)
    self_->send(seeds_, wanted_seeds_);
  else if (!wanted.seeds.empty())
    supervisor_.add(supervision::tree::seed_dialer, {.start = [this] { return start_seed_dialer(); }});
}

void peer_gate_state::on_cluster(const cluster_known& known) {
  environment_->entrance->set_cluster_id(known.cluster_id);
  tell_links(known);
}

void peer_gate_state::on_door(door_event& event) {
  if (event.by_seed && seeds_ && (event.node == any_node || event.what == door_event::kind::welcomed))
    self_->send(seeds_, seed_outcome{event.attempt, event.node, event.why, event.turned_away});
  if (event.node == any_node)
    return;
  auto known = links_.find(event.node);
  auto is_new = event.what == door_event::kind::greeted || (event.by_seed && event.what == door_event::kind::welcomed);
  if (known == links_.end() && (!is_new || stopping_ || links_.size() >= links_max)) {
    if (event.what == door_event::kind::greeted)
      environment_->entrance->answer(event.attempt, verdict_code::refused, "the limit of peer links is reached");
    return;
  }
  if (auto& link = link_with(event.node).actor)
    self_->send(link, std::move(event));
  else
    environment_->entrance->drop(event.attempt); // the other node dials again
}

void peer_gate_state::on_exit(const caf::exit_msg&) {
  if (std::exchange(stopping_, true))
    return;
  environment_->entrance->close();
  supervisor_.stop(std::chrono::milliseconds{2 * environment_->timeouts.stop_ms},
                   [this] { self_->quit(caf::exit_reason::user_shutdown); });
}

gate_internal_actor::behavior_type peer_gate(gate_internal_actor::stateful_pointer<peer_gate_state> self,
                                             std::shared_ptr<const link_environment> environment) {
  auto* state = &self->state;
  self->set_down_handler([state](caf::down_msg& down) { state->on_down(down); });
  self->set_exit_handler([state](caf::exit_msg& message) { state->on_exit(message); });
  state->start(std::move(environment));
  return {
      [state](peer_send& m) { state->send(m); },          [state](const peer_subscription& m) { state->subscribe(m); },
      [state](const peers_wanted& m) { state->want(m); }, [state](const cluster_known& m) { state->on_cluster(m); },
      [state](door_event& m) { state->on_door(m); },
  };
}

} // namespace troupe::peer
