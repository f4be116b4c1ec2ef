#include "actors/remote/broker_routes.hpp"

#include "runtime/base/text.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include <spdlog/spdlog.h>

namespace troupe::remote {

namespace {

constexpr auto retirement_time = std::chrono::seconds{1};

} // namespace

// Not doubled: whoever is back would be met only after as long again as it was away.
std::chrono::milliseconds reconnect_backoff(const remote_options& options, std::size_t attempt) {
  auto wait_ms = options.reconnect_backoff_ms;
  for (; attempt > 0 && wait_ms < options.reconnect_backoff_max_ms; --attempt)
    wait_ms += std::max<std::int64_t>(1, wait_ms / 4);
  return std::chrono::milliseconds{std::min(wait_ms, options.reconnect_backoff_max_ms)};
}

pipeline_options pipeline_options_of(const remote_options& from) {
  pipeline_options options;
  options.security = std::make_shared<link_security>(from.security);
  options.client_id = from.client_id;
  options.connect_timeout_ms = from.connect_timeout_ms;
  options.request_timeout_ms = from.request_timeout_ms;
  options.buffer_memory_bytes = from.buffer_memory_bytes;
  return options;
}

broker_routes::broker_routes(caf::local_actor* self, const remote_options& options, link_factory open)
    : self_(self), options_(options), open_(std::move(open)) {}

// Not kept: an actor that holds its own handle never ends.
routes_owner broker_routes::owner() const { return caf::actor_cast<routes_owner>(self_); }

// --- brokers ---

void broker_routes::take_brokers(const std::map<std::int32_t, server_address>& brokers) {
  brokers_ = brokers;
  for (auto& [node, where] : brokers_) {
    auto& peer = peers_[node];
    auto has_moved = peer.where != where;
    peer.where = where;
    if (has_moved)
      spdlog::debug("remote: broker {} advertises {}", node, printable(where.to_string()));
    if (!peer.actor)
      connect({node, peer.attempt});
    else if (has_moved)
      caf::anon_send_exit(peer.actor, caf::exit_reason::user_shutdown); // comes back at the new address
  }
  for (auto& [node, peer] : peers_)
    if (peer.actor && !brokers_.contains(node))
      caf::anon_send_exit(peer.actor, caf::exit_reason::user_shutdown);
}

void broker_routes::connect(peer_due message) {
  auto known = peers_.find(message.node);
  if (known == peers_.end() || known->second.actor || known->second.attempt != message.attempt)
    return;
  auto& peer = known->second;
  peer.actor = self_->spawn(broker_peer, peer_settings{peer.where, pipeline_options_of(options_), peer.attempt, open_,
                                                       owner(), message.node, options_.fetch_max_wait_ms});
  self_->monitor(peer.actor);
}

bool broker_routes::on_peer_up(const caf::strong_actor_ptr& sender, const peer_up& message) {
  for (auto& [node, peer] : peers_)
    if (peer.actor && sender && peer.actor.address() == sender->address()) {
      peer.up = true;
      peer.appends = message.appends;
      peer.reads = message.reads;
      peer.attempt = 0;
      ++peers_version_;
      return true;
    }
  return false;
}

bool broker_routes::on_down(const caf::down_msg& down) {
  for (auto known = peers_.begin(); known != peers_.end(); ++known) {
    auto& [node, peer] = *known;
    if (!peer.actor || peer.actor.address() != down.source)
      continue;
    if (!brokers_.contains(node)) {
      peers_.erase(known);
    } else {
      auto wait = reconnect_backoff(options_, peer.attempt);
      peer = {peer.where, {}, false, {}, {}, peer.attempt + 1};
      caf::delayed_anon_send(owner(), wait, peer_due{node, peer.attempt});
    }
    ++peers_version_;
    return true;
  }
  return false;
}

bool broker_routes::all_up() const {
  return !peers_.empty() && std::all_of(peers_.begin(), peers_.end(), [](auto& entry) { return entry.second.up; });
}

// --- routes ---

topic_routes broker_routes::route(const metadata::topic_ptr& topic, node_id here, const topic_routes& local) {
  auto& known = topics_[topic->id];
  known.round = round_;
  auto is_the_same =
      known.made && known.topic == topic && known.local == local && known.peers_version == peers_version_;
  if (!is_the_same) {
    known.topic = topic;
    known.local = local;
    known.peers_version = peers_version_;
    make(known, here);
  }
  return known.made;
}

void broker_routes::make(known_topic& of, node_id here) {
  auto& partitions = of.topic->partitions;
  auto routes = std::make_shared<std::vector<partition_actor>>(partitions.size());
  of.proxies.resize(partitions.size());
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    auto peer = peers_.find(partitions[i].leader.value());
    if (partitions[i].leader == here) {
      retire_later(of.proxies[i]);
      if (of.local && i < of.local->size())
        (*routes)[i] = (*of.local)[i];
    } else if (peer == peers_.end() || !peer->second.up) {
      retire_later(of.proxies[i]);
    } else {
      use_proxy(of, i, peer->second);
      (*routes)[i] = of.proxies[i].actor;
    }
  }
  if (!of.made || *of.made != *routes)
    of.made = std::move(routes);
}

