#include "runtime/metadata/controller/broker_control.hpp"

#include "runtime/metadata/controller/tier_control.hpp"
#include "runtime/metadata/id_gaps.hpp"
#include "runtime/metadata/node_list.hpp"
#include "runtime/metadata/topic_name.hpp"

#include <algorithm>
#include <set>

namespace troupe::metadata {

namespace {

constexpr std::size_t endpoints_max = 16;
constexpr std::size_t host_max_bytes = 255;

/// An id from `next` on that no lost future has given out. Restores and recoveries put the ids whole gaps ahead of the
/// clock, so the floor is raised by as many.
producer_id unused_producer_id(producer_id next, timestamp_ms now) {
  const auto floor = producer_id_floor(now);
  if (next <= floor || next.value() > INT64_MAX - producer_id_gap)
    return std::max(next, floor);
  const auto gaps = (next.value() - floor.value() - 1) / producer_id_gap + 1;
  return floor + gaps * producer_id_gap;
}

error check_form(const register_broker& what) {
  if (what.node.value() < 0)
    return {errc::invalid_request, "a node id must not be negative"};
  if (what.endpoints.empty() || what.endpoints.size() > endpoints_max)
    return {errc::invalid_request, "a broker needs from 1 to " + std::to_string(endpoints_max) + " endpoints"};
  std::set<std::string> listeners;
  for (auto& e : what.endpoints) {
    if (e.listener.empty() || e.host.empty() || e.listener.size() > host_max_bytes || e.host.size() > host_max_bytes)
      return {errc::invalid_request, "listener and host names must be 1 to 255 bytes long"};
    if (!listeners.insert(e.listener).second)
      return {errc::invalid_request, "two endpoints for the listener " + e.listener};
  }
  if (what.rack && what.rack->size() > host_max_bytes)
    return {errc::invalid_request, "a rack name must be at most 255 bytes long"};
  return {};
}

} // namespace

error broker_control::check_registration(const register_broker& what) const {
  if (auto wrong = check_form(what); wrong.code != errc::none)
    return wrong;
  if (!what.cluster_id.empty() && !image().cluster_id().empty() && what.cluster_id != image().lineage())
    return {errc::wrong_cluster, "this is cluster " + image().lineage() + ", and node "
                                     + std::to_string(what.node.value()) + " belongs to "
                                     + what.cluster_id.substr(0, host_max_bytes)};
  // The broker would take the newer topics for deleted ones. A node without peers, which is not fenced, checks that
  // itself.
  if (what.fenced && what.last_epoch > image().last_broker_epoch())
    return {errc::invalid_request, "node " + std::to_string(what.node.value()) + " has had broker epoch "
                                       + std::to_string(what.last_epoch.value())
                                       + ", but the controllers' metadata end at "
                                       + std::to_string(image().last_broker_epoch().value())
                                       + ", so they are an older copy: stop all nodes, and run `troupe recover` on the "
                                         "one with the newest metadata"};
  auto* known = image().find_broker(what.node);
  if (known && known->incarnation != what.incarnation && !known->fenced && !known->shutting_down
      && liveness_.sessions().is_alive(what.node, known->epoch, now_ms()))
    return {errc::duplicate_broker, "node " + std::to_string(what.node.value())};
  return {};
}

register_broker_reply broker_control::decide(const register_broker& what) {
  return admit(what, [](const topic&) { return false; });
}

register_broker_reply broker_control::decide(const register_unsynced_broker& what) {
  const std::set<topic_id> named{what.topics.begin(), what.topics.end()};
  return admit(what.broker, [&named](const topic& t) { return named.empty() || named.contains(t.id); });
}

/// While no registered broker runs, these metadata may be an older copy, or a clone beside their original. Nothing
/// tells that from a restart, so what a copy must not share with the original changes at every such start.
void broker_control::note_cold_start() {
  auto is_cold = true;
  image().for_each_broker(
      [&](const broker& b) { is_cold &= !liveness_.sessions().is_alive(b.node, b.epoch, now_ms()); });
  if (!is_cold)
    return;
  const auto next = image().next_producer_id();
  if (const auto unused = unused_producer_id(next, config().started_at); unused > next)
    add({producer_ids_record{unused}});
  if (image().store_writer() != writer_token{0})
    tier_control{into()}.draw_store_writer();
  if (config().may_lack_schemas) // the registry then skips the ids that it may have given out
    tier_control{into()}.skip_epochs(schemas_topic_name);
}

register_broker_reply broker_control::admit(const register_broker& what,
                                            const std::function<bool(const topic&)>& lost_cache) {
  if (auto wrong = check_registration(what); wrong.code != errc::none)
    return {std::move(wrong), {}};
  auto* known = image().find_broker(what.node);
  auto same_process = known && known->incarnation == what.incarnation;
  if (same_process && known->endpoints == what.endpoints && known->rack == what.rack && (what.fenced || !known->fenced))
    return {{}, known->epoch};
  if (!same_process && image().last_broker_epoch() > broker_epoch{0})
    note_cold_start();
  auto epoch = image().last_broker_epoch() + 1;
  auto served_epoch = known ? known->served_epoch : broker_epoch{};
  auto is_older_copy = !same_process && what.last_epoch > broker_epoch{} && what.last_epoch < served_epoch;
  auto lost = is_older_copy || (!what.storage_kept && !same_process);
  broker_standing standing{image()};
  standing.set(what.node, !what.fenced);
  std::vector<record> records{
      register_broker_record{what.node, what.incarnation, epoch, what.endpoints, what.rack, what.fenced, served_epoch}};
  if (image().cluster_id().empty() && !what.cluster_id.empty()) {
    records.push_back(cluster_record{what.cluster_id}); // the metadata were lost, the brokers' data were not
    if (what.last_epoch == broker_epoch{}) // or this is the first start of a single node, which draws the id itself
      std::ranges::move(features_.bootstrap(image()), std::back_inserter(records));
    else
      records.push_back(feature_level_record{std::string{metadata_version_feature}, lowest_served_level});
  }
  add_changes(
      std::move(records), standing, [&](const partition& p) { return contains(p.replicas, what.node); },
      [&](partition_change& change, const topic& t) {
        if (!lost && !same_process && lost_cache(t))
          change.leave_unsynced(what.node);
        else
          change.leave(what.node, lost);
        change.restart(what.node);
      });
  liveness_.sessions().await(what.node, epoch, now_ms());
  return {{}, epoch, is_older_copy};
}

void broker_control::fence(const broker& known) {
  auto node = known.node;
  liveness_.sessions().count_fencing(node, now_ms());
  broker_standing standing{image()};
  standing.set(node, false);
  add_changes(
      {fence_broker_record{node, known.epoch}}, standing,
      [node](const partition& p) { return p.leader == node || contains(p.isr, node) || p.is_reassigned(); },
      [node](partition_change& change) { change.leave(node); });
}

void broker_control::unfence(const broker& known) {
  auto node = known.node;
  auto epoch = known.epoch;
  broker_standing standing{image()};
  standing.set(node, true);
  add_changes(
      {unfence_broker_record{node, epoch}}, standing,
      [node](const partition& p) { return p.leader == no_leader && contains(p.replicas, node); },
      [](partition_change&) {});
  liveness_.sessions().await(node, epoch, now_ms());
}

void broker_control::begin_shutdown(const broker& known) {
  auto node = known.node;
  broker_standing standing{image()};
  standing.set_shutting_down(node);
  add_changes(
      {shut_down_broker_record{node, known.epoch}}, standing, [node](const partition& p) { return p.leader == node; },
      [node](partition_change& change) { change.hand_over(node); });
}

fencing_reply broker_control::change_fencing(node_id node, broker_epoch epoch, bool fenced) {
  if (auto wrong = check_broker(node, epoch); wrong.code != errc::none)
    return {std::move(wrong)};
  auto& known = *image().find_broker(node);
  if (fenced && !known.fenced) {
    liveness_.sessions().report_fenced(node);
    fence(known);
  } else if (!fenced && known.fenced) {
    unfence(known);
  }
  return {};
}

fencing_reply broker_control::decide(const fence_broker& what) { return change_fencing(what.node, what.epoch, true); }

fencing_reply broker_control::decide(const unfence_broker& what) {
  return change_fencing(what.node, what.epoch, false);
}

/// It is not fenced: what nobody else has in sync can still be read there, and its retention makes room. Said again and
/// again, as others may have come into sync meanwhile, or be gone.
fencing_reply broker_control::decide(const report_room& what) {
  if (auto wrong = check_broker(what.node, what.epoch); wrong.code != errc::none)
    return {std::move(wrong)};
  const auto& known = *image().find_broker(what.node);
  auto full = !what.has_room && others_serve(image(), known, true);
  std::vector<record> records;
  if (full != known.full)
    records.emplace_back(broker_room_record{what.node, what.epoch, !full});
  add_changes(
      std::move(records), broker_standing{image()},
      [&](const partition& p) { return full && p.isr.size() > 1 && contains(p.isr, what.node); },
      [&](partition_change& change) { change.relieve(what.node); });
  return {};
}

fencing_reply broker_control::decide(const report_connections& what) {
  liveness_.network().take(what);
  return {};
}

broker_heartbeat_reply broker_control::decide(const broker_heartbeat& what) {
  broker_heartbeat_reply answer;
  answer.what = check_broker(what.node, what.epoch);
  if (answer.what.code == errc::none) {
    liveness_.sessions().hear(what.node, what.epoch, what.version, now_ms());
    auto& known = *image().find_broker(what.node);
    answer.is_caught_up = liveness_.is_caught_up(committed_, known, what.version);
    answer.is_fenced = known.fenced;
    answer.should_shutdown = known.fenced && (known.shutting_down || what.wants_shutdown);
    if (known.fenced && !known.shutting_down && !what.wants_fence && !what.wants_shutdown && answer.is_caught_up
        && !liveness_.is_held_back(image(), config(), known, now_ms())) {
      unfence(known);
      answer.is_fenced = false;
    } else if (!known.fenced && what.wants_shutdown && !known.shutting_down) {
      begin_shutdown(known);
    } else if (!known.fenced
               && ((what.wants_fence && others_serve(image(), known))
                   || (known.shutting_down
                       && liveness_.everybody_knows_shutdown(image(), config(), known, now_ms())))) {
      answer.should_shutdown = known.shutting_down;
      fence(known);
      answer.is_fenced = true;
    }
  }
  return answer;
}

unregister_broker_reply broker_control::decide(const unregister_broker& what) {
  const auto* known = image().find_broker(what.node);
  if (!known)
    return {{errc::unknown_broker, std::to_string(what.node.value())}};
  if (!known->fenced || liveness_.sessions().is_alive(what.node, known->epoch, now_ms()))
    return {{errc::invalid_request,
             "broker " + std::to_string(what.node.value()) + " is still running: stop it before unregistering it"}};
  add({unregister_broker_record{what.node, known->epoch}});
  return {};
}

} // namespace troupe::metadata
