// The leader's side of replication: followers' fetches come in, records and news go out through the peer gate, and the
// controller is asked who is in sync.
#include "actors/partition/partition.hpp"
#include "actors/partition/replica_read.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

replication::epoch_end end_of(const storage::partition_log& log, leader_epoch epoch) {
  auto found = log.end_in_history(epoch);
  return {found.epoch, found.end};
}

} // namespace

void partition_state::on_fetch(const replica_asked& message) {
  auto& fetch = message.fetch;
  if (!leader_) {
    replication::replica_records refusal;
    refusal.partition = log_->name();
    refusal.epoch = fetch.epoch;
    refusal.round = fetch.round;
    refusal.code = replication::replica_code::not_leader;
    self_->send(environment_.gate,
                peer_send{fetch.follower, peer_service::replication, replication::encode(refusal), {}});
    return;
  }
  touch();
  on_their_way_.erase(fetch.follower);
  if (throttles(options_.leader_throttled_replicas))
    leader_->hold(fetch.follower, ms_up(environment_.quotas->leader.free_at_ns()));
  look_for_room(fetch.follower);
  auto effects = leader_->fetched(fetch, end_of(*log_, fetch.last_epoch), now_ms());
  show();
  carry_out(effects);
  answer_deletions();
  flush_if_due(false);
  arm(leader_->next_tick_ms());
}

catch_up_window& partition_state::way_to(node_id follower) const {
  auto is_slow = throttles(options_.follower_throttled_replicas, follower);
  return is_slow ? *environment_.catching_up_slowly : *environment_.catching_up;
}

/// A replica that is behind waits as long as others like it fill the way to its node.
void partition_state::look_for_room(node_id follower) {
  if (leader_->may_hold(follower))
    leader_->set_room(follower, !way_to(follower).is_full(follower));
}

// What is in memory goes out uncopied; what is not comes from the reader, by way of an actor that sends it on.
void partition_state::answer_replica(const replication::follower_answer& answer) {
  replication::replica_records message;
  message.partition = log_->name();
  message.epoch = answer.epoch;
  message.round = answer.round;
  message.code = answer.code;
  message.high_watermark = leader_->high_watermark();
  message.log_start = log_->log_start();
  message.diverging = answer.diverging;
  std::vector<bytes> records;
  auto is_behind = leader_->may_hold(answer.to);
  auto pays = is_behind && throttles(options_.leader_throttled_replicas);
  if (answer.until > answer.from) {
    arm(leader_->next_tick_ms()); // it may never ask again
    auto max_bytes = is_behind ? replication::catch_up_max_bytes : replication::records_max_bytes;
    auto plan = log_->read(answer.from, answer.until, max_bytes, true);
    std::shared_ptr<catch_up_window::charge> charge;
    if (plan && (is_behind || plan->segment || plan->size_bytes > max_bytes))
      on_their_way_[answer.to] = charge = way_to(answer.to).open_charge(answer.to);
    if (is_behind && plan)
      charge->window = way_to(answer.to).take(answer.to, plan->segment ? max_bytes : plan->size_bytes);
    if (!plan) {
      spdlog::error("partition {}: a follower is told of a failure: {}", log_->name().to_string(),
                    plan.error().message());
      message.code = replication::replica_code::failed;
    } else if (charge && *charge->allowance <= 0) {
      on_their_way_.erase(answer.to);
      message.code = replication::replica_code::failed; // the follower backs off and retries
    } else if (plan->segment) {
      self_->spawn(charged_replica_read, environment_, std::move(*plan->segment), answer.to, message, pays,
                   partition_internal{self_}, charge);
      return;
    } else {
      if (charge) {
        charge->spent_bytes = static_cast<std::int64_t>(plan->size_bytes);
        *charge->allowance -= charge->spent_bytes;
      }
      records = std::move(plan->batches);
      message.batches = static_cast<std::uint32_t>(records.size());
      message.size_bytes = static_cast<std::uint32_t>(plan->size_bytes);
      if (pays)
        environment_.quotas->leader.pay(plan->size_bytes, environment_.clock->monotonic_ns());
    }
  }
  self_->send(environment_.gate,
              peer_send{answer.to, peer_service::replication, replication::encode(message), std::move(records),
                        log_->name(), answer.code == replication::replica_code::marks});
}

bool partition_state::throttles(const std::string& replicas, node_id which) const {
  return !replicas.empty() && metadata::lists_replica(replicas, log_->name().partition, which);
}

/// Options changed: nobody is held back longer than by what holds now.
void partition_state::throttle_anew() {
  auto until_ms = [&](const std::string& replicas, const replication_quota& quota) {
    return throttles(replicas) ? ms_up(quota.free_at_ns()) : now_ms();
  };
  if (leader_)
    carry_out(leader_->release(until_ms(options_.leader_throttled_replicas, environment_.quotas->leader), now_ms()));
  if (follower_)
    carry_out(
        follower_->release(until_ms(options_.follower_throttled_replicas, environment_.quotas->follower), now_ms()));
}

/// Who waits for an answer of this leadership from before, or has been refused because it had not begun, asks anew.
void partition_state::call_followers() {
  if (!environment_.gate)
    return;
  for (auto node : role_.state.replicas)
    if (node != environment_.self)
      answer_replica({node, leader_->epoch(), 0, replication::replica_code::ask_again, {}, {}, {}});
}

void partition_state::propose() {
  if (auto manager = caf::actor_cast<isr_proposal_sink>(manager_))
    self_->send(manager, isr_proposed{log_->name(), role_.state.leader_epoch, leader_->proposal()});
}

void partition_state::on_proposal(const isr_answered& message) {
  if (!leader_ || message.epoch != role_.state.leader_epoch)
    return;
  carry_out(message.accepted
                ? leader_->proposal_accepted(message.attempt, message.state, message.min_insync_replicas, now_ms())
                : leader_->proposal_failed(message.attempt, now_ms()));
  show_followers();
  append_held();
  arm(leader_->next_tick_ms());
}

} // namespace troupe