void broker_routes::use_proxy(known_topic& of, std::size_t partition, const known_peer& peer) {
  auto& proxy = of.proxies[partition];
  if (proxy.actor && proxy.peer == peer.actor->id())
    return;
  retire_later(proxy);
  auto ref = std::make_shared<const partition_name>(
      partition_name{of.topic->name, of.topic->id, static_cast<std::int32_t>(partition)});
  // It has to answer before it is taken for dead, and all that it was asked is asked again.
  auto produce_timeout_ms = static_cast<std::int32_t>(
      std::min<std::int64_t>(options_.request_timeout_ms / 2, std::numeric_limits<std::int32_t>::max()));
  proxy.actor = self_->spawn(partition_proxy, proxy_settings{std::move(ref), peer.appends, peer.reads, peer.actor,
                                                             owner(), produce_timeout_ms});
  proxy.peer = peer.actor->id();
}

void broker_routes::retire_later(known_proxy& proxy) {
  if (proxy.actor)
    gone_.push_back(std::exchange(proxy, {}).actor);
}

void broker_routes::finish() {
  for (auto topic = topics_.begin(); topic != topics_.end();) {
    if (topic->second.round == round_) {
      ++topic;
      continue;
    }
    for (auto& proxy : topic->second.proxies)
      retire_later(proxy);
    topic = topics_.erase(topic);
  }
  if (gone_.empty())
    return;
  auto due = self_->clock().now() + retirement_time;
  for (auto& proxy : std::exchange(gone_, {}))
    retiring_.emplace(due, std::move(proxy));
  caf::delayed_anon_send(owner(), retirement_time, proxies_retired{});
}

std::map<node_id, replica_reader> broker_routes::readers() const {
  std::map<node_id, replica_reader> up;
  for (auto& [node, peer] : peers_)
    if (peer.up)
      up.emplace(node_id{node}, peer.actor);
  return up;
}

// Until everybody has seen the view, what comes is answered with not_leader, as the connections are gone.
void broker_routes::retire(const proxies_retired&) {
  auto now = self_->clock().now();
  for (; !retiring_.empty() && retiring_.begin()->first <= now; retiring_.erase(retiring_.begin()))
    caf::anon_send_exit(retiring_.begin()->second, caf::exit_reason::user_shutdown);
}

void broker_routes::end() {
  for (auto& [node, peer] : peers_)
    if (peer.actor) {
      self_->demonitor(peer.actor.address());
      caf::anon_send_exit(peer.actor, caf::exit_reason::user_shutdown);
    }
  for (auto& [id, topic] : topics_)
    for (auto& proxy : topic.proxies)
      if (proxy.actor)
        caf::anon_send_exit(proxy.actor, caf::exit_reason::user_shutdown);
  for (auto& proxy : std::exchange(gone_, {}))
    caf::anon_send_exit(proxy, caf::exit_reason::user_shutdown);
  for (auto& [due, proxy] : std::exchange(retiring_, {}))
    caf::anon_send_exit(proxy, caf::exit_reason::user_shutdown);
  peers_.clear();
  topics_.clear();
}

} // namespace troupe::remote
