#include "actors/kafka/native/native_listener.hpp"

#include "actors/interface/connected_peers.hpp"
#include "actors/interface/metadata_watch.hpp"
#include "actors/kafka/native/native_connection.hpp"
#include "actors/kafka/server/latest_view.hpp"
#include "runtime/client/stream_head.hpp"

#include <algorithm>
#include <map>

namespace troupe::kafka {

namespace {

/// They need no descriptors. An idle actor has about three to each broker.
constexpr std::size_t native_connections_max = 10 * limits::connections_max;

class native_listener_state {
public:
  static inline const char* name = "native_listener";

  explicit native_listener_state(caf::event_based_actor* self) : self_(self) {}
  ~native_listener_state() { stop_serving(); }

  caf::behavior start(node_id here, const peer_gate_actor& gate, const metadata_cache_actor& cache) {
    here_ = here;
    gate_ = gate;
    if (gate_)
      self_->send(gate_, peer_subscription{peer_service::client, caf::actor_cast<peer_client>(self_)});
    self_->send(cache, metadata_subscription{caf::actor_cast<metadata_subscriber>(self_)});
    self_->set_down_handler([this](caf::down_msg& down) { on_down(down.source); });
    return {
        [this](stream_frame& m) { relay(self_->current_sender()->id(), std::move(m)); },
        [this](peer_received& m) { on_received(m); },
        [this](const open_stream& m) { open(m); },
        [this](const peer_status& m) { on_status(m); },
        [this](const metadata_update& m) { on_metadata(m); },
        [this](const view_update& m) { on_view(m); },
        [this](serve_streams& m) { serve(std::move(m)); },
    };
  }

private:
  using kind = stream_frame::kind;

  struct stream_key {
    node_id peer;
    std::uint64_t stream = 0;
    bool is_served = false; ///< the broker's end is here

    auto operator<=>(const stream_key&) const = default;
  };
  struct stream_end {
    caf::actor actor;
    std::uint64_t sent = 0;
    std::uint64_t received = 0;
  };

  void serve(serve_streams broker) {
    // Responses name each broker by its endpoint for one listener, though native clients go by the node id.
    auto options = std::make_shared<session_options>(*broker.sessions.options);
    if (auto* registered = broker.view->image->find_broker(here_); registered && !registered->endpoints.empty())
      options->listener_name = registered->endpoints.front().listener;
    broker.sessions.options = std::move(options);
    self_->monitor(broker.views);
    self_->send(broker.views, view_subscription{caf::actor_cast<view_subscriber>(self_)});
    latest_->set(broker.view);
    broker_ = std::move(broker);
  }

  void stop_serving() {
    broker_.reset();
    for (auto& [id, connection] : connections_)
      caf::anon_send_exit(connection, caf::exit_reason::user_shutdown);
  }

  void on_metadata(const metadata_update& update) {
    image_ = update.image;
    if (!metadata_watch::may_concern_clients(*update.delta))
      return;
    for (const auto& [client, weak] : watches_)
      if (const auto watch = weak.lock())
        watch->tell(*update.delta, *image_);
  }

  void on_view(const view_update& update) {
    latest_->set(update.view);
    if (!broker_ || !interrupts_requests(*std::exchange(broker_->view, update.view), *update.view))
      return;
    for (auto& [id, connection] : connections_)
      self_->send(connection, update);
  }

  result<caf::actor> accept(const security::principal& who, const caf::actor& client) {
    if (!broker_)
      return fail(errc::busy, "the broker is not running");
    if (connections_.size() >= native_connections_max)
      return fail(errc::busy, "the broker has too many native connections");
    auto environment = broker_->sessions;
    environment.principal = who;
    environment.client_address = who.host;
    environment.audits_metadata = who.is_console;
    if (who.is_console) { // its requests are not counted, but it may ask for the clients' traffic
      environment.metrics = std::make_shared<kafka_metrics>();
      environment.metrics->connections = broker_->sessions.metrics->connections;
    }
    auto connection = spawn_native_connection(self_->system(), std::move(environment), broker_->view, client, latest_);
    self_->monitor(connection);
    return connections_[connection.id()] = connection;
  }

  node_id any_broker() {
    std::vector<node_id> usable;
    for (auto node : peers_.nodes())
      if (auto* broker = image_->find_broker(node); broker && !broker->fenced)
        usable.push_back(node);
    return broker_ || usable.empty() ? here_ : usable[rotation_++ % usable.size()];
  }

