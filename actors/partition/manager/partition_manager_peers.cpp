// The partition manager's part in replication: it tells partitions their roles, takes what other nodes send to the one
// that it is for, and carries leaders' proposals to the controller.
#include "actors/interface/controller_messages.hpp"
#include "actors/partition/manager/partition_manager.hpp"
#include "actors/supervision/routing_actor.hpp"
#include "runtime/metadata/partition_queries.hpp"

#include <algorithm>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

bool holds_any(const metadata::partition& partition, const std::vector<node_id>& nodes) {
  return std::any_of(nodes.begin(), nodes.end(), [&](node_id node) {
    return std::find(partition.replicas.begin(), partition.replicas.end(), node) != partition.replicas.end();
  });
}

struct replica_router {
  using routes = broker_view;

  static bool forward(const broker_view& view, const caf::type_erased_tuple& content) {
    if (!content.match_elements<peer_received>())
      return false;
    const auto& message = content.get_as<peer_received>(0);
    auto decoded = replication::decode(message.head.view(), message.body.size());
    if (!decoded)
      return false;
    if (auto* fetch = std::get_if<replication::replica_fetch>(&*decoded); fetch && fetch->follower == message.from)
      return send(view.find(fetch->partition.topic, fetch->partition.partition.value()), replica_asked{*fetch});
    auto* records = std::get_if<replication::replica_records>(&*decoded);
    return records
           && send(view.find_follower(records->partition.topic, records->partition.partition.value()),
                   replica_answered{*records, message.body});
  }

  template <class Message>
  static bool send(const partition_actor* to, Message message) {
    if (to)
      caf::anon_send(caf::actor_cast<partition_internal>(*to), std::move(message));
    return to != nullptr;
  }
};

} // namespace

partition_manager_actor spawn_partition_manager(caf::actor_system& system, partition_manager_settings settings,
                                                std::shared_ptr<recovered_partitions> recovered) {
  using actor =
      supervision::routing_actor<partition_manager_actor::stateful_base<partition_manager_state>, replica_router>;
  return system.spawn([settings = std::move(settings), recovered = std::move(recovered)](actor* self) {
    self->state.publish_routes_to(self->routes);
    return partition_manager(self, settings, recovered);
  });
}

partition_role partition_manager_state::role_of(const metadata::partition& state) const {
  partition_role role{state, {}, replication::no_broker_epoch};
  auto self = settings_.environment.self;
  role.has_leader = state.leader != metadata::no_leader;
  if (!holds_any(state, {self}))
    role.state.leader = metadata::no_leader;
  for (auto node : state.replicas) {
    auto* known = next_.image->find_broker(node);
    if (!known)
      continue;
    replication::broker_epoch epoch{known->epoch.value()};
    if (node == self)
      role.self_epoch = epoch;
    if (state.replicas.size() > 1)
      role.brokers.push_back({node, epoch,
                              known->fenced || known->shutting_down || std::ranges::count(state.offline, node) > 0
                                  || is_too_sick_for_isr(*next_.image, *known, state)});
  }
  return role;
}

/// Brokers came, went, or began another life.
void partition_manager_state::tell_roles(const std::vector<node_id>& brokers) {
  auto affected = brokers;
  next_.image->for_each_broker([&](const metadata::broker& b) {
    // Whether it steps aside depends on the others.
    if (b.sickness.cause == metadata::sickness_cause::slow_disk || b.directory_sickness)
      affected.push_back(b.node);
  });
  for (auto& [name, child] : children_) {
    auto* state = child ? next_.image->find_partition(name) : nullptr;
    if (state && state->replicas.size() > 1 && holds_any(*state, affected))
      self_->send(child, role_of(*state));
  }
}

