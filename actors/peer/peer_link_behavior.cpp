// The message handlers of links and channels, and the threads on which they run.
#include "actors/peer/link_channels.hpp"
#include "actors/scheduler/intercepting_actor.hpp"
#include "actors/scheduler/migrating_actor.hpp"

namespace troupe::peer {

namespace {

struct link_wake_policy {
  static wake_on of(const caf::type_erased_tuple&) { return wake_on::home_loop_always; }
};

/// A message for a channel goes there on its sender's thread.
class threaded_link final
    : public intercepting_actor<migrating_actor<peer_link_actor::stateful_base<peer_link_state>, link_wake_policy>> {
public:
  using intercepting_actor::intercepting_actor;

  channel_routes routes;

private:
  void intercept(incoming_message& message) override {
    auto& content = message.content();
    auto channels = content.match_elements<peer_send>() ? routes.get() : nullptr;
    if (auto number = channels ? channel_of(content.get_as<peer_send>(0), channels->size()) : 0; number > 0)
      caf::anon_send((*channels)[number - 1], content.move_if_unshared<peer_send>(0));
    else
      admit(message);
  }
};

} // namespace

peer_link_actor::behavior_type peer_link(peer_link_actor::stateful_pointer<peer_link_state> self, node_id peer,
                                         std::shared_ptr<const link_environment> environment, peer_clients subscribers,
                                         const caf::actor_addr& gate) {
  auto* state = &self->state;
  self->set_default_handler(caf::drop);
  self->set_down_handler([state](caf::down_msg& down) { state->on_down(down); });
  self->set_exit_handler([self, gate](caf::exit_msg& message) {
    if (message.source == gate || self->state.is_channel())
      self->quit(message.reason);
  });
  state->start(peer, std::move(environment), std::move(subscribers));
  return {
      [state](peer_send& m) { state->send(m); },
      [state](link_pump m) { state->on_pump(m); },
      [state](link_ready m) { state->on_ready(m); },
      [state](const peer_subscription& m) { state->subscribe(m); },
      [state](door_event& m) { state->on_door(m); },
      [state](const link_target& m) { state->aim(m); },
      [state](const cluster_known& m) { state->on_cluster(m); },
      [self, state](link_stop) {
        if (state->is_stopping())
          self->quit(caf::exit_reason::user_shutdown);
        else
          state->stop();
      },
      [state](link_tick) {
        state->disconnect_if_outdated();
        state->on_tick();
      },
      [state](const channel_ended& m) { state->on_channel(m); },
      [state](link_retry m) { state->on_retry(m); },
      [state](link_resolved& m) { state->on_resolved(m); },
  };
}

peer_link_actor spawn_peer_link(caf::scheduled_actor* parent, node_id peer,
                                std::shared_ptr<const link_environment> environment, peer_clients subscribers,
                                std::shared_ptr<channel_hub> hub) {
  return parent->spawn([peer, environment = std::move(environment), subscribers = std::move(subscribers),
                        hub = std::move(hub), owner = parent->address()](threaded_link* self) {
    if (hub)
      self->state.become_channel(hub);
    else if (environment->connections > 1)
      self->state.use_channels(std::make_shared<link_channels>(self, peer, environment, self->routes));
    auto behavior = peer_link(self, peer, environment, subscribers, owner);
    self->set_home(self->state.loop());
    return behavior;
  });
}

} // namespace troupe::peer