  void open(const open_stream& request) {
    auto refuse = [&](std::string_view why) { self_->send(request.client, stream_frame::closing(why)); };
    if (!request.watch.expired()) {
      self_->monitor(request.client);
      watches_[request.client.id()] = request.watch;
    }
    auto node = request.broker.value() < 0 ? any_broker() : request.broker;
    if (node == here_) {
      if (auto accepted = accept(request.principal, request.client); !accepted)
        refuse(accepted.error().detail);
      return;
    }
    if (!peers_.contains(node))
      return refuse("the peer link is down");
    stream_key key{node, request.client.id(), false};
    self_->monitor(request.client);
    add(key, {request.client, 1, 0});
    send(key, 0, {kind::open}, request.principal);
  }

  void add(const stream_key& key, stream_end end) {
    keys_[end.actor.id()] = key;
    ends_[key] = std::move(end);
  }

  void remove(stream_key key) {
    keys_.erase(ends_.at(key).actor.id());
    ends_.erase(key);
  }

  void close_here(const stream_key& key, std::string_view why) {
    self_->send(ends_.at(key).actor, stream_frame::closing(why));
    remove(key);
  }

  void send(const stream_key& key, std::uint64_t sequence, stream_frame frame,
            const security::principal& who = {"", "", false}) {
    auto head = client::write_stream_head({static_cast<std::uint8_t>(frame.what), !key.is_served, key.stream, sequence,
                                           frame.credit_bytes, who.is_internal, who.host, who.name, who.is_console});
    self_->send(gate_, peer_send{key.peer, peer_service::client, std::move(head), {std::move(frame.data)}});
  }

  void relay(caf::actor_id from, stream_frame frame) {
    auto key = keys_.find(from);
    if (key == keys_.end())
      return;
    auto is_last = frame.what == kind::closed;
    send(key->second, ends_.at(key->second).sent++, std::move(frame));
    if (is_last)
      remove(key->second);
  }

  void on_received(peer_received& message) {
    auto head = client::read_stream_head(message.head.view());
    if (!head || kind{head->kind} > kind::closed)
      return;
    const kind what{head->kind};
    stream_key key{message.from, head->stream, head->to_broker};
    auto end = ends_.find(key);
    if (end == ends_.end()) {
      result<caf::actor> accepted = fail(errc::not_found, "the connection was reset");
      if (what == kind::open && key.is_served)
        accepted = accept({head->principal, head->host, head->is_internal, head->is_console}, self_);
      if (accepted)
        add(key, {*accepted, 0, 1});
      else if (what != kind::closed)
        send(key, 0, stream_frame::closing(accepted.error().detail));
    } else if (what == kind::closed) {
      close_here(key, message.body.view());
    } else if (head->sequence != end->second.received++) {
      constexpr std::string_view why = "the peer link lost a message";
      send(key, 0, stream_frame::closing(why));
      close_here(key, why);
    } else {
      self_->send(end->second.actor, stream_frame{what, std::move(message.body), head->credit_bytes});
    }
  }

  void on_status(const peer_status& status) {
    if (!peers_.update(status))
      return;
    for (auto end = ends_.lower_bound({status.node}); end != ends_.end() && end->first.peer == status.node;)
      close_here(end++->first, "the peer link is down");
  }

  void on_down(const caf::actor_addr& source) {
    if (broker_ && source == broker_->views.address())
      stop_serving();
    connections_.erase(source.id());
    watches_.erase(source.id());
    relay(source.id(), stream_frame::closing("the connection was closed"));
  }

  caf::event_based_actor* self_;
  node_id here_;
  peer_gate_actor gate_;
  metadata::image_ptr image_ = metadata::metadata_image::empty();
  std::optional<serve_streams> broker_;
  std::map<caf::actor_id, caf::actor> connections_;
  std::map<caf::actor_id, std::weak_ptr<const metadata_watch>> watches_;
  std::shared_ptr<latest_view> latest_ = std::make_shared<latest_view>();
  connected_peers peers_;
  std::map<stream_key, stream_end> ends_; ///< of streams that cross a peer link
  std::map<caf::actor_id, stream_key> keys_;
  std::size_t rotation_ = 0;
};

} // namespace

caf::actor spawn_native_listener(caf::actor_system& system, node_id self, const peer_gate_actor& gate,
                                 const metadata_cache_actor& cache) {
  return system.spawn(
      [=](caf::stateful_actor<native_listener_state>* actor) { return actor->state.start(self, gate, cache); });
}

} // namespace troupe::kafka