void partition_manager_state::on_peer(const peer_received& message) {
  auto decoded = replication::decode(message.head.view(), message.body.size());
  if (!decoded) {
    spdlog::warn("partition_manager: node {} sent a malformed message: {}", message.from.value(),
                 decoded.error().message());
    return;
  }
  auto name = std::visit([](auto& what) { return what.partition; }, *decoded);
  auto child = children_.find(name);
  auto is_here = child != children_.end() && child->second;
  if (auto* fetch = std::get_if<replication::replica_fetch>(&*decoded)) {
    if (fetch->follower != message.from)
      return; // nobody asks for another one
    if (is_here)
      self_->send(child->second, replica_asked{*fetch});
    else
      refuse(message.from, *fetch);
  } else if (!is_here) {
    return; // who asked for a repair asks another one in time, and who passed something on gives it up
  } else if (auto* records = std::get_if<replication::replica_records>(&*decoded)) {
    self_->send(child->second, replica_answered{*records, message.body});
  } else if (auto* lost = std::get_if<replication::repair_fetch>(&*decoded)) {
    self_->send(child->second, repair_asked{message.from, *lost});
  } else if (auto* repaired = std::get_if<replication::repair_records>(&*decoded)) {
    self_->send(child->second, repair_answered{message.from, *repaired, message.body});
  } else if (auto* late = std::get_if<replication::late_append>(&*decoded)) {
    self_->send(child->second, late_append_asked{message.from, *late, message.body});
  } else if (auto* end = std::get_if<replication::replicated_end>(&*decoded)) {
    self_->send(child->second, replicated_end_told{*end});
  } else if (auto* remembered = std::get_if<replication::remembered_producers>(&*decoded)) {
    self_->send(child->second, std::move(*remembered));
  } else if (auto* pressure = std::get_if<replication::producer_pressure>(&*decoded)) {
    self_->send(child->second, *pressure);
  } else if (auto* eviction = std::get_if<replication::eviction_request>(&*decoded)) {
    self_->send(child->second, *eviction);
  } else {
    self_->send(child->second, late_append_answered{std::get<replication::late_appended>(*decoded)});
  }
}

/// Perhaps the metadata have not come as far here; then the partition calls its followers when it begins.
void partition_manager_state::refuse(node_id to, const replication::replica_fetch& fetch) {
  replication::replica_records answer;
  answer.partition = fetch.partition;
  answer.epoch = fetch.epoch;
  answer.round = fetch.round;
  answer.code = replication::replica_code::unknown_partition;
  self_->send(settings_.environment.gate, peer_send{to, peer_service::replication, replication::encode(answer), {}});
}

void partition_manager_state::on_peer_status(const peer_status& status) {
  auto is_lost = connected_.update(status);
  auto& lost = settings_.environment.lost;
  if (lost && status.connected)
    lost->found(status.node, status.incarnation.value());
  else if (lost && is_lost)
    lost->lost(status.node, settings_.environment.clock->monotonic_ns());
  // Also those that have no other replicas, or are none now: they may be given some, or be one again.
  for (auto& [name, child] : children_)
    if (child)
      self_->send(child, replica_connection{status.node, status.connected});
}

void partition_manager_state::on_proposal(const isr_proposed& message) {
  if (proposals_.add(message)) // what else has gathered in the mailbox goes along
    self_->send(self_, proposals_due{});
}

void partition_manager_state::ask_controller() {
  auto* self = next_.image->find_broker(settings_.environment.self);
  auto question = proposals_.next(settings_.environment.self, self ? self->epoch : metadata::broker_epoch{-1});
  if (question && settings_.controller)
    self_->send(settings_.controller, controller_request{{question->first, 0}, std::move(question->second), self_});
}

void partition_manager_state::on_answer(const controller_reply& reply) {
  if (reply.tag.part == replica_directories::report_part)
    return;
  for (auto& [name, answer] : proposals_.answered(reply))
    if (auto child = children_.find(name); child != children_.end() && child->second)
      self_->send(child->second, std::move(answer));
  ask_controller();
}

} // namespace troupe
